package cluster_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestTheBackupOfAGuestIsOneWithAFaultOrTheBestRecentOne(t *testing.T) {
	now := time.Unix(1e9, 0)
	ago := func(hours time.Duration) time.Time { return now.Add(-hours * time.Hour) }
	verified := cluster.Backup{Storage: "pbs", State: cluster.BackupVerified, Newest: ago(5), Verified: ago(5), Oldest: ago(720), Count: 30}
	old := cluster.Backup{Storage: "pbs", State: cluster.BackupVerified, Newest: ago(720), Verified: ago(720), Count: 1}
	onNAS := cluster.Backup{Storage: "nas", State: cluster.BackupTaskOK, Task: ago(3)}
	unknown := cluster.Backup{Storage: "offsite", State: cluster.BackupUnknown, Task: ago(4)}

	for want, tt := range map[string]struct {
		all      []cluster.Backup
		lastTask time.Time
	}{
		"none known":       {},
		"task OK, 2 h ago": {lastTask: ago(2)},
		"verified, 5 h ago on pbs; 30 backups, the oldest 30 days ago": {all: []cluster.Backup{onNAS, unknown, verified}, lastTask: ago(2)},
		"task OK, 3 h ago on nas":                                      {all: []cluster.Backup{onNAS, old}},
		"unknown on offsite; task OK 4 h ago":                          {all: []cluster.Backup{unknown}, lastTask: ago(4)},
		"only of an earlier guest on pbs":                              {all: []cluster.Backup{{Storage: "pbs", State: cluster.BackupOfPredecessor}}, lastTask: ago(9)},
		"missing on remote; task OK 4 h ago; it has no backup of this guest": {
			all: []cluster.Backup{verified, {Storage: "remote", State: cluster.BackupMissing, Task: ago(4)}},
		},
		"corrupt, 4 h ago on pbs; last verified backup 28 h ago; 2 backups, the oldest 28 h ago": {
			all: []cluster.Backup{onNAS, {Storage: "pbs", State: cluster.BackupCorrupt, Newest: ago(4), Verified: ago(28), Oldest: ago(28), Count: 2}},
		},
	} {
		g := pve.Guest{VMID: 100, Kind: pve.KindVM}
		s := cluster.State{Backups: cluster.Backups{ByGuest: map[pve.GuestID][]cluster.Backup{g.ID(): tt.all}}}
		if got := s.BackupOf(g, tt.lastTask).Sentence(now); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheNumbersOfTheBackupStatesAreThoseOfTheMetric(t *testing.T) {
	for number, want := range []string{"none known", "corrupt", "missing", "none", "only of an earlier guest", "task OK", "unknown", "stored", "verified"} {
		if got := cluster.BackupStates()[number]; int(got) != number || got.String() != want {
			t.Errorf("state %d is %d, %s; want %s", number, got, got, want)
		}
	}
}
