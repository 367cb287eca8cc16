package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// stopAll gives pve3 the tasks of a stopall that has just shut down some VMs.
func (n *node) stopAll(vmids ...int) {
	signs := pve.ShutdownSigns{LastTask: n.now, StoppedAll: n.now, StopAllBegan: n.now, Stops: map[pve.GuestID]time.Time{}}
	for _, vmid := range vmids {
		signs.Stops[pve.IDOfVM(vmid)] = n.now
	}
	n.signs = map[string]pve.ShutdownSigns{"pve3": signs}
}

func (n *node) setAgent(mode pve.LRMMode) {
	n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: mode, Updated: n.now}}}
}

func (n *node) announceReboot() {
	n.stopAll(300)
	n.setAgent(pve.LRMModeRestart)
}

func (n *node) leaveUnseen() {
	n.restart()
	n.setMembers("pve1", "pve2")
}

func TestTheTasksShowAShutdownThatCorosyncHasNotShown(t *testing.T) {
	type steps = []func(*node)
	var (
		announce = (*node).announceReboot
		unseen   = (*node).leaveUnseen
		restart  = (*node).restart
		stopAll  = func(n *node) { n.stopAll(300) }
		stopNone = func(n *node) { n.stopAll() }
		active   = func(n *node) { n.setAgent(pve.LRMModeActive) }
		noHA     = func(n *node) { n.ha = &pve.HA{} }
		haUnread = func(n *node) { n.ha = nil }
		fail     = func(n *node) { n.waitForToken(); n.setMembers("pve1", "pve2") }
		comeBack = func(n *node) { n.setMembers("pve1", "pve2", "pve3") }
		startAll = func(n *node) { n.signs["pve3"] = pve.ShutdownSigns{LastTask: n.now}; active(n) }
		blind    = func(n *node) { n.now = n.now.Add(10 * time.Minute); startAll(n); n.setMembers("pve1", "pve2") }
		noStats  = func(n *node) { n.ring.Totem.SinceToken.Known = false; n.setMembers("pve1", "pve2") }
	)
	for name, tt := range map[string]struct {
		steps
		want cluster.Departure
	}{
		"it reboots":                                  {steps{announce, unseen}, cluster.ShutDown},
		"the exporter restarts again":                 {steps{announce, unseen, restart}, cluster.ShutDown},
		"it reboots without HA":                       {steps{stopAll, noHA, unseen}, cluster.ShutDown},
		"a bulk shutdown leaves a guest running":      {steps{stopNone, noHA, unseen}, ""},
		"its agent is active after a bulk shutdown":   {steps{stopAll, active, unseen}, ""},
		"its agent cannot be read":                    {steps{stopAll, haUnread, unseen}, ""},
		"corosync has seen it fail":                   {steps{announce, fail}, cluster.Failed},
		"it comes back, and leaves without a sign":    {steps{announce, unseen, comeBack, startAll, noStats}, ""},
		"it comes back, and fails while nobody reads": {steps{announce, unseen, blind}, ""},
	} {
		n := newNode(t)
		for _, step := range tt.steps {
			step(n)
			n.run(10 * time.Second)
		}
		if got := n.facts.Absences; len(got) != 1 || got[0].How != tt.want {
			t.Errorf("%s: got %v, want %q", name, got, tt.want)
		}
	}
}

func TestTheTasksAreReadOnceAndOnlyForAnUnseenDeparture(t *testing.T) {
	for name, tt := range map[string]struct {
		event func(*node)
		want  int
	}{
		"no node leaves":       {(*node).restart, 0},
		"a seen shutdown":      {func(n *node) { n.setMembers("pve1", "pve2") }, 0},
		"this node is cut off": {func(n *node) { n.restart(); n.setMembers("pve1") }, 0},
		"an unseen shutdown":   {(*node).leaveUnseen, 1},
		"an unseen failure":    {func(n *node) { n.setAgent(pve.LRMModeActive); n.leaveUnseen() }, 1},
	} {
		n := newNode(t)
		n.announceReboot()
		tt.event(n)
		n.run(10 * time.Minute)
		if n.signReads != tt.want {
			t.Errorf("%s: %d reads, want %d", name, n.signReads, tt.want)
		}
	}
}

func TestANodeThatIsLostWithTheQuorumHasFailedIfHAIsDisarmed(t *testing.T) {
	for name, tt := range map[string]struct {
		arming     string
		stoppedAll bool
		want       cluster.Departure
	}{
		"HA is disarmed":                 {pve.HADisarmed, false, cluster.Failed},
		"its watchdog can have reset it": {pve.HAArmed, false, ""},
		"it has stopped its guests":      {pve.HADisarmed, true, cluster.ShutDown},
	} {
		n := newNode(t)
		n.ha = &pve.HA{Arming: tt.arming}
		n.signs = map[string]pve.ShutdownSigns{}
		if tt.stoppedAll {
			n.stopAll(300)
		}
		n.waitForToken()
		n.setMembers("pve1")
		n.run(5 * time.Minute)
		n.setMembers("pve1", "pve2")
		n.run(10 * time.Second)

		if got := n.facts.Absences; len(got) != 1 || got[0].How != tt.want {
			t.Errorf("%s: got %v, want pve3 with %q", name, got, tt.want)
		}
	}
}
