package shutdown

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
)

// releasedState is the state file of the release that set six OSD flags.
const releasedState = `{"began":"2026-01-01T00:00:40Z","nodes":["pve1","pve2","pve3"],"guests":[` +
	`{"vmid":200,"kind":"qemu","name":"build","node":"pve2","order":2147483647,"downSeconds":180},` +
	`{"vmid":110,"kind":"lxc","name":"mail","node":"pve1","order":2147483647,"downSeconds":180},` +
	`{"vmid":101,"kind":"qemu","name":"web","node":"pve2","order":2,"downSeconds":60},` +
	`{"vmid":100,"kind":"qemu","name":"dns","node":"pve1","order":1,"downSeconds":60}],` +
	`"ha":{"ct:110":"started","vm:100":"started","vm:101":"started"},` +
	`"flags":["noout","norebalance","norecover","nobackfill","nodown","pause"]}`

var releasedFlags = []string{"noout", "norebalance", "norecover", "nobackfill", "nodown", "pause"}

func (l *lab) command(node int, line, stdin string) {
	l.T.Helper()
	if exit, _, stderr := l.Fake.RunCommand(node, line, stdin); exit != 0 {
		l.T.Fatalf("%s: %s", line, stderr)
	}
}

// switchOff runs a shutdown, and waits until all nodes are off.
func (l *lab) switchOff() *ShutdownReport {
	l.T.Helper()
	r, err := Run(l.T.Context(), l.Cluster, Shutdown{Here: "pve1"})
	if err != nil {
		l.T.Fatal(err)
	}
	l.awaitOff()
	return r
}

// switchOffAsReleased leaves the cluster as the release that set six OSD flags did.
func (l *lab) switchOffAsReleased(state string) {
	l.T.Helper()
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.Fake.Advance(2 * time.Minute)
	l.command(1, "tee "+stateFile, state)
	l.SetOSDFlags(releasedFlags...)
	for node := 3; node >= 1; node-- {
		if err := l.Fake.SetNodeDown(node, true); err != nil {
			l.T.Fatal(err)
		}
	}
	l.Fake.Advance(time.Minute)
}

func (l *lab) powerOn(nodes ...int) {
	l.T.Helper()
	for _, node := range nodes {
		if err := l.Fake.SetNodeDown(node, false); err != nil {
			l.T.Fatal(err)
		}
	}
	l.Restart()
}

// A steppingClock calls step after each pause.
type steppingClock struct {
	wait.Clock
	step func()
}

func (c steppingClock) Sleep(ctx context.Context, d time.Duration) error {
	defer c.step()
	return c.Clock.Sleep(ctx, d)
}

// timedStart runs the start, and returns after which time it started the first guest. each gets the time after each pause.
func (l *lab) timedStart(each func(time.Duration)) (*StartReport, time.Duration) {
	l.T.Helper()
	began := l.Fake.Now()
	var waited time.Duration
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if !l.Reported("start vm:100") {
			waited = l.Fake.Now().Sub(began)
		}
		if each != nil {
			each(l.Fake.Now().Sub(began))
		}
	}}
	r, err := Start(l.T.Context(), l.Cluster, StartOptions{})
	if err != nil {
		l.T.Fatal(err)
	}
	return r, waited
}

func TestShutdownSetsOnlyNoout(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	r := l.switchOff()
	want := []string{"noout"}
	if got := l.Fake.CephFlags(); !slices.Equal(got, want) || !slices.Equal(r.Flags, want) {
		t.Errorf("the flags are %v, and the report has %v; want %v", got, r.Flags, want)
	}
}

func TestStartRemovesTheFlagsOfTheEarlierRelease(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOffAsReleased(releasedState)
	if r := l.boot(); !r.OK() || r.Guests != 4 {
		t.Errorf("%+v", r)
	}
	l.asBefore()
}

func TestShutdownContinuesOneOfTheEarlierRelease(t *testing.T) {
	testkit.Slow(t)
	for name, set := range map[string][]string{"killed before the flags": nil, "killed between the flags": {"noout", "norebalance", "norecover"}} {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			l.command(1, "tee "+stateFile, releasedState)
			l.SetOSDFlags(set...)
			r := l.switchOff()
			for _, f := range l.Fake.CephFlags() {
				if f != "noout" && !slices.Contains(set, f) {
					t.Errorf("the shutdown has set %s", f)
				}
			}
			if !slices.Contains(l.Fake.CephFlags(), "noout") || !slices.Equal(r.Flags, []string{"noout"}) {
				t.Errorf("the flags are %v, and the report has %v", l.Fake.CephFlags(), r.Flags)
			}
			l.boot()
			l.asBefore()
		})
	}
}

func TestStartKeepsTheFlagsOfTheAdministrator(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name      string
		switchOff func(*lab)
		want      []string
	}{
		{"this release", func(l *lab) {
			l.SetOSDFlags("noout", "noscrub")
			l.switchOff()
		}, []string{"noout", "noscrub"}},
		{"the earlier release", func(l *lab) {
			l.switchOffAsReleased(strings.NewReplacer(`"nodown",`, "", `"norebalance",`, "").Replace(releasedState))
		}, []string{"nodown", "norebalance"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			tt.switchOff(l)
			r := l.boot()
			if got := l.Fake.CephFlags(); !slices.Equal(got, tt.want) || !r.OK() || r.Guests != 4 {
				t.Errorf("the flags are %v, want %v; %+v", got, tt.want, r)
			}
		})
	}
}

// switchOffs are the two ways in which a start can find the cluster.
var switchOffs = map[string]func(*lab){
	"this release":        func(l *lab) { l.switchOff() },
	"the earlier release": func(l *lab) { l.switchOffAsReleased(releasedState) },
}

func TestStartDoesNotWaitForTheOSDsOfANodeThatIsOff(t *testing.T) {
	testkit.Slow(t)
	for name, switchOff := range switchOffs {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			switchOff(l)
			l.powerOn(1, 2)
			r, waited := l.timedStart(nil)
			if waited > 90*time.Second || r.Guests != 4 || len(l.Fake.CephFlags()) > 0 {
				t.Errorf("%d guests started after %s, with the flags %v", r.Guests, waited, l.Fake.CephFlags())
			}
			if name == "the earlier release" && !l.Reported("mark osd.4, osd.5 as down") {
				t.Error("the OSDs of pve3 were left up")
			}
			want := []string{"pve3 is off", "Ceph: osd.4 on pve3 is down, osd.5 on pve3 is down"}
			if !slices.Equal(r.Missing, want) {
				t.Errorf("missing: %q, want %q", r.Missing, want)
			}
		})
	}
}

func TestStartDoesNotTrustTheReportFromBeforeTheShutdown(t *testing.T) {
	testkit.Slow(t)
	for name, switchOff := range switchOffs {
		t.Run(name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			switchOff(l)
			l.powerOn(1, 2, 3)
			allOSDs := func(verb string) {
				for id := range 6 {
					l.command(id/2+1, fmt.Sprintf("systemctl %s ceph-osd@%d", verb, id), "")
				}
			}
			allOSDs("stop")
			started := false
			r, waited := l.timedStart(func(after time.Duration) {
				if after >= 3*time.Minute && !started {
					started = true
					allOSDs("start")
				}
			})
			if waited < 3*time.Minute || waited > 3*time.Minute+30*time.Second || !r.OK() {
				t.Errorf("the OSDs started after 3m, and the guests after %s; missing: %q", waited, r.Missing)
			}
		})
	}
}

func TestOSDThatDoesNotStartDoesNotHoldTheGuests(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name   string
		starts time.Duration
		want   []string
	}{
		{"dead", time.Hour, []string{"Ceph: osd.2 on pve2 is down"}},
		{"slow", 2 * time.Minute, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newShutdownLab(t, pvesim.V93)
			l.switchOff()
			l.powerOn(1, 2, 3)
			l.command(2, "systemctl stop ceph-osd@2", "")
			started := false
			r, waited := l.timedStart(func(after time.Duration) {
				if after >= tt.starts && !started {
					started = true
					l.command(2, "systemctl start ceph-osd@2", "")
				}
			})
			if waited > 90*time.Second || r.Guests != 4 || !slices.Equal(r.Missing, tt.want) || len(l.Fake.CephFlags()) > 0 {
				t.Errorf("%d guests started after %s, flags %v; missing: %q, want %q", r.Guests, waited, l.Fake.CephFlags(), r.Missing, tt.want)
			}
		})
	}
}

func TestStartWithoutAManagerOfCeph(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/mgr", Status: 200, Body: `{"data":[]}`})
	l.powerOn(1, 2, 3)
	r, waited := l.timedStart(nil)
	if waited > 90*time.Second || r.Guests != 4 || len(r.Missing) != 1 || !strings.Contains(r.Missing[0], "no manager is active") {
		t.Errorf("%d guests started after %s; missing: %q", r.Guests, waited, r.Missing)
	}
}

func TestGuestsStartAlthoughTheMonitorsDoNotAnswer(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.addGuest(pvesim.Guest{VMID: 990, Node: 3, Name: "router", DiskBytes: 1 << 30}, "order=5")
	l.switchOff()
	repair := l.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 500, Reason: "got timeout"})
	l.powerOn(1, 2, 3)
	began := l.Fake.Now()
	var routerAfter time.Duration
	l.OnEvent("start vm:990", func() { routerAfter = l.Fake.Now().Sub(began) })
	_, err := Start(t.Context(), l.Cluster, StartOptions{})
	if err == nil || !strings.Contains(err.Error(), "HA stays disarmed until Ceph works") || l.Reported("start vm:100") || l.Reported("remove the OSD") {
		t.Fatalf("%v; guests in Ceph were started: %v", err, l.Reported("start vm:100"))
	}
	if !l.runs(990) || routerAfter > 30*time.Second {
		t.Errorf("the router on a local disk runs: %v, after %s", l.runs(990), routerAfter)
	}
	if metric, _, _ := l.Fake.FileOf(2, MetricsFile); !strings.Contains(metric, `missing="vm:100 (dns) does not run on pve1; `) {
		t.Errorf("no message names the guests: %s", metric)
	}
	l.Fake.KillGuest(990) // a person stops it
	repair()
	if r, _ := l.timedStart(nil); !r.OK() || l.runs(990) {
		t.Errorf("the next start: %+v; it has started a guest that was stopped since: %v", r, l.runs(990))
	}
	l.asBefore()
}

func (l *lab) addGuest(g pvesim.Guest, startup string) {
	l.T.Helper()
	if err := l.Fake.AddVM(g); err != nil {
		l.T.Fatal(err)
	}
	l.Fake.SetConfig(g.VMID, "startup", startup)
}

func (l *lab) runs(vmid int) bool {
	_, running := l.Fake.GuestNode(vmid)
	return running
}

func TestUndoKeepsANooutThatWasSetDuringAnInterrupt(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "disarm HA", cancel)
	if _, err := Run(ctx, l.Cluster, Shutdown{}); err == nil {
		t.Fatal("the shutdown was not interrupted")
	}
	l.Restart()
	l.SetOSDFlags(noout)

	r, err := Start(t.Context(), l.Cluster, StartOptions{})
	if got := l.Fake.CephFlags(); err != nil || !r.Started || !slices.Equal(got, []string{noout}) {
		t.Errorf("%v, %+v, the flags are %v", err, r, got)
	}
}
