package shutdown

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// newBootLab has nodes that have run for an hour.
func newBootLab(t *testing.T, v pvesim.Version) *lab {
	t.Helper()
	l := newShutdownLab(t, v)
	l.Fake.Advance(time.Hour)
	return l
}

// resetNode3 lets pve3 boot again. vm:300 has "Start at boot", and does not run yet.
func (l *lab) resetNode3() {
	l.T.Helper()
	if err := l.Fake.SetNodeDown(3, true); err != nil {
		l.T.Fatal(err)
	}
	l.powerOn(3)
	l.Fake.Advance(time.Minute)
	l.Fake.KillGuest(300)
}

func TestUptimeDecidesIfANodeDoesNotSayWhetherItBoots(t *testing.T) {
	testkit.Slow(t)
	for _, boots := range []bool{true, false} {
		l := newBootLab(t, pvesim.V93)
		if boots {
			l.resetNode3()
		}
		l.Fake.Inject(pvesim.Rule{Node: 3, Command: "is-system-running", Times: 1, CloseBefore: true})
		l.switchOff()
		if r := l.boot(); l.runs(300) != boots {
			t.Errorf("pve3 was booting: %v, vm:300 runs: %v\n%s", boots, l.runs(300), r.Text())
		}
	}
}

func TestNextWorkerKnowsThatANodeWasBooting(t *testing.T) {
	testkit.Slow(t)
	l := newBootLab(t, pvesim.V93)
	l.Cluster.Nodes = bootingSet{l.Cluster.Nodes, "pve3"}
	repair := l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve3/qemu/300/config", Status: 500, Reason: "broken"})
	ctx, cancel := context.WithCancel(t.Context())
	l.OnEvent("shut down vm:101", cancel)
	if _, err := Run(ctx, l.Cluster, Shutdown{Here: "pve1"}); err == nil {
		t.Fatal("the shutdown was not interrupted")
	}
	repair()
	l.Restart()
	l.switchOff()
	if r := l.boot(); !l.runs(300) {
		t.Errorf("vm:300 does not run:\n%s", r.Text())
	}
}

func TestStartReadsTheBootGuestsThatTheShutdownCouldNotRead(t *testing.T) {
	testkit.Slow(t)
	l := newBootLab(t, pvesim.V93)
	l.Cluster.Nodes = bootingSet{l.Cluster.Nodes, "pve3"}
	repair := l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve3/qemu/300/config", Status: 500, Reason: "broken"})
	l.switchOff()
	if r := l.boot(); r.OK() || !strings.Contains(r.Text(), `the guests with "Start at boot" of pve3 cannot be read`) {
		t.Errorf("the report is\n%s", r.Text())
	}
	repair()
	if r, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil || !r.OK() || !l.runs(300) {
		t.Errorf("%v; vm:300 runs: %v\n%s", err, l.runs(300), r.Text())
	}
}

func TestBootStartsNoHAGuest(t *testing.T) {
	testkit.Slow(t)
	for name, prepare := range map[string]func(*lab){
		"state error": func(l *lab) {
			l.Fake.FailStart("vm:300", true)
			if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:300"}); err != nil {
				l.T.Fatal(err)
			}
			if _, err := l.Fake.AdvanceUntil(5*time.Minute, func() bool { s, _ := l.Fake.ServiceState("vm:300"); return s == "error" }); err != nil {
				l.T.Fatal(err)
			}
			l.Fake.FailStart("vm:300", false)
		},
		"HA cannot be read": func(l *lab) {
			if err := l.Fake.AddHAResource(pvesim.HAResource{SID: "vm:300", State: "stopped"}); err != nil {
				l.T.Fatal(err)
			}
			l.Fake.Advance(time.Minute)
			l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/cluster/ha/status/manager_status", Times: 1, Status: 500, Reason: "broken"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			prepare(l)
			node, _ := l.Fake.GuestNode(300)
			l.Cluster.Nodes = bootingSet{l.Cluster.Nodes, node}
			l.switchOff()
			if r := l.boot(); l.Reported("300") || r.Guests != 4 {
				t.Errorf("vm:300 was started:\n%s", r.Text())
			}
		})
	}
}

func TestGuestThatWasStoppedAfterItsNodeMissedTheShutdownStaysOff(t *testing.T) {
	testkit.Slow(t)
	for _, byHand := range []bool{true, false} {
		l := newBootLab(t, pvesim.V93)
		if err := l.Fake.SetNodeDown(3, true); err != nil {
			t.Fatal(err)
		}
		l.Fake.Advance(10 * time.Minute)
		l.switchOff()
		l.powerOn(1, 2, 3)
		l.Fake.Advance(5 * time.Minute)
		if byHand {
			l.Fake.AddTask(3, "qmshutdown", "300", "root@pam", "OK", time.Minute, time.Second)
		}
		l.Fake.KillGuest(300)
		if r, _ := l.timedStart(nil); l.runs(300) == byHand {
			t.Errorf("stopped by hand: %v, vm:300 runs: %v\n%s", byHand, l.runs(300), r.Text())
		}
	}
}
