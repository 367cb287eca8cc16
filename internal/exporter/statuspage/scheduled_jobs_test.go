package statuspage

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
)

// replicationOf100 returns the series of a job that last synced an hour before the time of remoteView.
func replicationOf100(changes ...string) []string {
	return append([]string{
		`pve_replication_info{id="100-0",target="node/pve2"} 1`,
		`pve_replication_last_sync_timestamp_seconds{id="100-0"} 96400`,
		`pve_replication_next_sync_timestamp_seconds{id="100-0"} 100060`,
		`quorate_replication_due_timestamp_seconds{id="100-0"} 100060`,
	}, changes...)
}

func TestThePageShowsTheJudgementOfScheduledJobsInBothWays(t *testing.T) {
	const loss = "; a failover would lose the changes of the last 1h 0m"
	for _, tt := range []struct {
		changes []string
		want    []string
	}{
		{replicationOf100(`quorate_replication_failed{id="100-0"} 0`, `quorate_guest_backup_overdue{id="qemu/100",storage="pbs"} 0`), nil},
		{
			replicationOf100(`quorate_replication_failed{id="100-0"} 1`, `pve_replication_failed_syncs{id="100-0"} 140`),
			[]string{"replication job 100-0 of vm:100 (gateway1) to pve2 has failed 140 times in a row" + loss},
		},
		{
			replicationOf100(`quorate_replication_failed{id="100-0"} 1`),
			[]string{"replication job 100-0 of vm:100 (gateway1) to pve2 is more than an hour behind its schedule" + loss},
		},
		{
			replicationOf100(`quorate_replication_failed{id="100-0"} 1`, `pve_replication_last_sync_timestamp_seconds{id="100-0"} 0`),
			[]string{"replication job 100-0 of vm:100 (gateway1) to pve2 has not made its first copy"},
		},
		{
			[]string{`pve_replication_info{id="100-0",target="node/pve9"} 1`, `quorate_replication_failed{id="100-0"} 1`},
			[]string{"replication job 100-0 of vm:100 (gateway1) to pve9 cannot run: that node is no longer in the cluster"},
		},
		{
			[]string{`quorate_guest_backup_overdue{id="qemu/100",storage="pbs"} 1`, `quorate_guest_backup_overdue{id="qemu/101",storage="pbs"} 1`},
			[]string{"the scheduled backup to pbs is overdue for 2 guests: vm:100 (gateway1), vm:101 (web1)"},
		},
	} {
		onNode := viewOf(told(t, with(sample{nodes: 3, guests: 3}.metrics(), tt.changes...)), time.Unix(100000, 0), remembered{})
		for way, v := range map[string]view{"package": onNode, "token": remoteView(t, tt.changes...)} {
			var got []string
			for _, p := range v.Risks {
				if slices.Contains([]cluster.Code{cluster.ReplicationFailed, cluster.GuestBackupOld}, p.Code) {
					got = append(got, p.Sentence())
				}
			}

			if d := cmp.Diff(tt.want, got); d != "" {
				t.Errorf("with the %s: %s", way, d)
			}
		}
	}
}

func TestADisabledReplicationHasNoTileForItsOldFailures(t *testing.T) {
	v := remoteView(t, `pve_replication_info{id="100-0",target="node/pve2"} 1`, `pve_replication_failed_syncs{id="100-0"} 140`,
		`pve_replication_next_sync_timestamp_seconds{id="100-0"} 90000`)
	if got := tilesOf(v)["Replication"]; got != "" {
		t.Errorf("the tile is %q", got)
	}
}
