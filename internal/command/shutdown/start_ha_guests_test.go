package shutdown

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// pendingWithArmedHA leaves a start that waits for Ceph, after HA has given up on vm:100.
func (l *lab) pendingWithArmedHA() (repair func()) {
	l.T.Helper()
	l.switchOff()
	repairCeph := l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 500, Reason: "got timeout"})
	l.Fake.FailStart("vm:100", true)
	l.powerOn(1, 2, 3)
	for _, sid := range []string{"vm:100", "vm:101", "ct:110"} {
		l.requestHA(sid, "started")
	}
	if _, err := Start(l.T.Context(), l.Cluster, StartOptions{}); err == nil || !strings.Contains(err.Error(), "HA cannot start vm:100") {
		l.T.Fatalf("the start is not pending: %v", err)
	}
	return func() {
		repairCeph()
		l.Fake.FailStart("vm:100", false)
	}
}

func (l *lab) requestHA(sid, state string) {
	l.T.Helper()
	if err := l.Fake.SetHAState(sid, state); err != nil {
		l.T.Fatal(err)
	}
}

func TestAPendingStartKeepsNewHARequests(t *testing.T) {
	testkit.Slow(t)
	for _, c := range []struct {
		sid, request string
		shutdown     bool
	}{
		{"vm:101", "stopped", false},
		{"vm:101", "ignored", false},
		{"vm:100", "disabled", false},
		{"vm:100", "disabled", true},
	} {
		l := newShutdownLab(t, pvesim.V84)
		repair := l.pendingWithArmedHA()
		l.requestHA(c.sid, c.request)
		l.Fake.Advance(time.Minute)
		repair()
		if c.shutdown {
			l.switchOff()
			l.powerOn(1, 2, 3)
		}
		r, _ := l.timedStart(nil)
		if s, _ := l.State().HA.Service(c.sid); string(s.Requested) != c.request || !r.OK() {
			t.Errorf("%+v: the request is %q; missing: %q", c, s.Requested, r.Missing)
		}
		l.WantRunning(100, c.sid != "vm:100")
		l.WantRunning(110, true)
	}
}

// interruptedHAReset returns a lab whose start has disabled vm:100, and has not enabled it again.
func interruptedHAReset(t *testing.T) *lab {
	t.Helper()
	l := newShutdownLab(t, pvesim.V84)
	repair := l.pendingWithArmedHA()
	repair()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if l.Reported("end the HA state error") {
			cancel()
		}
	}}
	_, err := Start(ctx, l.Cluster, StartOptions{})
	if s, _ := l.State().HA.Service("vm:100"); err == nil || s.Requested != "disabled" {
		t.Fatalf("the reset was not interrupted: the request is %q; %v", s.Requested, err)
	}
	l.Restart()
	return l
}

func TestAPendingStartContinuesItsOwnHAReset(t *testing.T) {
	testkit.Slow(t)
	l := interruptedHAReset(t)
	l.timedStart(nil)
	l.WantRunning(100, true)
}

func TestAGuestThatAnEarlierReleaseHasLeftDisabledIsMissing(t *testing.T) {
	testkit.Slow(t)
	l := interruptedHAReset(t)
	state, err := readState(t.Context(), l.Cluster, "pve1")
	if err != nil {
		t.Fatal(err)
	}
	state.HAResets, state.ListsHAResets, state.HARestored = nil, false, false
	text, err := json.Marshal(state)
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Cluster.Run(t.Context(), "pve1", nodes.ReplaceClusterFile(stateFile, text)...); err != nil {
		t.Fatal(err)
	}
	r, _ := l.timedStart(nil)
	if len(r.Missing) != 1 || !strings.Contains(r.Missing[0], "`ha-manager set vm:100 --state started`") {
		t.Errorf("missing: %q", r.Missing)
	}
	l.WantRunning(100, false)
}

func TestTheStartLeavesAGuestOffThatAPersonHasDisabled(t *testing.T) {
	testkit.Slow(t)
	for _, l := range []*lab{newShutdownLab(t, pvesim.V84), newShutdownLab(t, pvesim.V93)} {
		l.switchOff()
		l.powerOn(1, 2, 3)
		l.requestHA("vm:101", "disabled")
		r, _ := l.timedStart(nil)
		if s, _ := l.State().HA.Service("vm:101"); s.Requested != "disabled" || !r.OK() || l.Reported("start vm:101") {
			t.Errorf("the request is %q; started: %t; missing: %q", s.Requested, l.Reported("start vm:101"), r.Missing)
		}
		if !strings.Contains(r.Text(), "vm:101 was not started") {
			t.Errorf("the guest is not named in %q", r.Text())
		}
		l.WantRunning(100, true)
		l.WantRunning(101, false)
	}
}

func TestAGuestThatAPersonDisablesAndEnablesDuringTheStartRuns(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V84)
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.requestHA("vm:101", "disabled")
	l.OnEvent("start vm:100", func() { l.requestHA("vm:101", "started") })
	if r, _ := l.timedStart(nil); len(r.Notes) > 0 {
		t.Errorf("notes: %q", r.Notes)
	}
	l.asBefore()
}

func TestAnHAResetEnablesNoOtherGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V84)
	repair := l.pendingWithArmedHA()
	repair()
	l.OnEvent("end the HA state error", func() { l.requestHA("vm:101", "disabled") })
	l.timedStart(nil)
	l.Fake.Advance(2 * time.Minute)
	l.WantRunning(100, true)
	l.WantRunning(101, false)
}

func TestTheStartEndsOnlyAfterHAHasRecoveredTheGuestsOfALostNode(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	if err := l.Fake.SetNodeDown(2, true); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(10 * time.Second)
	l.endShutdownAt("disarm HA")

	r, _ := l.timedStart(nil)

	if missing := strings.Join(r.Missing, "; "); strings.Contains(missing, "vm:101") {
		t.Errorf("missing: %s", missing)
	}
	l.WantRunning(101, true)
}

// pve3 has missed the shutdown, and Proxmox VE needs 30 s to start its guests.
func TestHAIsArmedOnlyAfterTheBootOfANodeThatHasMissedTheShutdown(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	if err := l.Fake.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	l.switchOff()
	l.powerOn(1, 2, 3)
	var booted time.Time
	l.Cluster.Nodes = withShells{l.Cluster.Nodes, startingGuests{l.Cluster.Nodes, func() bool {
		if booted.IsZero() && l.runs(200) {
			booted = l.Fake.Now().Add(30 * time.Second)
		}
		return booted.IsZero() || l.Fake.Now().Before(booted)
	}}}
	var armed time.Time
	l.OnEvent("arm HA", func() { armed = l.Fake.Now() })

	l.timedStart(nil)

	if booted.IsZero() || armed.Before(booted) {
		t.Errorf("HA was armed at %s, and the boot has ended at %s", armed, booted)
	}
}

// In a startingGuests, pve-guests.service of pve3 is starting while boots returns true.
type startingGuests struct {
	nodes.Set
	boots func() bool
}

func (s startingGuests) Shell(node string) nodes.Shell {
	return shellFunc(func(ctx context.Context, c nodes.Command) (nodes.Output, error) {
		answer := map[string]string{"systemctl is-system-running": "starting", "systemctl is-active pve-guests.service": "activating"}
		if text := answer[strings.Join(c.Argv, " ")]; node == "pve3" && text != "" && s.boots() {
			return nodes.Output{Stdout: text}, nil
		}
		return s.Set.Shell(node).Run(ctx, c)
	})
}

func TestAStartKeepsAnHAStateThatAPersonSetsBeforeHAIsRestored(t *testing.T) {
	testkit.Slow(t)
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V93} {
		l := newShutdownLab(t, v)
		l.switchOff()
		repairCeph := l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 500, Reason: "got timeout"})
		l.powerOn(1, 2, 3)
		l.after(3*time.Minute, func() {
			l.requestHA("vm:101", "stopped")
			repairCeph()
		})

		r, _ := l.timedStart(nil)
		l.Fake.Advance(time.Minute)
		if s, _ := l.State().HA.Service("vm:101"); s.Requested != "stopped" || !r.OK() {
			t.Errorf("%s: the request is %q; missing: %q", v, s.Requested, r.Missing)
		}
		l.WantRunning(101, false)
		l.WantRunning(100, true)
	}
}
