package maintenance

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// enableWithoutStop calls Enable as a rolling update does, so the left guests keep running.
func (l *lab) enableWithoutStop(m Request) (*Report, error) {
	c, _, unlock, err := Begin(l.T.Context(), l.Cluster, "rolling-update", "update")
	if err != nil {
		return nil, err
	}
	defer unlock()
	return Enable(l.T.Context(), c, m)
}

// wantBack checks that vm:101 runs under HA on pve2 and vm:200 beside it, and that nothing of the maintenance is left.
func (l *lab) wantBack() {
	l.T.Helper()
	l.Fake.Advance(time.Minute)
	for _, vmid := range []int{101, 200} {
		l.WantGuestOn(vmid, "pve2")
		l.WantRunning(vmid, true)
	}
	if v, _ := l.State().HA.Service("vm:101"); v.Requested != pve.HARequestStarted || v.State != pve.HAServiceStarted {
		l.T.Errorf("HA has %+v", v)
	}
	l.wantFlags()
	l.WantNoSavedState()
}

func leaveBoth() Request { return Request{Node: "pve2", Leave: []int{101, 200}} }

func TestLeftGuestsStopInTheirOrderAndRunAgainOnTheirNode(t *testing.T) {
	testkit.Slow(t)
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V93} {
		l := newLab(t, v)
		l.Fake.SetConfig(101, "startup", "order=2,down=300")
		l.Fake.SetConfig(200, "startup", "order=1")
		l.Fake.SetConfig(101, "onboot", "1")
		l.Fake.SetConfig(200, "onboot", "1")
		l.Fake.ShutDownAfter(101, 4*time.Minute)
		l.OnEvent("shut down vm:200", func() { l.WantRunning(101, false) })

		r := l.enable(leaveBoth())
		want := []string{
			"vm:101 (web) stays on pve2, and is stopped for the work",
			"vm:200 (build) stays on pve2, and is stopped for the work",
		}
		if !slices.Equal(r.Stay, want) {
			t.Errorf("%s: %q", v, r.Stay)
		}
		l.Fake.Advance(5 * time.Minute)
		l.WantRunning(101, false)
		l.WantRunning(200, false)
		if again := l.enable(leaveBoth()); again.Changed {
			t.Errorf("%s: the second run has changed something", v)
		}

		l.Fake.RunCommand(2, "systemctl reboot", "")
		l.Fake.Advance(5 * time.Minute)
		l.WantRunning(101, true) // the boot starts a guest that HA ignores
		l.Restart()
		operatelab.WantWords(t, l.disable(Request{Node: "pve2"}).Text(), "stayed on the node run: vm:101 (web), vm:200 (build)")
		l.wantBack()
	}
}

func TestABootStartsNoLeftGuestOutOfOrder(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.SetConfig(101, "startup", "order=1")
	l.Fake.SetConfig(200, "startup", "order=2")
	l.Fake.SetConfig(200, "onboot", "1")
	l.enable(leaveBoth())

	l.Fake.RunCommand(2, "systemctl reboot", "")
	l.Fake.Advance(5 * time.Minute)
	l.WantRunning(200, false)
	l.Restart()
	l.disable(Request{Node: "pve2"})
	l.wantBack()

	l.Fake.RunCommand(2, "systemctl reboot", "")
	l.Fake.Advance(5 * time.Minute)
	l.WantRunning(200, true)
}

func TestALeftGuestThatDoesNotShutDownIsNamed(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.IgnoreShutdown(101)
	operatelab.WantWords(t, l.enable(leaveBoth()).Text(), "vm:101 (web) did not shut down, and was stopped by force")
	l.WantRunning(101, false)
}

func TestALockedGuestIsNotStopped(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.SetLock(200, "snapshot")
	l.Fake.Advance(15 * time.Second)
	_, err := Enable(t.Context(), l.Cluster, leaveBoth())
	operatelab.WantWords(t, fmt.Sprint(err), "vm:200 (build) is locked (snapshot), and could not start again")
	l.WantRunning(200, true)
}

func TestLeftGuestsStartIfTheMaintenanceWasEndedWithoutThem(t *testing.T) {
	testkit.Slow(t)
	for name, end := range map[string]func(*lab){
		"with ha-manager": func(l *lab) { l.Fake.RunCommand(1, "ha-manager crm-command node-maintenance disable pve2", "") },
		"with --no-wait":  func(l *lab) { l.disable(Request{Node: "pve2", NoWait: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, pvesim.V93)
			l.enable(leaveBoth())
			end(l)
			l.Fake.Advance(2 * time.Minute)
			l.disable(Request{Node: "pve2"})
			l.wantBack()
		})
	}
}

func TestAnHAStateThatAPersonHasSetStays(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.enable(leaveBoth())
	if err := l.Fake.SetHAState("vm:101", "disabled"); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	if _, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
		t.Fatal(err)
	}
	if v, _ := l.State().HA.Service("vm:101"); v.Requested != pve.HARequestDisabled {
		t.Errorf("HA has %+v", v)
	}
}

func TestDisableTakesBackAnEnableThatWasInterruptedAtAnyWrite(t *testing.T) {
	testkit.Slow(t)
	for k, interrupted := 1, true; interrupted; k++ {
		l := newLab(t, pvesim.V93)
		ctx, cancel := context.WithCancel(t.Context())
		l.Cluster.Nodes = operatelab.AfterWrites(l.Cluster.Nodes, k, cancel)
		l.Fake.ShutDownAfter(200, 90*time.Second)
		_, err := Enable(ctx, l.Cluster, leaveBoth())
		interrupted = ctx.Err() != nil
		cancel()
		if !interrupted && (err != nil || k < 8) {
			t.Fatalf("%d writes: %v", k-1, err)
		}

		l.Fake.Advance(15 * time.Second) // the HA manager reads its queue
		l.Restart()
		l.disable(Request{Node: "pve2"})
		if l.wantBack(); t.Failed() {
			t.Fatalf("after write %d of %q", k, l.Writes())
		}
	}
}

func TestDisableStartsTheHAGuestThatAnEarlierReleaseHasStopped(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
	commands := nodes.ReplaceClusterFile(shutdown.MaintenanceFile("pve2"), []byte(`{"off":[101],"haStopped":[101]}`))
	if err := l.Cluster.Run(t.Context(), "pve1", append(commands, nodes.NodeMaintenance("pve2", true))...); err != nil {
		t.Fatal(err)
	}
	if err := l.Fake.SetHAState("vm:101", "stopped"); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(2 * time.Minute)
	l.WantRunning(101, false)
	l.disable(Request{Node: "pve2"})
	l.wantBack()
}

// Both guests would fit on pve1. But the HA manager counts guests, so it sends the second one to pve3.
func TestTheProposedListAllowsForTheChoiceOfTheHAManager(t *testing.T) {
	l := &lab{operatelab.NewWithHAGuests(t, pvesim.V93, [][]int64{{1}, {16, 16}, {44}})}
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if operation.ExitCode(err, nil) != 4 {
		t.Fatal(err)
	}

	leave := operatelab.ProposedLeave(t, err.Error())
	if r := l.enable(Request{Node: "pve2", Leave: leave}); len(leave) != 1 || len(r.Moved) != 1 || r.Moved[0].Node != "pve1" {
		t.Errorf("with --leave %v, these guests have moved: %v", leave, r.Moved)
	}
}
