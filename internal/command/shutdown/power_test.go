package shutdown

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A noSSHSet has a node of which only the API answers. It plays the call that switches this node off.
type noSSHSet struct {
	*cutSet
	powerOff func()
}

func (s noSSHSet) API(node string) pve.API { return powerAPI{s.Set.API(node), s} }

type powerAPI struct {
	pve.API
	set noSSHSet
}

func (a powerAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if method == "POST" && path == pve.NodePath(a.set.only, "status") && p["command"] == "shutdown" {
		a.set.powerOff()
		return nil
	}
	return a.API.Do(ctx, method, path, p, out)
}

func TestNodeWhoseSSHFailsDoesNotTakeThatForItsBoot(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	set := noSSHSet{&cutSet{Set: l.Cluster.Nodes, only: "pve3"}, func() { l.command(3, "systemctl poweroff", "") }}
	l.request(request{Off: true, Phase: phaseHeld})
	other := *l.Cluster
	other.Nodes = set
	l.Cluster.Nodes = set
	l.after(10*time.Second, func() {
		set.cut.Store(true)
		if _, err := Run(t.Context(), &other, Shutdown{Within: 8 * time.Minute, Here: "pve1", StayOn: true}); err != nil {
			t.Error(err)
		}
	})
	if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	if l.nodesOn() != 1 || l.runs(100) {
		t.Errorf("%v are off; vm:100 runs: %v", l.Fake.DownNodes(), l.runs(100))
	}
}

// A noDialSet does not connect to nodes that are off. The client would keep the failure for some seconds of the real time.
type noDialSet struct {
	nodes.Set
	fake *pvesim.Cluster
}

func (s noDialSet) Shell(node string) nodes.Shell {
	cut := &cutSet{Set: s.Set}
	cut.cut.Store(slices.Contains(s.fake.DownNodes(), node))
	return cut.Shell(node)
}

// The battery is low again when the node of the UPS has booted.
func TestShutdownWaitsForNodesThatBoot(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.powerOn(1)
	l.Cluster.Nodes = noDialSet{l.Cluster.Nodes, l.Fake}
	l.after(20*time.Second, func() {
		for _, node := range []int{2, 3} {
			if err := l.Fake.SetNodeDown(node, false); err != nil {
				t.Error(err)
			}
		}
	})
	if r := l.shutDown(Shutdown{Within: 2 * time.Minute, Here: "pve1"}); len(r.Nodes) != 3 {
		t.Fatalf("only %v go off", r.Nodes)
	}
	l.awaitOff()
	l.boot()
	l.asBefore()
}

func TestNodeThatBootsJustBeforeTheUPSCutsThePowerStartsNoGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.shutDown(Shutdown{Here: "pve1", StayOn: true})
	l.powerOn(2, 3)
	l.after(20*time.Second, func() { l.command(1, "systemctl poweroff", "") })
	var waits bool
	l.after(90*time.Second, func() { waits = l.Reported("the UPS to cut the power") && !l.Reported("to start") })
	if _, err := Resume(t.Context(), l.Cluster, "pve2"); err != nil || !waits || !l.runs(200) {
		t.Errorf("%v; has waited: %v; vm:200 runs: %v", err, waits, l.runs(200))
	}
}
