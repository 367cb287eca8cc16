package vm_test

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/vm"
)

// The subtests share one machine, and each leaves its faults in it.
func TestVMZFS(t *testing.T) {
	m := host.Start(t)
	m.LoadZFS(t)
	t.Run("healthy", func(t *testing.T) { createZFSPools(t, m) })
	t.Run("online with faults", func(t *testing.T) { damageZFSPools(t, m) })
	t.Run("degraded", func(t *testing.T) { degradeZFSPool(t, m) })
	t.Run("suspended", func(t *testing.T) { suspendZFSPool(t, m) })
}

func createZFSPools(t *testing.T, m *vm.Machine) {
	first := m.Plug(t, vm.Disk{Serial: "ZFS1", Bytes: 128 << 20})
	second := m.Plug(t, vm.Disk{Serial: "ZFS2", Bytes: 128 << 20})
	m.Run(t, `
		truncate --size 64M /var/tmp/{single,small}
		truncate --size 128M /var/tmp/spare
		zpool create -O compression=off tank mirror `+first+" "+second+` spare /var/tmp/spare
		zpool create -O compression=off single /var/tmp/single
		zpool create -O compression=off small /var/tmp/small
		printf 'PAYLOAD%4000s' | tee /tank/file > /single/file
		zpool sync`)
	recordPools(t, m, "zpool-healthy", "zpool status -p tank")
	recordPools(t, m, "zfs-free", "zfs list -Hp -o used,available small")

	m.WaitMetrics(t, "pools", zfsPoolIs("tank", "online"), `quorate_zfs_pool_errors{pool="tank",type="checksum"} 0`,
		`quorate_local_pool_full{pool="small"} 0`)
	m.WaitHealthy(t)
}

func damageZFSPools(t *testing.T, m *vm.Machine) {
	m.Run(t, `
		for disk in `+m.Device(t, "ZFS1")+`1 /var/tmp/single; do
			python3 -c 'import mmap, sys
disk = open(sys.argv[1], "r+b")
data = mmap.mmap(disk.fileno(), disk.seek(0, 2))
data[data.find(b"PAYLOAD")] = 0
data.flush()' $disk
		done
		zpool scrub -w tank single
		! dd if=/dev/zero of=/small/file bs=1M`)
	waitForVerdict(t, m,
		cluster.Problem{Code: cluster.ZFSPoolErrors, Severity: cluster.Warning, Text: "tank on pve1 has read, write or checksum errors"},
		cluster.Problem{Code: cluster.ZFSPoolErrors, Severity: cluster.Warning, Text: "single on pve1 has damaged data"},
		cluster.Problem{Code: cluster.LocalPoolFull, Severity: cluster.Critical, Text: "small on pve1 has no space left"},
	)
	m.WaitMetrics(t, "pools", zfsPoolIs("tank", "online"), zfsPoolIs("single", "online"), zfsPoolIs("small", "online"))

	recordPools(t, m, "zpool-checksum", "zpool status -p tank")
	recordPools(t, m, "zpool-damaged", "zpool status -p single")
	recordPools(t, m, "zfs-full", "zfs list -Hp -o used,available small")
}

func degradeZFSPool(t *testing.T, m *vm.Machine) {
	m.Run(t, "zpool clear tank")
	m.Pull(t, "ZFS1")
	m.Run(t, "date > /tank/new; zpool sync tank")
	waitForVerdict(t, m, cluster.Problem{Code: cluster.ZFSPoolDegraded, Severity: cluster.Warning, Text: "tank on pve1 is degraded"})
	recordPools(t, m, "zpool-degraded", "zpool status -p tank")
}

func suspendZFSPool(t *testing.T, m *vm.Machine) {
	m.Pull(t, "ZFS2")
	m.Run(t, "dd if=/dev/zero of=/tank/hangs count=1 conv=fsync &> /dev/null &")
	waitForVerdict(t, m, cluster.Problem{Code: cluster.ZFSPoolUnavailable, Severity: cluster.Critical, Text: "tank on pve1 is suspended"})

	// A change in another pool shows that the readings go on.
	m.Run(t, "rm /small/file")
	m.WaitMetrics(t, "", zfsPoolIs("tank", "suspended"), `quorate_local_pool_full{pool="small"} 0`,
		`quorate_scrape_collector_success{collector="pools"} 1`, `quorate_disk_state{serial="SATA1",state="ok"} 1`)
	if count := m.Run(t, "pgrep --count --full '^(zpool|zfs) .* tank$' || true"); count != "0\n" && count != "1\n" {
		t.Errorf("more than one process waits for the pool: %s", count)
	}

	m.RestartExporter(t)
	m.WaitMetrics(t, "", zfsPoolIs("tank", "suspended"), `quorate_disk_state{serial="SATA1",state="ok"} 1`)
}

func zfsPoolIs(name, state string) string {
	return fmt.Sprintf("quorate_zfs_pool_state{pool=%q,state=%q} 1", name, state)
}
