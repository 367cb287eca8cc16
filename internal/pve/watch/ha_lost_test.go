package watch

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// lostWith compares the node of the condition HALost; "" stands for no such condition.
func (s *haStory) lostWith(want string) *haStory {
	s.t.Helper()
	got := ""
	for _, c := range s.tracker.Counts().Conditions {
		if c.Kind == HALost && c.Lasted > 0 {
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
	s.tracker = NewHATracker()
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
