package shutdown

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A countingSet counts the requests for one path.
type countingSet struct {
	nodes.Set
	path  string
	calls *atomic.Int32
}

func (s countingSet) API(node string) pve.API { return countingAPI{s, s.Set.API(node)} }

type countingAPI struct {
	set countingSet
	api pve.API
}

func (a countingAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if path == a.set.path {
		a.set.calls.Add(1)
	}
	return a.api.Do(ctx, method, path, p, out)
}

// Each of these reads can hang, and use up the time of the guests.
func TestShutdownDoesNotRepeatAFailedReadForABootingNode(t *testing.T) {
	for _, path := range []string{"/cluster/ha/status/manager_status", "/nodes/pve3/qemu/300/config"} {
		l := newBootLab(t, pvesim.V93)
		var calls atomic.Int32
		l.Cluster.Nodes = countingSet{bootingSet{l.Cluster.Nodes, "pve3"}, path, &calls}
		l.Fake.Inject(pvesim.Rule{Method: "GET", Path: path, Status: 500, Reason: "broken"})
		s := newSession(l.Cluster, "shutdown", "pve1")
		s.exchangeWithAll(t.Context())
		v := s.newShutdownRun(request{})
		s.findSourceNode(t.Context())
		if err := v.plan(t.Context(), request{}); err != nil {
			t.Fatal(err)
		}
		before := calls.Load()
		if err := v.refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		if now := calls.Load(); before == 0 || now != before || v.state.Boots["pve3"] != bootInterrupted {
			t.Errorf("%s was read %d times, and %d times after a refresh; boots: %v", path, before, now, v.state.Boots)
		}
		s.close()
	}
}

func TestUptimeAtTheStartStartsNoGuest(t *testing.T) {
	testkit.Slow(t)
	for _, listed := range []bool{true, false} { // the list of the cluster has the uptime
		l := newBootLab(t, pvesim.V93)
		l.Fake.Inject(pvesim.Rule{Node: 3, Command: "is-system-running", Times: 1, CloseBefore: true})
		repair := l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve3/status", Status: 500, Reason: "broken"})
		if !listed {
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/resources", Times: 1, Status: 500, Reason: "broken"})
		}
		l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})
		l.awaitOff()
		repair()
		if r := l.boot(); r.OK() != listed || strings.Contains(r.Text(), "pve3 may have been booting") == listed {
			t.Errorf("listed %v: the report is\n%s", listed, r.Text())
		}
		l.asBefore()
	}
}

// startWithoutSSH leaves a cluster that has started while the SSH of pve2 was down. A person has then stopped vm:200.
func (l *lab) startWithoutSSH() {
	l.T.Helper()
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.Cluster.Nodes = withoutSSH{l.Cluster.Nodes, "pve2"}
	r, err := Start(l.T.Context(), l.Cluster, StartOptions{})
	if err != nil || !l.runs(200) {
		l.T.Fatalf("%v; vm:200 runs: %v", err, l.runs(200))
	}
	if r.OK() || !strings.Contains(r.Text(), "pve2 does not answer over SSH") {
		l.T.Errorf("pve2 keeps its drop-in, and the report is\n%s", r.Text())
	}
	l.Fake.KillGuest(200)
}

func TestRepairOfSSHIsNoReboot(t *testing.T) {
	testkit.Slow(t)
	l := newBootLab(t, pvesim.V93)
	l.startWithoutSSH()
	for _, repaired := range []bool{false, true} {
		if repaired {
			l.Cluster.Nodes = l.Cluster.Nodes.(withoutSSH).Set
		}
		r, err := Start(t.Context(), l.Cluster, StartOptions{})
		if err != nil || l.runs(200) || !strings.Contains(r.Text(), "vm:200 (build) does not run on pve2") {
			t.Errorf("repaired %v: %v; vm:200 runs: %v\n%s", repaired, err, l.runs(200), r.Text())
		}
	}
	if _, _, there := l.Fake.FileOf(2, startDropIn); there {
		t.Error("pve2 still has its drop-in")
	}
}

func TestNextShutdownDoesNotKeepAGuestThatHasRunWithoutSSH(t *testing.T) {
	testkit.Slow(t)
	l := newBootLab(t, pvesim.V93)
	l.startWithoutSSH()
	l.Cluster.Nodes = l.Cluster.Nodes.(withoutSSH).Set
	r := l.switchOff()
	if l.boot(); l.runs(200) || !strings.Contains(r.Text(), "vm:200 (build) stays off") {
		t.Errorf("vm:200 runs: %v\n%s", l.runs(200), r.Text())
	}
}
