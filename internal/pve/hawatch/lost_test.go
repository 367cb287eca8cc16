package hawatch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// lostWith compares the node of the condition KindLost; "" stands for no such condition.
func (s *haStory) lostWith(want string) *haStory {
	s.t.Helper()
	got := ""
	for _, c := range s.tracker.Counts().Conditions {
		if c.Kind == KindLost && c.Lasted > 0 {
			got += c.Node
		}
	}
	if got != want {
		s.t.Errorf("after %s: the guest is lost with %q, want %q", s.h.At.Sub(haEpoch), got, want)
	}
	return s
}

// recovered is the loss of pve3 up to the order to start its guest on pve1.
func (s *haStory) recovered() *haStory {
	return s.lossToFence().see(10*time.Second, both(node3("unknown"), guest("started", "pve1")))
}

func (s *haStory) restartExporter() *haStory {
	s.tracker = NewTracker()
	return s.hold(10 * time.Second)
}

func TestAGuestIsLostUntilItRuns(t *testing.T) {
	s := newHAStory(t).recovered().lostWith("pve3")
	s.see(10*time.Second, guest("migrate", "pve1")).lostWith("pve3")
	s.see(10*time.Second, guest("error", "pve2")).lostWith("pve3")
	s.restartExporter().lostWith("pve3")

	s.see(10*time.Second, node3("online")).hold(2 * time.Hour).lostWith("pve3")
	s.see(10*time.Second, func(h *pve.HA) { h.Quorate = false })
	s.see(10*time.Second, func(h *pve.HA) { h.Quorate = true }).lostWith("pve3")

	s.see(10*time.Second, both(guest("started", "pve2"), running)).lostWith("")
}

func TestADisabledGuestIsNotLost(t *testing.T) {
	s := newHAStory(t).recovered().see(10*time.Second, guest("error", "pve2"))
	s.see(10*time.Second, func(h *pve.HA) { h.Services[0].Requested = "disabled" }).lostWith("")
}

func TestAnErrorAfterASuccessfulFailoverIsNoLoss(t *testing.T) {
	s := newHAStory(t).recovered().see(10*time.Second, running).lostWith("")
	s.see(10*time.Second, guest("error", "pve1")).lostWith("")
	s.hold(time.Hour).restartExporter().lostWith("")
}

func TestARebootLosesNoGuest(t *testing.T) {
	s := newHAStory(t).hold(time.Minute).see(10*time.Second, node3("unknown")).lostWith("pve3")
	s.see(10*time.Second, both(guest("freeze", "pve3"), func(h *pve.HA) { h.LRMs[2].Mode = "restart" })).lostWith("")
}

func TestAGuestIsLostAlthoughNoManagerNoticesIt(t *testing.T) {
	s := newHAStory(t).keep(5*time.Minute, managerStops).lostWith("")
	diedAt := s.h.At
	s.keep(time.Minute, both(managerStops, func(h *pve.HA) { h.LRMs[2].Updated = diedAt })).lostWith("pve3")
}

// An LRM starts only a few guests at a time.
func TestTheTimeOfALostGuestBeginsAgainWhileItsNewNodeStartsOthers(t *testing.T) {
	for otherNode, want := range map[string]time.Duration{"pve1": 50 * time.Second, "pve2": 380 * time.Second} {
		s := newHAStory(t)
		s.h.Services = append(s.h.Services, pve.HAService{SID: "ct:2", Known: true, State: "started", Node: "pve3", Running: true, Requested: "started"})
		s.recovered().see(10*time.Second, func(h *pve.HA) { h.Services[1].Node, h.Services[1].Running = otherNode, false })
		s.hold(170*time.Second).see(10*time.Second, func(h *pve.HA) { h.Services[1].Running = true }).lostWith("pve3")
		s.hold(time.Minute)

		if got := s.tracker.conditions.lasted(Subject{Kind: KindLost, ID: "qemu/1", Node: "pve3"}); got != want {
			t.Errorf("a minute after a start on %s: lost for %s, want %s", otherNode, got, want)
		}
	}
}

func TestAGuestThatNeedNotRunIsNeverLost(t *testing.T) {
	for _, requested := range []pve.HARequest{"stopped", "disabled", "ignored"} {
		s := newHAStory(t)
		s.h.Services[0].Requested = requested
		s.lossToFence().lostWith("").see(10*time.Second, both(node3("unknown"), guest("recovery", "pve3"))).lostWith("")
	}
}

func TestAContainerIsLostUntilItsSecondNodeStartsIt(t *testing.T) {
	s := newHAStory(t)
	s.h.Services[0].SID, s.h.LRMs[2].Started = "ct:1", []string{"ct:1"}
	s.recovered().see(10*time.Second, guest("relocate", "pve1")).lostWith("pve3")
	s.see(10*time.Second, guest("started", "pve2")).lostWith("pve3")
	s.see(10*time.Second, running).lostWith("")
}
