package shutdown

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestOrderOfAGuestIsReadAgain(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/*/qemu/100/config", Times: 1, Status: 500, Reason: "broken"})
	at := l.watchStops(101, 100)
	l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"})
	if at[100] <= at[101] {
		t.Errorf("vm:100 has the order 1, and must stop last: %v", at)
	}
}

func TestHAThatWasNotReadForThePlanIsReadAgain(t *testing.T) {
	testkit.Slow(t)
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V93} {
		t.Run(string(v), func(t *testing.T) {
			l := newShutdownLab(t, v)
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/ha/status/manager_status", Times: 1, Status: 500, Reason: "broken"})
			if r := l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"}); len(r.Forced)+len(r.Unstopped) > 0 {
				t.Errorf("stopped by force: %q, not stopped: %q", r.Forced, r.Unstopped)
			}
			l.awaitOff()
			if script, _, _ := l.Fake.FileOf(1, scriptFile); !strings.Contains(script, "arm-ha") {
				t.Errorf("the script would leave HA disarmed:\n%s", script)
			}
			l.boot()
			l.asBefore()
		})
	}
}

// While pmxcfs restarts, the API knows only its own node, and no guests.
func TestListWithoutTheNodesRemovesNoGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	const onlyItself = `{"data":[{"id":"node/pve1","type":"node","node":"pve1","status":"unknown"}]}`
	l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/resources", Times: 1, Status: 200, Body: onlyItself})
	l.boot()
	l.asBefore()
}

// After a shutdown without quorum, only the file of a node has its guests.
func TestStartDoesNotFinishANodeWhoseStateItCannotRead(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.addGuest(pvesim.Guest{VMID: 400, Node: 3, Name: "router"}, "order=1")
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.Fake.Advance(time.Minute)
	l.command(1, "tee "+stateFile, `{"began":"2026-01-01T00:00:40Z","nodes":["pve1","pve2","pve3"]}`)
	l.command(3, "tee "+nodeStateFile, `{"began":"2026-01-01T00:00:40Z","guests":[{"vmid":400,"kind":"qemu","node":"pve3"}]}`)
	l.Fake.Inject(pvesim.Rule{Command: "cat " + nodeStateFile, Node: 3, Times: 4, Status: 1, Reason: "Input/output error"})
	if r, err := Start(t.Context(), l.Cluster, StartOptions{}); err != nil || !l.runs(400) {
		t.Errorf("%v; vm:400 runs: %v\n%s", err, l.runs(400), r.Text())
	}
}

func TestOnlyStateThatCannotBeReadIsNotTakenForNone(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.addGuest(pvesim.Guest{VMID: 400, Node: 3, Name: "router"}, "order=1")
	l.LoseNode(1)
	l.LoseNode(2)
	l.shutDown(Shutdown{Within: 2 * time.Minute, Here: "pve3"})
	l.awaitOff()
	l.powerOn(1, 2, 3)
	l.Fake.Advance(time.Minute)
	l.Fake.Inject(pvesim.Rule{Command: "cat " + nodeStateFile, Node: 3, Times: 1, Status: 1, Reason: "Input/output error"})
	if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil || !l.runs(400) || l.runs(300) {
		t.Errorf("%v; vm:400 runs: %v, vm:300 runs: %v", err, l.runs(400), l.runs(300))
	}
}

// Some reads of a shutdown and of the start after it fail once.
func TestAnyReadCanFailOnce(t *testing.T) {
	stride := 37 / testkit.Effort()
	testkit.Slow(t)
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V93} {
		for first := 1; ; first += stride {
			reached := false
			t.Run(fmt.Sprint(v, "/", first), func(t *testing.T) {
				l := newShutdownLab(t, v)
				before := len(l.Fake.Calls())
				remove := l.Fake.Inject(pvesim.Rule{Method: "GET", Nth: first, Status: 500, Reason: "broken"})
				at := l.watchStops(101, 100)
				if r := l.shutDown(Shutdown{Within: 8 * time.Minute, Here: "pve1"}); len(r.Forced)+len(r.Unstopped) > 0 || at[100] <= at[101] {
					t.Errorf("stopped by force: %q, not stopped: %q, stopped after: %v", r.Forced, r.Unstopped, at)
				}
				l.awaitOff()
				l.boot()
				remove()
				reads := 0
				for _, c := range l.Fake.Calls()[before:] {
					if c.Method == "GET" {
						reads++
					}
				}
				reached = reads >= first
				l.asBefore()
			})
			if !reached {
				break
			}
		}
	}
}
