package statuspage

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
)

func TestAFailedReplicationWithoutAnAlertHasATile(t *testing.T) {
	facts := told(t, with(sample{nodes: 3, guests: 3}.metrics(), `pve_replication_info{id="100-0",target="node/pve2"} 1`,
		`pve_replication_failed_syncs{id="100-0"} 1`))
	const want = "warning: failed, ; vm:100 (gateway1): to pve2: 1 failed run, no known sync"
	if got := tilesOf(viewOf(facts, time.Now(), remembered{}))["Replication"]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheTableOfBackupsHasOtherNodesOnlyFromThePager(t *testing.T) {
	facts := told(t, with(sample{nodes: 3, guests: 3}.metrics(), `pve_not_backed_up_info{id="qemu/102"} 1`,
		`quorate_guest_backup_timestamp_seconds{id="qemu/100"} 6400`, `pve_replication_info{id="100-0",target="node/pve2"} 1`,
		`pve_replication_last_sync_timestamp_seconds{id="100-0"} 9700`, `pve_replication_failed_syncs{id="100-0"} 2`))
	const own = "vm:100 (gateway1)|pve1|yes|task OK, 1h 0m ago|to pve2: 2 failed runs, synced 5m 0s ago"
	for _, c := range []struct {
		latest history.Latest
		want   []string
	}{
		{history.Latest{}, []string{own, "vm:101 (web1)|pve2|yes|unknown|unknown", "vm:102 (db1)|pve3|none|unknown|unknown"}},
		{history.Latest{
			Backup:       map[string]float64{"qemu/100": 6400, "qemu/101": 2800},
			BackupFailed: map[string]float64{"qemu/101": 1},
			Replication:  map[string]history.Replication{"100-0": {Target: "pve2"}, "101-0": {Target: "pve3"}},
		}, []string{own, "vm:101 (web1)|pve2|yes|failed before: task OK, 2h 0m ago|to pve3: no known sync", "vm:102 (db1)|pve3|none|unknown|"}},
	} {
		v := viewOf(facts, time.Unix(10000, 0), remembered{latest: c.latest})
		if d := cmp.Diff(c.want, linesOf(listOf(t, v, "Backups"))[1:]); d != "" {
			t.Error(d)
		}
	}
}

func TestTheTableOfBackupsNamesWhatWasNotRead(t *testing.T) {
	facts := told(t, sample{nodes: 3, guests: 3}.metrics())
	read := map[string]float64{}
	for want, latest := range map[string]history.Latest{
		"need a Prometheus: " + wantAdvice:                 {},
		"the replication jobs of other nodes are missing.": {Backup: read, BackupFailed: read},
		"backup tasks of other nodes can be missing.":      {Backup: read, Replication: map[string]history.Replication{}},
	} {
		if got := listOf(t, viewOf(facts, time.Now(), remembered{latest: latest}), "Backups").Note; !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the end %q", got, want)
		}
	}
}

func TestTheRowOfAGuestAgreesWithItsAlerts(t *testing.T) {
	facts := told(t, with(sample{nodes: 3, guests: 3}.metrics(), `quorate_guest_backup_timestamp_seconds{id="qemu/100"} 6400`))
	v := viewOf(facts, time.Unix(10000, 0), remembered{
		pager: &cluster.AlertState{Alerts: []cluster.Alert{
			{Code: cluster.GuestNotBackedUp, Severity: cluster.Warning, Guest: cluster.Guest{ID: "vm:100"}, Firing: true},
			{Code: cluster.ReplicationFailed, Severity: cluster.Warning, Detail: "101-0", Firing: true},
			{Code: cluster.ReplicationFailed, Severity: cluster.Warning, Detail: "102-0", Firing: true},
		}},
		latest: history.Latest{Backup: map[string]float64{}, Replication: map[string]history.Replication{"101-0": {Target: "pve3", Synced: 2800}}},
	})
	want := []string{
		"vm:100 (gateway1)|pve1|none|task OK, 1h 0m ago|",
		"vm:101 (web1)|pve2|yes|unknown|to pve3: synced 2h 0m ago; alert ReplicationFailed",
		"vm:102 (db1)|pve3|yes|unknown|alert ReplicationFailed",
	}
	if d := cmp.Diff(want, linesOf(listOf(t, v, "Backups"))[1:]); d != "" {
		t.Error(d)
	}
	if got := tilesOf(v)["Replication"]; got != "" {
		t.Errorf("a tile repeats the alerts: %q", got)
	}
}

func TestTheBackupOfAnEarlierGuestDoesNotCount(t *testing.T) {
	for _, newer := range []string{"quorate_guest_created_timestamp_seconds", "quorate_guest_replaced_timestamp_seconds"} {
		facts := told(t, with(sample{nodes: 3, guests: 1}.metrics(), `quorate_guest_backup_timestamp_seconds{id="qemu/100"} 6400`, newer+`{id="qemu/100"} 7000`))
		if got := listOf(t, viewOf(facts, time.Unix(10000, 0), remembered{}), "Backups").Rows[0][3].Text; got != "unknown" {
			t.Errorf("with %s, the last backup is %q", newer, got)
		}
	}
}
