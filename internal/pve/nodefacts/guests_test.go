package nodefacts_test

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// eagerRequests asks the agent of the VM 100 in each round.
type eagerRequests struct{}

func (eagerRequests) HasWork(string) bool { return true }

func (eagerRequests) Work(ctx context.Context, api pve.API, node string) {
	_, _ = pve.ReadAgentState(ctx, api, pve.Guest{VMID: 100, Node: node})
}

func TestRequestsToAgentsThatHangLeaveAWorkerFree(t *testing.T) {
	for blocked, programs := range [][]string{nil, {"qemu-ga"}, {"qemu-ga", "zpool", "systemctl"}} {
		s := newSite(t, pvesim.Options{Guests: []pvesim.Guest{{VMID: 100, Node: 2}}})
		s.sim.SetConfig(100, "agent", "1")
		s.guests = eagerRequests{}
		s.restart()
		s.play(3 * time.Minute)

		s.sim.HangPrograms(2, programs...)
		for range 3 {
			s.play(10 * time.Minute)
			s.restart()
		}
		s.play(time.Minute)

		if got := s.sim.BlockedWorkers(2); got > blocked {
			t.Errorf("with %q, %d workers are blocked", programs, got)
		}
		want(t, "the source is up", s.source(nodefacts.OfGuests) == "up", programs == nil)
	}
}
