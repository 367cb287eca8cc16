package shutdown

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAnInterruptedStartDoesNotSayThatTheClusterIsOn(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r, err := Start(ctx, l.Cluster, StartOptions{}); err == nil || r.Text() != "" {
		t.Errorf("--undo: error %v, report %q", err, r.Text())
	}
	if r, err := Resume(ctx, l.Cluster, "pve1"); err == nil || r.Text() != "" {
		t.Errorf("--resume: error %v, report %q", err, r.Text())
	}
}

func TestTheStartNamesOnlyTheGuestsThatAMaintenanceStillHasToStart(t *testing.T) {
	testkit.Slow(t)
	for list, missing := range map[string]int{`{"off":[300]}`: 1, `{"left":[300]}`: 1, `{"noBoot":[300]}`: 0, `damaged`: 0} {
		l := newShutdownLab(t, pvesim.V93)
		l.Fake.RunCommand(1, "tee "+MaintenanceFile("pve2"), `{"left":[200]}`) // this guest runs
		l.Fake.RunCommand(1, "tee "+MaintenanceFile("pve3"), list)
		l.switchOff()

		if r := l.boot(); len(r.Missing) != missing {
			t.Errorf("%s: missing: %q", list, r.Missing)
		}
		l.WantRunning(300, false)
	}
}
