package shutdown

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// HA is never disarmed. vm:200 has no HA, and is in the first group together with ct:110.
func TestGuestWithoutHADoesNotWaitForTheDisarm(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/cluster/ha/status/disarm-ha", Status: 200, Body: `{"data":null}`})
	at := l.watchStops(200, 110)

	l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})

	if at[200] == 0 || at[200] > 30*time.Second || at[110] < haTimeout {
		t.Errorf("the guests stopped after %v", at)
	}
}

// The HA master has crashed, and no other node becomes the master in time.
func TestHAGuestsShutDownWithoutAnHAMaster(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	master := slices.Index(l.Cluster.Names, l.State().HA.Master)
	here := l.Cluster.Names[(master+1)%3]
	if err := l.Fake.SetNodeDown(master+1, true); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(10 * time.Second)

	r := l.shutDown(Shutdown{Within: 2 * time.Minute, Here: here})

	if len(r.Guests) == 0 || len(r.Forced) > 0 || len(r.Unstopped) > 0 {
		t.Errorf("of %v, %q were stopped by force, and %q not at all", r.Guests, r.Forced, r.Unstopped)
	}
}

// fakeProcesses has one process that has ended.
type fakeProcesses struct{ ended int }

func (fakeProcesses) Own() int { return 1 }

func (p fakeProcesses) HasEnded(pid int) bool { return pid == p.ended }

func TestWorkerWhoseProcessHasEndedIsReplacedAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		worker worker
		works  bool
	}{
		"it has ended":             {worker{Node: "pve1", PID: 7}, false},
		"it runs":                  {worker{Node: "pve1", PID: 8}, true},
		"it runs on another node":  {worker{Node: "pve2", PID: 7}, true},
		"it is an earlier release": {worker{Node: "pve1"}, true},
		"it runs on a workstation": {worker{PID: 7}, true},
	} {
		l := newShutdownLab(t, pvesim.V93)
		l.Cluster.Processes = fakeProcesses{ended: 7}
		c.worker.ID, c.worker.Since, c.worker.Alive = "other", l.Fake.Now(), l.Fake.Now()
		text, err := json.Marshal(nodeCopy{Worker: c.worker})
		if err != nil {
			t.Fatal(err)
		}
		if err := l.Cluster.Run(t.Context(), "pve1", nodes.WriteFile(workerFile, "0600", text)); err != nil {
			t.Fatal(err)
		}

		s := newSession(l.Cluster, "shutdown", "pve1")
		if err := s.publishRequest(t.Context(), request{At: l.Fake.Now(), Off: true}); err != nil {
			t.Fatal(err)
		}

		if _, works := s.otherWorker(); works != c.works {
			t.Errorf("%s: it works: %t", name, works)
		}
	}
}

func TestWorkerWhoseNodeHasCrashedIsReplacedAfterOneHeartbeat(t *testing.T) {
	for _, crashes := range []bool{true, false} {
		l := newShutdownLab(t, pvesim.V93)
		if err := l.Fake.SetNodeDown(2, crashes); err != nil {
			t.Fatal(err)
		}
		s := newSession(l.Cluster, "shutdown", "pve1")
		s.exchangeWithAll(t.Context())
		s.known = nodeCopy{
			Request: request{Off: true, End: l.Fake.Now().Add(2 * time.Minute), Within: 2 * time.Minute},
			Worker:  worker{ID: "other", Node: "pve2", Off: true},
		}
		s.workerSeen = l.Fake.Now()

		for range 6 {
			if err := s.followWorker(t.Context()); err != nil {
				t.Fatal(err)
			}
		}

		if _, works := s.otherWorker(); works == crashes {
			t.Errorf("its node has crashed: %t; it works: %t", crashes, works)
		}
	}
}

// A slowSet has an API on pve2 that needs some time for each answer. It fails a call with less time at once, and notes that time.
type slowSet struct {
	nodes.Set
	needs  time.Duration
	waited *time.Duration
}

func (s slowSet) API(node string) pve.API {
	if node != "pve2" {
		return s.Set.API(node)
	}
	return s
}

func (s slowSet) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	if end, _ := ctx.Deadline(); time.Until(end) < s.needs {
		*s.waited += time.Until(end)
		return &pve.Error{Kind: pve.Timeout, Method: method, Path: path}
	}
	return s.Set.API("pve2").Do(ctx, method, path, p, out)
}

func TestShutdownWithATimeLimitWaitsForASlowAPIOnlyIfThereIsNoOtherWay(t *testing.T) {
	for name, c := range map[string]struct {
		needs  time.Duration
		sshCut bool
		tries  time.Duration // short ones that fail
	}{
		"the API hangs":                      {needs: time.Hour, tries: 2},
		"the API is slow, and SSH is broken": {needs: 10 * time.Second, sshCut: true, tries: 4},
	} {
		l := newShutdownLab(t, pvesim.V93)
		var waited time.Duration
		cut := &cutSet{Set: l.Cluster.Nodes}
		cut.cut.Store(c.sshCut)
		l.Cluster.Nodes = withShells{slowSet{l.Cluster.Nodes, c.needs, &waited}, cut}
		s := newSession(l.Cluster, "shutdown", "pve2")
		s.known.Request = request{Off: true, End: l.Fake.Now().Add(2 * time.Minute), Within: 2 * time.Minute}
		s.exchangeWithAll(t.Context())

		s.findSourceNode(t.Context())
		n := s.readNode(t.Context(), "pve2")

		if !s.quorate() || n.err != nil || len(n.guests) != 2 || waited > c.tries*urgentTimeout {
			t.Errorf("%s: quorum %t, %d guests, error %v, %s lost", name, s.quorate(), len(n.guests), n.err, waited)
		}
	}
}

// withShells has the API of one Set, and the shells of another one.
type withShells struct {
	nodes.Set
	shells nodes.Set
}

func (s withShells) Shell(node string) nodes.Shell { return s.shells.Shell(node) }

// The shutdown still has pve2 as a member, and then finds that its SSH does not answer.
func TestShutdownWithATimeLimitDoesNotWaitForANodeThatHasCrashed(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	var waited time.Duration
	l.Cluster.Nodes = slowSet{l.Cluster.Nodes, time.Hour, &waited}
	s := newSession(l.Cluster, "shutdown", "pve1")
	s.known.Request = request{Off: true, End: l.Fake.Now().Add(2 * time.Minute), Within: 2 * time.Minute}
	s.findSourceNode(t.Context())
	if err := l.Fake.SetNodeDown(2, true); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(10 * time.Second)
	s.exchangeWithAll(t.Context())

	if n := s.readNode(t.Context(), "pve2"); n.err == nil || waited > 0 {
		t.Errorf("error %v, %s lost", n.err, waited)
	}
}

// The backup does not end when it is cancelled.
func TestGuestsDoNotWaitForACancelledBackupWithATimeLimit(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.AddTask(1, "vzdump", "100", "root@pam", "", time.Minute, 0)
	l.Fake.Inject(pvesim.Rule{Method: "DELETE", Path: "/nodes/pve1/tasks/*", Status: 200, Body: `{"data":null}`})
	at := l.watchStops(200)

	r := l.shutDown(Shutdown{Within: 3 * time.Minute, Here: "pve1"})

	if len(r.Cancelled) != 1 || at[200] == 0 || at[200] >= forceStopTime {
		t.Errorf("cancelled %q; vm:200 stopped after %s", r.Cancelled, at[200])
	}
}
