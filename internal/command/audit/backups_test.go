package audit

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/promtext"
)

// exporterOn returns the metrics of the exporter on a node of a cluster with three VMs. The last of them is on pve2.
func exporterOn(t *testing.T, name, node string, more ...string) collector.MetricSet {
	t.Helper()
	lines := append([]string{
		`pve_cluster_info{id="cluster/` + name + `"} 1`, `pve_cluster_quorum 1`, `pve_vm_migrate_total{node="` + node + `"} 0`,
		`pve_up{id="node/pve1"} 1`, `pve_up{id="node/pve2"} 1`,
		`pve_guest_info{id="qemu/100",node="pve1"} 1`, `pve_guest_info{id="qemu/101",node="pve1"} 1`, `pve_guest_info{id="qemu/102",node="pve2"} 1`,
	}, more...)
	families, err := promtext.Parse(strings.Join(lines, "\n") + "\n")
	if err != nil {
		t.Fatal(err)
	}
	return families
}

func TestTheAuditSaysWhatIsKnownAboutEachBackup(t *testing.T) {
	s := cluster.State{At: time.Unix(100000, 0), Name: "lab", SourceNode: "pve1", Storages: []cluster.Storage{{Name: "pbs", Type: "pbs"}}}
	s.SetGuests([]pve.Guest{
		{VMID: 100, Kind: pve.KindVM, Name: "mail"}, {VMID: 101, Kind: pve.KindVM, Name: "web"}, {VMID: 102, Kind: pve.KindVM, Name: "db"},
	})
	onlyTasks := exporterOn(t, "lab", "pve2", `quorate_guest_backup_storage_timestamp_seconds{id="qemu/102",storage="pbs"} 89200`)
	withToken := exporterOn(t, "lab", "pve1",
		`quorate_backup_storage_read{storage="pbs",reason=""} 1`,
		`quorate_guest_backup_state{id="qemu/100",storage="pbs"} 8`,
		`quorate_guest_backup_state{id="qemu/101",storage="pbs"} 7`,
		`quorate_guest_backup_state{id="qemu/102",storage="pbs"} 2`)
	ofOtherCluster := exporterOn(t, "other", "pve1", `quorate_guest_backup_state{id="qemu/100",storage="pbs"} 1`)
	unread := exporterOn(t, "lab", "pve1",
		`quorate_backup_storage_read{storage="pbs",reason="timeout"} 0`, `quorate_guest_backup_state{id="qemu/102",storage="pbs"} 6`)

	for _, tt := range []struct {
		exporters []collector.MetricSet
		isOK      bool
		want      []string
	}{
		{[]collector.MetricSet{onlyTasks, ofOtherCluster, nil}, true, []string{
			"  task OK, 1 guest: vm:102 (db)\n  none known, 2 guests: vm:100 (mail)", "To check the backups on pbs, the exporter needs a token",
		}},
		{[]collector.MetricSet{onlyTasks, withToken}, false, []string{
			"GuestBackupMissing\n  found:        vm:102 (db): missing on pbs; task OK 3 h ago; it has no backup of this guest\n",
			"  verified, 1 guest: vm:100 (mail)\n  stored, 1 guest: vm:101 (web)\n  missing, 1 guest: vm:102 (db)\n",
		}},
		{[]collector.MetricSet{unread, onlyTasks}, false, []string{"not read: the backups on pbs (timeout)", "  unknown, 1 guest: vm:102 (db)\n"}},
	} {
		r := &Report{}
		r.checkBackups(s, tt.exporters)
		for _, want := range tt.want {
			if r.OK() != tt.isOK || !strings.Contains(r.Text(), want) {
				t.Errorf("OK is %t; want %q in:\n%s", r.OK(), want, r.Text())
			}
		}
	}
}
