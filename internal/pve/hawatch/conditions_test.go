package hawatch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// has compares the conditions that hold.
func (s *haStory) has(want string) *haStory {
	s.t.Helper()
	var all []string
	for _, c := range s.tracker.Counts().Conditions {
		if c.Lasted > 0 {
			all = append(all, strings.Join(strings.Fields(fmt.Sprintln(c.Kind, c.ID, c.Node, c.Lasted)), " "))
		}
	}
	if got := strings.Join(all, ", "); got != want {
		s.t.Errorf("after %s: conditions %q, want %q", s.h.At.Sub(haEpoch), got, want)
	}
	return s
}

// keep applies a change to a snapshot every 10 s for d.
func (s *haStory) keep(d time.Duration, change func(*pve.HA)) *haStory {
	for ; d > 0; d -= 10 * time.Second {
		s.see(10*time.Second, change)
	}
	return s
}

func managerStops(h *pve.HA) { h.Updated = haEpoch }
func agent2Stops(h *pve.HA)  { h.LRMs[1].Updated = haEpoch }

func disarmedWithAgent3(mode string) func(*pve.HA) {
	return func(h *pve.HA) {
		h.Arming = pve.HADisarmed
		h.LRMs[2].Mode = pve.LRMMode(mode)
	}
}

// alwaysReported is the number of conditions of a cluster and of its three nodes.
const alwaysReported = 2 + 3*2

func TestHealthOfHAIsReportedOnlyWithQuorum(t *testing.T) {
	s := newHAStory(t).hold(time.Minute).has("")
	if all := s.tracker.Counts().Conditions; len(all) != alwaysReported {
		t.Errorf("with quorum: %v", all)
	}
	s.see(10*time.Second, func(h *pve.HA) { h.Quorate = false })
	if all := s.tracker.Counts().Conditions; all != nil {
		t.Errorf("without quorum: %v", all)
	}
}

func TestAnAgentStaysDeadIfItsStatusIsMissing(t *testing.T) {
	s := newHAStory(t).keep(5*time.Minute, agent2Stops)
	s.see(10*time.Second, func(h *pve.HA) { h.LRMs[1].Updated = time.Time{} }).has("agent pve2 4m20s")
}

func TestHAConditionsAfterFiveMinutes(t *testing.T) {
	lost := both(node3("unknown"), func(h *pve.HA) { h.LRMs[2].Updated = haEpoch.Add(-time.Minute) })
	for _, c := range []struct {
		name   string
		change func(*pve.HA)
		want   string
	}{
		{"all is well", nil, ""},
		{"error", guest("error", "pve3"), "error qemu/1 4m50s, failover qemu/1 1s"},
		{"old states without quorum", both(guest("error", "pve3"), managerStops, func(h *pve.HA) { h.Quorate = false }), ""},
		{"a dead manager", managerStops, "manager 3m50s"},
		{"an idle manager", both(managerStops, func(h *pve.HA) { h.Services[0].Requested = "ignored" }), ""},
		{"no master", func(h *pve.HA) { h.Master = "" }, "no_master 4m50s"},
		{"slow clocks", func(h *pve.HA) { h.Updated, h.LRMs[1].Updated = h.At.Add(-10*time.Minute), h.At.Add(-45*time.Second) }, ""},
		{"a dead agent", agent2Stops, "agent pve2 4m10s"},
		{"an agent that has never run", func(h *pve.HA) { h.Nodes = append(h.Nodes[:3:3], pve.HANode{Name: "pve4", State: "online"}) }, "agent pve4 4m50s"},
		{"a dead agent in maintenance", both(agent2Stops, func(h *pve.HA) { h.Nodes[1].State = "maintenance" }), "agent pve2 1s"},
		{"the master is lost", both(agent2Stops, managerStops), "agent pve2 1s, manager 3m10s"},
		{"only the guest is in fence", both(lost, guest("fence", "pve3")), "agent pve3 1s, failover qemu/1 4m50s, fence pve3 3m50s, lost qemu/1 pve3 4m50s"},
		{"only the node is in fence", both(lost, node3("fence"), guest("stopped", "pve3")), "agent pve3 1s, fence pve3 3m50s"},
		{"no other node", both(lost, guest("recovery", "pve3")), "agent pve3 1s, failover qemu/1 4m50s, lost qemu/1 pve3 4m50s, recovery qemu/1 pve3 4m50s"},
		{"frozen on a lost node", both(lost, guest("freeze", "pve3")), "agent pve3 1s, failover qemu/1 4m50s, lost qemu/1 pve3 4m50s, unfenced qemu/1 pve3 4m50s"},
		{"started on a node that is gone", both(lost, node3("gone")), "failover qemu/1 4m50s, lost qemu/1 pve3 4m50s, unfenced qemu/1 pve3 4m50s"},
		{"frozen for a reboot", both(lost, guest("freeze", "pve3"), func(h *pve.HA) { h.LRMs[2].Mode = "restart" }), "agent pve3 1s"},
		{"lost while disarmed, and armed again", both(lost, guest("freeze", "pve3"), func(h *pve.HA) { h.LRMs[2].Mode = "disarm" }),
			"agent pve3 1s, failover qemu/1 4m50s, lost qemu/1 pve3 1s, unfenced qemu/1 pve3 4m50s"},
		{"lost while disarmed", both(lost, disarmedWithAgent3("disarm")), "agent pve3 1s, disarmed qemu/1 1s, failover qemu/1 1s, lost qemu/1 pve3 1s"},
		{"its fence delays the disarming", both(lost, guest("fence", "pve3"), func(h *pve.HA) { h.Arming = pve.HADisarming }),
			"agent pve3 1s, failover qemu/1 1s, fence pve3 3m50s, lost qemu/1 pve3 4m50s"},
		{"lost before it was disarmed", both(lost, disarmedWithAgent3("active")), "agent pve3 1s, disarmed qemu/1 4m50s, failover qemu/1 1s, lost qemu/1 pve3 4m50s"},
	} {
		t.Run(c.name, func(t *testing.T) { newHAStory(t).keep(5*time.Minute, c.change).has(c.want) })
	}
}

func TestHAConditionsOfAFailoverEndWhenTheGuestRuns(t *testing.T) {
	s := newHAStory(t).lossToFence().has("agent pve3 1s, failover qemu/1 2m0s, fence pve3 20s, lost qemu/1 pve3 2m0s")
	s.see(10*time.Second, both(node3("unknown"), guest("started", "pve1"))).has("agent pve3 1s, failover qemu/1 2m10s, lost qemu/1 pve3 2m10s")
	s.tracker = NewTracker()
	s.hold(time.Minute).has("agent pve3 1s, failover qemu/1 1s, lost qemu/1 pve3 50s")
	s.see(10*time.Second, running).hold(2 * time.Minute).has("agent pve3 1s")
	if all := s.tracker.Counts().Conditions; len(all) != alwaysReported+2 {
		t.Errorf("the end is not reported: %v", all)
	}
	if all := s.hold(10 * time.Second).tracker.Counts().Conditions; len(all) != alwaysReported {
		t.Errorf("the end is still reported: %v", all)
	}
}

func TestHAConditionsDoNotEndWithTheManager(t *testing.T) {
	s := newHAStory(t).lossToFence().keep(50*time.Second, managerStops).has("agent pve3 1s, failover qemu/1 1s, fence pve3 1s, lost qemu/1 pve3 2m50s, manager 1s")
	s.see(10*time.Second, func(h *pve.HA) { h.Master, h.Nodes, h.Services[0].State = "", nil, "" })
	s.has("agent pve3 1s, failover qemu/1 1s, fence pve3 1s, lost qemu/1 pve3 1s, manager 1s, no_master 1s")
}

func TestAnAgentThatFlapsDoesNotHideADeadManager(t *testing.T) {
	flaps := func(h *pve.HA) { h.LRMs[1].Updated = h.At.Truncate(time.Minute) }
	newHAStory(t).keep(15*time.Minute, both(managerStops, flaps)).has("manager 4m10s")
}

func TestOnlyALateFailoverIsReportedAsLate(t *testing.T) {
	starts := both(node3("unknown"), guest("started", "pve1"), running)
	for name, c := range map[string]struct {
		story *haStory
		want  int
	}{
		"in time":        {newHAStory(t).lossToFence().see(time.Second, starts), 0},
		"late":           {newHAStory(t).lossToFence().hold(130*time.Second).see(time.Second, starts), 1},
		"long ago":       {newHAStory(t).lossToFence().hold(130*time.Second).see(time.Second, starts).hold(16 * time.Minute), 0},
		"stuck":          {newHAStory(t).lossToFence().hold(10*time.Minute).see(time.Second, starts), 0},
		"error":          {newHAStory(t).lossToFence().see(time.Second, guest("error", "pve1")), 0},
		"a failed start": {newHAStory(t).hold(time.Minute).see(time.Second, guest("error", "pve3")), 0},
	} {
		if got := c.story.tracker.Counts().Late; len(got) != c.want {
			t.Errorf("%s: late failovers are %v, want %d", name, got, c.want)
		}
	}
}
