package shutdown

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// watchStops returns when each guest has stopped, in the time from now.
func (l *lab) watchStops(vmids ...int) map[int]time.Duration {
	began := l.Fake.Now()
	stopped := map[int]time.Duration{}
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		for _, vmid := range vmids {
			if _, known := stopped[vmid]; !known && !l.runs(vmid) {
				stopped[vmid] = l.Fake.Now().Sub(began)
			}
		}
	}}
	return stopped
}

func (l *lab) shutDown(d Shutdown) *ShutdownReport {
	l.T.Helper()
	r, err := Run(l.T.Context(), l.Cluster, d)
	if err != nil {
		l.T.Fatal(err)
	}
	return r
}

// The timeouts add up to far more than the limit, but the guests need less.
func TestGuestsKeepTheirOrderWhileTimeIsLeft(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	for vmid, startup := range map[int]string{100: "order=1,down=600", 101: "order=2,down=600", 110: "order=3,down=600"} {
		l.Fake.SetConfig(vmid, "startup", startup)
	}
	l.Fake.ShutDownAfter(101, 100*time.Second)
	at := l.watchStops(200, 110, 101, 100)
	r := l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})
	if !(at[200] < at[110] && at[110] < at[101] && at[101] < at[100]) || len(r.Forced) > 0 {
		t.Errorf("the guests stopped after %v; by force: %q", at, r.Forced)
	}
}

func TestNewerTimeLimitEndsTheOrder(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.SetConfig(200, "startup", "down=600")
	l.Fake.IgnoreShutdown(200)
	var end time.Time
	l.OnEvent("shut down vm:200", func() { // the battery is low
		end = l.Fake.Now().Add(2 * time.Minute)
		l.request(request{Off: true, End: end, Within: 2 * time.Minute, Stay: []string{"pve3"}})
	})
	r := l.shutDown(Shutdown{Here: "pve1"})
	l.Fake.Advance(6 * time.Second)
	if !slices.Equal(r.Forced, []string{"vm:200 (build)"}) || len(r.Unstopped) > 0 || l.Fake.Now().After(end) {
		t.Errorf("%s before the limit: %+v", end.Sub(l.Fake.Now()), r)
	}
	if off := l.Fake.DownNodes(); !slices.Equal(off, []string{"pve1", "pve2"}) {
		t.Errorf("%v are off, but the newer request leaves pve3 on", off)
	}
}

func TestNodeWhoseAPIDoesNotAnswerIsNotEmpty(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	repair := l.Fake.Inject(pvesim.Rule{Path: "/nodes/pve2/*", Status: 595, Reason: "Connection refused"})
	at := l.watchStops(200, 101, 100)
	r := l.shutDown(Shutdown{Here: "pve1"})
	if len(r.Guests) != 4 || !(0 < at[200] && at[200] < at[101] && at[101] < at[100]) {
		t.Errorf("the guests stopped after %v: %+v", at, r)
	}
	l.awaitOff()
	repair()
	l.boot()
	l.asBefore()
}

func TestNodeThatDoesNotAnswerAtAllIsNamed(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Path: "/nodes/pve2/*", Status: 595, Reason: "Connection refused"})
	l.Cluster.Nodes = &cutSet{Set: l.Cluster.Nodes, only: "pve2"}
	l.Cluster.Nodes.(*cutSet).cut.Store(true)
	if _, err := Run(t.Context(), l.Cluster, Shutdown{Here: "pve1"}); err == nil || !strings.Contains(err.Error(), "pve2 is on, but") || !l.runs(110) {
		t.Fatalf("without a time limit: %v", err)
	}
	r := l.shutDown(Shutdown{Within: 2 * time.Minute, Here: "pve1"})
	if text := r.Text(); !strings.Contains(text, "not all guests are stopped") || !strings.Contains(text, "the guests of pve2") || len(r.Guests) != 4 {
		t.Errorf("%d guests in\n%s", len(r.Guests), text)
	}
}

// A cutSet loses its connections, to one node or to all.
type cutSet struct {
	nodes.Set
	only string
	cut  atomic.Bool
}

func (s *cutSet) lost(node string) error {
	if s.cut.Load() && (s.only == "" || s.only == node) {
		return &nodes.LostError{Node: node, What: "connect", Err: errors.New("no route to host")}
	}
	return nil
}

func (s *cutSet) Shell(node string) nodes.Shell {
	return shellFunc(func(ctx context.Context, c nodes.Command) (nodes.Output, error) {
		if err := s.lost(node); err != nil {
			return nodes.Output{}, err
		}
		return s.Set.Shell(node).Run(ctx, c)
	})
}

func (s *cutSet) API(node string) pve.API { return cutAPI{s, node} }

type cutAPI struct {
	*cutSet
	node string
}

func (a cutAPI) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if err := a.lost(a.node); err != nil {
		return err
	}
	return a.Set.API(a.node).Do(ctx, method, path, p, out)
}

// The command runs on a workstation, whose way to the nodes leads through a guest.
func TestNodeContinuesAShutdownThatHasLostItsCommand(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	set := &cutSet{Set: l.Cluster.Nodes}
	l.Cluster.Nodes = set
	l.OnEvent("shut down vm:101", func() { set.cut.Store(true) })
	if _, err := Run(t.Context(), l.Cluster, Shutdown{}); err == nil || !strings.Contains(err.Error(), "the nodes continue the shutdown") {
		t.Fatal(err)
	}
	l.Restart()
	if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil || l.runs(100) {
		t.Fatalf("%v; vm:100 runs: %v", err, l.runs(100))
	}
	l.awaitOff()
	l.boot()
	l.asBefore()
}

func TestNodesDoNotContinueAfterCtrlC(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	ctx, cancel := context.WithCancel(t.Context())
	l.OnEvent("shut down vm:101", cancel)
	if _, err := Run(ctx, l.Cluster, Shutdown{Here: "pve1"}); err == nil || !strings.Contains(err.Error(), "run this command again") {
		t.Fatal(err)
	}
	l.Restart()
	l.resumeFor("pve3", time.Minute)
	if !l.runs(100) || l.runs(200) || l.nodesOn() != 3 {
		t.Errorf("vm:100 runs: %v, vm:200 runs: %v, %d nodes are on", l.runs(100), l.runs(200), l.nodesOn())
	}
}

// resumeFor runs the unit of a node for a time in which it must not end.
func (l *lab) resumeFor(node string, d time.Duration) {
	l.T.Helper()
	ctx, cancel := context.WithCancel(l.T.Context())
	defer cancel()
	c := *l.Cluster
	end := l.Fake.Now().Add(d)
	c.Clock = steppingClock{c.Clock, func() {
		if l.Fake.Now().After(end) {
			cancel()
		}
	}}
	if _, err := Resume(ctx, &c, node); !errors.Is(err, context.Canceled) {
		l.T.Errorf("the unit of %s has ended: %v", node, err)
	}
}

// The power fails again while the guests start. The unit that starts them switches the cluster off, and forgets no guest.
func TestSecondShutdownDuringTheStart(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.OnEvent("start vm:100", func() { l.request(request{Off: true, End: l.Fake.Now().Add(8 * time.Minute), Within: 8 * time.Minute}) })
	if _, err := Resume(t.Context(), l.Cluster, "pve2"); err != nil || l.Reported("start vm:101") {
		t.Fatalf("%v; vm:101 was started: %v", err, l.Reported("start vm:101"))
	}
	l.awaitOff()
	l.boot()
	l.asBefore()
}

func TestShutdownWithoutQuorum(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.addGuest(pvesim.Guest{VMID: 400, Node: 3, Name: "router"}, "order=1")
	l.LoseNode(1)
	l.LoseNode(2)
	r := l.shutDown(Shutdown{Within: 2 * time.Minute, Here: "pve3"})
	if l.runs(400) || len(r.Forced) > 0 || !strings.Contains(r.Text(), "without quorum") {
		t.Errorf("vm:400 runs: %v\n%s", l.runs(400), r.Text())
	}
	l.awaitOff()
	l.powerOn(1, 2, 3)
	if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil || !l.runs(400) || l.runs(300) {
		t.Errorf("%v; vm:400 runs: %v, vm:300 runs: %v", err, l.runs(400), l.runs(300))
	}
}

func TestShutdownThatCannotReadTheStateForgetsNoGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	ctx, cancel := context.WithCancel(t.Context())
	l.OnEvent("shut down vm:101", cancel)
	if _, err := Run(ctx, l.Cluster, Shutdown{Here: "pve1"}); err == nil {
		t.Fatal("the shutdown was not interrupted")
	}
	repair := l.Fake.Inject(pvesim.Rule{Command: "cat " + stateFile, Status: 1, Reason: "Transport endpoint is not connected"})
	l.shutDown(Shutdown{Within: 2 * time.Minute, Here: "pve2"})
	l.awaitOff()
	repair()
	l.boot()
	l.asBefore()
}

func TestGuestsThatAreLockedOrStillBoot(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V84)
	l.addGuest(pvesim.Guest{VMID: 400, Node: 3, Name: "broken"}, "")
	l.Fake.FailStart("vm:400", true)
	l.Fake.KillGuest(400)
	if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:400"}); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Fake.AdvanceUntil(5*time.Minute, func() bool { s, _ := l.Fake.ServiceState("vm:400"); return s == "error" }); err != nil {
		t.Fatal(err)
	}
	l.Fake.SetLock(200, "backup")
	l.Fake.SetLock(110, "backup")
	l.Fake.StartForBackup(300)
	l.Fake.IgnoreShutdown(101)
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if l.Reported("shut down vm:101") {
			l.Fake.HeedShutdown(101)
		}
	}}
	if r := l.switchOff(); len(r.Forced) > 0 || len(r.Guests) != 4 {
		t.Errorf("%+v", r)
	}
	if r := l.boot(); !r.OK() || r.Guests != 4 || l.runs(300) {
		t.Errorf("%+v; vm:300 runs: %v", r, l.runs(300))
	}
}

func TestNodeWakesTheOthers(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.WakeOnLAN(2)
	l.Fake.WakeOnLAN(3)
	l.switchOff()
	l.powerOn(1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	end := l.Fake.Now().Add(10 * time.Minute)
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if l.Fake.Now().After(end) {
			cancel()
		}
	}}
	if _, err := Resume(ctx, l.Cluster, "pve1"); err != nil {
		t.Fatal(err)
	}
	l.asBefore()
}

func TestStartEndsAlthoughAServiceIsMasked(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.Fake.Inject(pvesim.Rule{Command: "pvestatd pvescheduler", Status: 1, Reason: "Unit pvescheduler.service is masked."})
	l.powerOn(1, 2, 3)
	l.timedStart(nil)
	l.asBefore()
}

func TestHAKeepsRunningIfItStillManagesGuests(t *testing.T) {
	l := newShutdownLab(t, pvesim.V84)
	l.Fake.Inject(pvesim.Rule{Method: "PUT", Path: "/cluster/ha/resources/*", Status: 500, Reason: "update resource failed"})
	if r := l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"}); len(r.Forced) > 0 || len(r.Warnings) == 0 {
		t.Errorf("%+v", r)
	}
}

// A node ends its SSH sessions as soon as it begins to shut down. The UPS must not cut the power yet.
func TestNodeThatLosesOneSessionIsNotOff(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Node: 2, Command: "systemctl poweroff", CloseBefore: true})
	var slowUntil time.Time
	l.OnEvent("power off", func() { slowUntil = l.Fake.Now().Add(30 * time.Second) })
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		switch left := slowUntil.Sub(l.Fake.Now()); {
		case slowUntil.IsZero():
		case left == 28*time.Second:
			l.Fake.Inject(pvesim.Rule{Node: 2, Command: requestFile, Times: 1, CloseBefore: true})
		case left <= 0:
			if err := l.Fake.SetNodeDown(2, true); err != nil {
				t.Error(err)
			}
		}
	}}
	l.shutDown(Shutdown{Here: "pve1", StayOn: true})
	if off := l.Fake.DownNodes(); !slices.Equal(off, []string{"pve2", "pve3"}) {
		t.Errorf("the command has ended while only %v are off", off)
	}
}

func TestUnitOfTheLastShutdownIsReloaded(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Node: 2, Command: "--no-block " + unitName, Times: 1, Status: 1, Reason: "Device or resource busy"})
	if r := l.switchOff(); len(r.Warnings) > 0 {
		t.Errorf("%q", r.Warnings)
	}
}
