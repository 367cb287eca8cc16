package nodefacts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestProxmoxVE93GivesATokenItsUpdatesAndItsNotifyWorker(t *testing.T) {
	s := newSite(t, pvesim.Options{Version: pvesim.V93})
	s.sim.SetUpdates(2, pvesim.Update{Package: "pve-manager", To: "9.3.2"}, pvesim.Update{Package: "qemu-server", To: "9.3.1"})
	s.sim.FailService(2, pve.UnitNotifications)
	s.play(3 * time.Minute)
	want(t, "updates", fmt.Sprint(s.Updates.Recent()), "map[pve2:2]")
	want(t, "the source", s.source(nodefacts.OfSystemd), "up")

	s.restart()
	s.Observe([]nodefacts.Node{s.node})
	want(t, "the service after a restart", s.Services.Recent()[pve.UnitNotifications]["pve2"], pve.ServiceFailed)

	s.sim.SetUpdates(2)
	s.play(31 * time.Minute)
	want(t, "updates after their installation", fmt.Sprint(s.Updates.Recent()), "map[pve2:0]")
}

func TestAnOlderNodeThatRefusesToForwardTheListOfUpdatesIsNoFailure(t *testing.T) {
	s := newSite(t, pvesim.Options{Version: pvesim.V93})
	upgrade := s.sim.Inject(pvesim.Rule{
		Node: 1, Path: "/nodes/*/apt/update", Status: 403, Reason: "Permission check failed (/nodes/pve2, Sys.Modify)",
	})
	s.play(10 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfSystemd), "up")
	want(t, "requests", s.requests("apt/update"), 1)
	want(t, "nodes with updates", len(s.Updates.Recent()), 0)

	upgrade()
	s.play(30 * time.Minute)
	want(t, "nodes with updates after the upgrade", len(s.Updates.Recent()), 1)
}
