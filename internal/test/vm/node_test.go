package vm_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/boot/journal"
	"github.com/quorate/quorate/internal/test/vm"
)

// journalFixtures is the directory with the journals of the quick tests.
const journalFixtures = "../../source/boot/bootreason/testdata/"

func TestVMNode(t *testing.T) {
	m := host.Start(t)

	t.Run("healthy", func(t *testing.T) {
		m.WaitMetrics(t, "", `pve_cluster_quorum 1`, `quorate_disk_state{serial="ROOT",state="ok"} 1`, `quorate_network_up 1`)
		m.WaitHealthy(t)
		m.WaitPage(t, "vm: healthy")
		for name, success := range m.Metrics(t).By("quorate_scrape_collector_success", "collector") {
			if success != 1 {
				t.Errorf("the collector %s fails", name)
			}
		}
		if routes := m.Run(t, "ip route show default; ip -6 route show default"); routes != "" {
			t.Errorf("the machine has a route out: %s", routes)
		}
	})
	t.Run("slow corosync", func(t *testing.T) { starveCorosync(t, m) })
	t.Run("OOM kill", func(t *testing.T) { killGuestForMemory(t, m) })
	t.Run("hard NFS mount", func(t *testing.T) { hangNFSMount(t, m) })

	t.Run("panic", func(t *testing.T) {
		m.EndBoot(t, "journalctl --sync; echo c >/proc/sysrq-trigger")
		wantBootReason(t, m, "panic")
	})
	t.Run("HA watchdog", func(t *testing.T) {
		m.EndBoot(t, `modprobe softdog soft_margin=2
			logger --tag watchdog-mux "client (PID 7) watchdog is about to expire"
			journalctl --sync
			echo >/dev/watchdog`)
		wantBootReason(t, m, "ha_watchdog")
	})
	t.Run("power button with the clock a day back", func(t *testing.T) {
		m.Run(t, "date --set '-1 day'")
		m.PressPowerButton(t)
		wantBootReason(t, m, "orderly")
	})
}

// starveCorosync gives corosync no CPU. One late answer makes the quorum unknown. Only a hang that lasts counts as its loss.
func starveCorosync(t *testing.T, m *vm.Machine) {
	m.WaitMetrics(t, "corosync", `pve_cluster_quorum 1`)
	m.Run(t, "systemctl freeze corosync")
	vm.Eventually(t, func() error {
		quorum, known := m.Metrics(t, "corosync").One("pve_cluster_quorum")
		if quorum == 1 {
			return errors.New("the exporter still gives its last answer")
		}
		if known {
			t.Error("one late answer counts as a loss of quorum")
		}
		return nil
	})
	m.WaitMetrics(t, "corosync", `pve_cluster_quorum 0`)

	m.Run(t, "systemctl thaw corosync")
	m.WaitMetrics(t, "corosync", `pve_cluster_quorum 1`)
}

func killGuestForMemory(t *testing.T, m *vm.Machine) {
	m.Run(t, `cp /usr/bin/tail /usr/local/bin/kvm
		systemd-run --scope --slice qemu --unit 100 --property MemoryMax=8M /usr/local/bin/kvm /dev/zero || [ $? = 137 ]
		printf 'kill 100\0' >/dev/tcp/127.0.0.1/8007`)
	m.WaitMetrics(t, "", `quorate_guest_off_timestamp_seconds{id="qemu/100",cause="oom_kill"}`)
	m.WaitPage(t, "the kernel of pve1 killed it for lack of memory")
	m.WaitProblem(t, "GuestDown", "lack of memory")

	incidents := strings.Join(journal.Incidents("$(tr -d - </proc/sys/kernel/random/boot_id)", "", 200), " ")
	m.Record(t, journalFixtures+"oom.jsonl", incidents+" | grep -iE 'oom|100.scope'")
}

// hangNFSMount stops the server of a mount. The mount hangs until the next boot.
func hangNFSMount(t *testing.T, m *vm.Machine) {
	m.Run(t, `modprobe nfsd
		mount -t nfsd nfsd /proc/fs/nfsd
		exportfs -o rw,fsid=0,no_root_squash 127.0.0.1:/srv
		rpc.mountd -N 2 -N 3
		rpc.nfsd -N 3 1
		mount --mkdir -t nfs4 -o hard,noac 127.0.0.1:/ /mnt/pve/nas
		rpc.nfsd 0`)
	if code := m.Run(t, "timeout --signal KILL 5 stat --file-system /mnt/pve/nas || echo $?"); code != "137\n" {
		t.Fatalf("the mount does not hang: %s", code)
	}

	m.RestartExporter(t)
	m.WaitMetrics(t, "", `pve_cluster_quorum 1`, `quorate_disk_state{serial="ROOT",state="ok"} 1`,
		`quorate_scrape_collector_success{collector="pools"} 1`, `quorate_scrape_collector_success{collector="boot"} 1`)
}

// wantBootReason also records the end of the previous boot, and what this boot has found in pstore.
func wantBootReason(t *testing.T, m *vm.Machine, reason string) {
	t.Helper()
	m.WaitMetrics(t, "boot", `quorate_boot_id{journal="read",reason="`+reason+`"}`)

	boots, err := journal.ParseBoots(m.Run(t, strings.Join(journal.ListBoots(), " ")))
	if err != nil || len(boots) < 2 {
		t.Fatalf("the journal has the boots %v: %v", boots, err)
	}
	end := journal.EndOfBoot(boots[len(boots)-2].ID, 15)
	start := journal.StartOfBoot(boots[len(boots)-1].ID)
	m.Record(t, journalFixtures+reason+"-end.jsonl", strings.Join(end, " "))
	m.Record(t, journalFixtures+reason+"-start.jsonl", strings.Join(start, " ")+" | grep -iE 'pstore|panic|ERST'")
}
