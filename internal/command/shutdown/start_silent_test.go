package shutdown

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestStartNeedsCephAlsoIfNooutWasSetBefore(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.SetOSDFlags("noout")
	l.switchOff()
	l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 500, Reason: "got timeout"})
	l.powerOn(1, 2, 3)
	_, err := Start(t.Context(), l.Cluster, StartOptions{})
	if exit, _, _ := l.Fake.RunCommand(1, "cat "+stateFile, ""); err == nil || exit != 0 {
		t.Errorf("the start ends with %v; reading the state for the next attempt ends with %d", err, exit)
	}
}

func TestStartRemovesNooutIfTheManagersCannotBeRead(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/mgr", Status: 500, Reason: "got timeout"})
	l.powerOn(1, 2, 3)
	_, err := Start(t.Context(), l.Cluster, StartOptions{})
	if flags := l.Fake.CephFlags(); slices.Contains(flags, noout) {
		t.Errorf("the flags are %v after %v", flags, err)
	}
}
