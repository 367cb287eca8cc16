package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestAGuestThatIsOffHasEitherAFaultOrTheReasonOfItsExcuse(t *testing.T) {
	type steps = []func(*site)
	var (
		crashNode, boot = (*site).crashNode, (*site).bootNode
		stop, move      = (*site).stop, (*site).moveByHand
		end             = func(s *site) { s.vm.Status = pve.StatusStopped }
		hibernate       = func(s *site) { end(s); s.vm.Lock = "suspended" }
	)
	for name, tt := range map[string]struct {
		reader string
		onBoot bool
		steps
		want Reason
	}{
		"it runs":                            {"", true, nil, ""},
		"it has crashed":                     {"", true, steps{end}, ""},
		"it has crashed on another node":     {"pve1", true, steps{end}, reasonOtherNode},
		"it has ended, and starts by hand":   {"", false, steps{end}, reasonNoOnBoot},
		"it was stopped":                     {"pve2", true, steps{stop}, reasonStopped},
		"it is hibernated":                   {"", true, steps{hibernate}, reasonLocked},
		"its node is down":                   {"", true, steps{crashNode}, reasonLostWithNode},
		"its node is back, and it stays off": {"", true, steps{crashNode, boot}, ""},
		"it was moved from the dead node":    {"", false, steps{crashNode, move}, reasonTakenOver},
	} {
		s := newSite(t, tt.reader, tt.onBoot)
		for _, step := range tt.steps {
			step(s)
			s.read(time.Minute)
		}

		if got := s.tracker.Decisions().Excused["qemu/100"]; got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestTheReasonOfADepartureSurvivesARestart(t *testing.T) {
	for want, before := range map[Departure]func(*node){
		{cluster.Failed, reasonTokenLost}:     (*node).waitForToken,
		{cluster.ShutDown, reasonNoTokenLost}: func(*node) {},
		{cluster.Failed, reasonAgentActive}: func(n *node) {
			n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: pve.LRMModeActive, Updated: n.now}}}
		},
	} {
		n := newNode(t)
		before(n)
		n.setMembers("pve1", "pve2")
		n.run(10 * time.Second)
		n.restart()
		n.run(10 * time.Second)

		if got := n.tracker.Decisions().Departures; len(got) != 1 || got["pve3"] != want {
			t.Errorf("got %v, want pve3 with %v", got, want)
		}
	}
}

func TestWithATokenTheTasksGiveTheReasonOfADeparture(t *testing.T) {
	for want, signs := range map[Departure]func(time.Time) pve.ShutdownSigns{
		{cluster.Failed, reasonNoStopAll}: func(time.Time) pve.ShutdownSigns { return pve.ShutdownSigns{} },
		{cluster.Failed, reasonGuestsLeft}: func(at time.Time) pve.ShutdownSigns {
			return pve.ShutdownSigns{StoppedAll: at, Stops: map[pve.GuestID]time.Time{}}
		},
		{cluster.ShutDown, reasonStoppedAll}: func(at time.Time) pve.ShutdownSigns {
			return pve.ShutdownSigns{StoppedAll: at, Stops: map[pve.GuestID]time.Time{pve.IDOfVM(100): at}}
		},
	} {
		s := newSite(t, "", true)
		s.isDown = true
		r := s.reading()
		r.Nodes["pve2"] = RemoteNode{Signs: signs(s.now)}
		s.tracker.Observe(r)

		if got := s.tracker.Decisions().Departures["pve2"]; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
