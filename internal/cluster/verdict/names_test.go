package verdict

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestTheProblemOfAnAlertNamesItsGuestOnce(t *testing.T) {
	for summary, want := range map[string]string{
		"vm:100 (web) can freeze for a long time":       "vm:100 (web) can freeze for a long time",
		"vm:100 (old-name) can freeze for a long time":  "vm:100 (old-name) can freeze for a long time",
		"Guest vm:100 is in no backup job":              "Guest vm:100 (web) is in no backup job",
		"The migration of VM 100 makes no progress":     "The migration of vm:100 (web) makes no progress",
		"The migration of a VM makes no progress":       "vm:100 (web): The migration of a VM makes no progress",
		"The migration waits for the backup of vm:1000": "vm:100 (web): The migration waits for the backup of vm:1000",
	} {
		s := named()
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{
			{Code: "MigrationNotConverging", Severity: cluster.Warning, Guest: cluster.Guest{ID: "vm:100"}, Summary: summary, Firing: true},
		}})

		if all := Problems(s); len(all) != 1 || all[0].Sentence() != want {
			t.Errorf("got %s\nwant %q", lines(s), want)
		}
	}
}

// The HA manager has no node for a guest if its status file is lost, or if the guest was deleted.
func TestTheProblemOfAnHAGuestWithoutANodeIsAWholeSentence(t *testing.T) {
	failed := []cluster.Alert{{Code: cluster.HAFailoverFailed, Severity: cluster.Critical, Node: "pve3", Guest: cluster.Guest{ID: "vm:104"}, Firing: true}}
	for _, tt := range []struct {
		state  pve.HAState
		alerts []cluster.Alert
		want   string
	}{
		{"", failed, "failover of vm:104 (db) from pve3 failed ["},
		{pve.HAServiceError, failed, "failover of vm:104 (db) from pve3 failed; HA has given up"},
		{pve.HAServiceError, nil, "HA guest vm:104 (db) is in state error on its node; HA has given up"},
		{pve.HAServiceFreeze, nil, "HA guest vm:104 (db) should be started, but its HA state is freeze on its node\n"},
	} {
		s := named()
		powerOff(&s, "pve3", 10*time.Minute)
		s.HA.Services = []pve.HAService{{SID: "vm:104", Known: tt.state != "", State: tt.state, Requested: pve.HARequestStarted}}
		s.SetAlertState(&cluster.AlertState{Alerts: tt.alerts})

		expectLines(t, s, tt.want, " on  ")
	}
}
