package vm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/vm"
)

// The subtests share one machine, and each leaves its faults in it.
func TestVMPools(t *testing.T) {
	m := host.Start(t)
	t.Run("four faults at once", func(t *testing.T) { makeFourFaults(t, m) })
	t.Run("thin pools", func(t *testing.T) { breakThinPools(t, m) })
	t.Run("arrays", func(t *testing.T) { breakArrays(t, m) })
	t.Run("a full root file system", func(t *testing.T) { fillRoot(t, m) })
}

const thinPoolStatus = "dmsetup status --target thin-pool --noflush"

func makeFourFaults(t *testing.T, m *vm.Machine) {
	const badSector = 100_000
	thin := m.Plug(t, vm.Disk{Serial: "THIN"})
	mirror := m.Plug(t, vm.Disk{Serial: "MIRROR"})
	mounted := m.Plug(t, vm.Disk{Serial: "MOUNTED", Bus: vm.NVMe})
	bad := m.Plug(t, vm.Disk{Serial: "BAD", Bus: vm.NVMe, BadSectors: []int64{badSector}})
	m.Run(t, fmt.Sprintf(`
		vgcreate pve %s
		lvcreate --thin pve/data --size 16M --errorwhenfull y --virtualsize 200M --name vm-100-disk-0
		lvcreate --thin pve/small-meta --size 64M --poolmetadatasize 4M --virtualsize 64M --name vm-101-disk-0
		mdadm --create /dev/md0 --run --level 1 --raid-devices 2 --assume-clean --bitmap none --size 32M %s %s
		mkfs.ext4 -q -E nodiscard %[4]s 32M
		mount --mkdir %[4]s /mnt/plain`, thin, mirror, m.Device(t, "SATA1"), mounted))
	m.WaitMetrics(t, "pools disk", arrayIs("md0", "online"), `quorate_local_pool_full{pool="pve/data"} 0`,
		`quorate_disk_state{serial="MOUNTED",state="ok"}`, `quorate_disk_state{serial="BAD",state="ok"}`)
	m.WaitHealthy(t)

	m.Run(t, "! dd if=/dev/zero of=/dev/pve/vm-100-disk-0 bs=1M count=17 oflag=direct")
	m.Run(t, "mdadm /dev/md0 --fail "+m.Device(t, "SATA1"))
	m.Run(t, fmt.Sprintf("! dd if=%s of=/dev/null skip=%d count=1 iflag=direct", bad, badSector))
	m.Pull(t, "MOUNTED")
	recordPools(t, m, "thin-data-full", thinPoolStatus)

	m.WaitMetrics(t, "pools", arrayIs("md0", "degraded"), `quorate_local_pool_full{pool="pve/data"} 1`)
	waitForVerdict(t, m,
		cluster.Problem{Code: cluster.LocalPoolFull, Severity: cluster.Critical, Text: "pve/data on pve1 has no space left"},
		cluster.Problem{Code: cluster.RAIDArrayDegraded, Severity: cluster.Warning, Text: "md0 on pve1 is degraded"},
		cluster.Problem{Code: cluster.DiskLost, Severity: cluster.Warning, Text: "MOUNTED"},
		cluster.Problem{Code: "DiskErrors", Severity: cluster.Warning, Text: "BAD"},
	)
}

// fillThinMetadata creates thin volumes until the kernel refuses one. A thousand runs of dmsetup would take minutes.
const fillThinMetadata = `python3 - <<END
import ctypes
dm = ctypes.CDLL("libdevmapper.so.1.02.1")
dm.dm_task_create.restype = ctypes.c_void_p
TARGET_MESSAGE = 17
for volume in range(100, 5000):
    task = ctypes.c_void_p(dm.dm_task_create(TARGET_MESSAGE))
    dm.dm_task_set_name(task, b"pve-small--meta-tpool")
    dm.dm_task_set_message(task, b"create_thin %d" % volume)
    if not dm.dm_task_run(task):
        break
END`

func breakThinPools(t *testing.T, m *vm.Machine) {
	m.Run(t, "lvextend --size +16M pve/data\n"+fillThinMetadata)
	recordPools(t, m, "thin-metadata-full", thinPoolStatus)
	m.WaitMetrics(t, "pools", `quorate_thin_pool_failed{pool="pve/small-meta"} 1`,
		`quorate_thin_pool_failed{pool="pve/data"} 0`, `quorate_local_pool_full{pool="pve/data"} 0`)

	m.Pull(t, "THIN")
	m.WaitMetrics(t, "pools", `quorate_thin_pool_failed{pool="pve/data"} 1`)
	waitForVerdict(t, m,
		cluster.Problem{Code: cluster.ThinPoolMetadataFull, Severity: cluster.Critical, Text: "pve/data on pve1 has failed"},
		cluster.Problem{Code: cluster.ThinPoolMetadataFull, Severity: cluster.Critical, Text: "pve/small-meta on pve1 has failed"},
	)
}

func breakArrays(t *testing.T, m *vm.Machine) {
	// The speed limit keeps the syncs running.
	m.Run(t, `
		disk() { file=$(mktemp); truncate --size 1G "$file"; losetup --find --show "$file"; }
		sysctl dev.raid.speed_limit_min=1 dev.raid.speed_limit_max=1
		mdadm --create /dev/md1 --run --bitmap none --level 1 --raid-devices 2 $(disk) $(disk)
		mdadm --create /dev/md2 --run --bitmap none --level 1 --raid-devices 2 --assume-clean $(disk) $(disk)
		echo check > /sys/block/md2/md/sync_action
		mdadm --create /dev/md3 --run --bitmap none --level 5 --raid-devices 3 $(disk) $(disk) $(disk)
		mdadm --create /dev/md4 --run --level 0 --raid-devices 2 $(disk) `+m.Plug(t, vm.Disk{Serial: "STRIPE"}))
	m.WaitMetrics(t, "pools", arrayIs("md1", "online"), arrayIs("md2", "online"), arrayIs("md3", "building"), arrayIs("md4", "online"))
	sysfs := recordArrays(t, m, "md-syncs")
	for _, action := range []string{"md1/md/sync_action:resync", "md2/md/sync_action:check", "md3/md/sync_action:recover"} {
		if !strings.Contains(sysfs, action) {
			t.Errorf("the kernel does not have %s:\n%s", action, sysfs)
		}
	}

	m.Pull(t, "MIRROR")
	m.Pull(t, "STRIPE")
	m.WaitMetrics(t, "pools", arrayIs("md0", "failed"), arrayIs("md4", "failed"))
	recordArrays(t, m, "md-pulled")
	waitForVerdict(t, m, cluster.Problem{Code: cluster.RAIDArrayFailed, Severity: cluster.Critical, Text: "md0 on pve1 has failed"})
}

func fillRoot(t *testing.T, m *vm.Machine) {
	m.Run(t, `fallocate --length $(($(df --output=avail --block-size=1 / | tail -1) + 8000000)) /filler
		! setpriv --reuid=65534 --regid=65534 --clear-groups dd if=/dev/zero of=/var/tmp/refused bs=1M count=1`)
	m.WaitMetrics(t, "pools", "quorate_root_used_ratio 1")
	waitForVerdict(t, m, cluster.Problem{Code: cluster.StorageFull, Severity: cluster.Critical, Text: "root file system of pve1 is full"})
	m.Run(t, "rm /filler")
}

func arrayIs(name, state string) string {
	return fmt.Sprintf("quorate_md_array_state{pool=%q,state=%q} 1", name, state)
}

// waitForVerdict waits until the page and `quorate status` have all these problems. Their Text is a part of the real text.
func waitForVerdict(t *testing.T, m *vm.Machine, problems ...cluster.Problem) {
	t.Helper()
	for _, p := range problems {
		m.WaitPage(t, p.Text)
	}

	vm.Eventually(t, func() error {
		status := m.Status(t)
		for _, want := range problems {
			isWanted := func(p cluster.Problem) bool {
				return p.Code == want.Code && p.Severity == want.Severity && strings.Contains(p.Text, want.Text)
			}
			if status.Code == 0 || !slices.ContainsFunc(status.Problems, isWanted) {
				return fmt.Errorf("the status has no %s %s with %q: %+v", want.Severity, want.Code, want.Text, status)
			}
		}
		return nil
	})
}

func recordPools(t *testing.T, m *vm.Machine, name, script string) string {
	t.Helper()
	return m.Record(t, "../../source/hardware/testdata/pools/"+name+".txt", script)
}

// recordArrays returns lines of PATH:CONTENT for the files of the arrays in sysfs, and for their links to disks that are gone.
func recordArrays(t *testing.T, m *vm.Machine, name string) string {
	t.Helper()
	return recordPools(t, m, name, `cd /
		grep . sys/block/md*/md/{array_state,level,uuid,degraded,sync_action,dev-*/state}
		find sys/block/md*/md/dev-*/block -xtype l -printf '%p:-> gone\n'`)
}
