package shutdown

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
)

// A lab is a cluster that can be switched off and on.
type lab struct{ *operatelab.Lab }

// newShutdownLab has watchdogs, quorate on each node, and guests with a startup order. vm:300 did not run before.
func newShutdownLab(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *lab {
	t.Helper()
	l := &lab{operatelab.New(t, v, append(change, func(o *pvesim.Options) { o.Watchdog = true })...)}
	if err := l.Fake.AddVM(pvesim.Guest{VMID: 300, Node: 3, Name: "spare", OnBoot: true, Stopped: true}); err != nil {
		t.Fatal(err)
	}
	for vmid, order := range map[int]string{100: "order=1,down=60", 101: "order=2,down=60"} {
		l.Fake.SetConfig(vmid, "startup", order)
	}
	for i := range l.Fake.Size() {
		l.Fake.RunCommand(i+1, "install -m 0755 /dev/stdin /usr/bin/quorate", "program")
	}
	return l
}

// awaitOff moves the time until all nodes are off.
func (l *lab) awaitOff() {
	l.T.Helper()
	if _, err := l.Fake.AdvanceUntil(5*time.Minute, func() bool { return l.nodesOn() == 0 }); err != nil {
		l.T.Fatalf("%d nodes are still on", l.nodesOn())
	}
}

func (l *lab) nodesOn() int { return l.Fake.Size() - len(l.Fake.DownNodes()) }

// boot gives all nodes power, and does what their drop-in says.
func (l *lab) boot() *StartReport {
	l.T.Helper()
	for i := range l.Fake.Size() {
		if err := l.Fake.SetNodeDown(i+1, false); err != nil {
			l.T.Fatal(err)
		}
		if text, _, ok := l.Fake.FileOf(i+1, startDropIn); !ok || !strings.Contains(text, "Wants="+unitName) {
			l.T.Fatalf("pve%d would not start the cluster: %q", i+1, text)
		}
	}
	l.Restart()
	r, err := Resume(l.T.Context(), l.Cluster, "pve1")
	if err != nil {
		l.T.Fatal(err)
	}
	return r
}

// asBefore checks that the guests, HA, Ceph and the files of the cluster are as before the shutdown.
func (l *lab) asBefore() {
	l.T.Helper()
	l.Fake.Advance(2 * time.Minute) // for HA
	for vmid, node := range map[int]string{100: "pve1", 110: "pve1", 101: "pve2", 200: "pve2"} {
		if at, running := l.Fake.GuestNode(vmid); at != node || !running {
			l.T.Errorf("guest %d is on %s, running %v; want it on %s", vmid, at, running, node)
		}
	}
	if _, running := l.Fake.GuestNode(300); running {
		l.T.Error("vm:300 runs, although it was off before")
	}
	for _, sid := range []string{"vm:100", "ct:110", "vm:101"} {
		if state, _ := l.Fake.ServiceState(sid); state != "started" {
			l.T.Errorf("HA state of %s is %q", sid, state)
		}
	}
	if s := l.State(); len(l.Fake.CephFlags()) > 0 || s.HA.Arming != "armed" || len(problems(s)) > 0 {
		l.T.Errorf("flags %v, HA %s, problems %v", l.Fake.CephFlags(), s.HA.Arming, problems(s))
	}
	if text, _ := readState(context.Background(), l.Cluster, "pve1"); !text.Began.IsZero() {
		l.T.Errorf("the state of the shutdown is still there: %+v", text)
	}
	for i := range l.Fake.Size() {
		if _, _, there := l.Fake.FileOf(i+1, startDropIn); there {
			l.T.Errorf("pve%d still has %s", i+1, startDropIn)
		}
	}
	if e := l.Fake.SSHErrors(); len(e) > 0 {
		l.T.Errorf("unknown commands: %q", e)
	}
}

func problems(s cluster.State) []string {
	all, _ := cluster.Sentences(verdict.Problems(s))
	return all
}

func TestShutdownAndStart(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l := newShutdownLab(t, v)
			began := l.Fake.Now()
			r, err := Run(t.Context(), l.Cluster, Shutdown{Within: 8 * time.Minute, Here: "pve2"})
			if err != nil {
				t.Fatal(err)
			}
			l.awaitOff()
			if d := l.Fake.Now().Sub(began); d > 8*time.Minute || len(r.Forced) > 0 || len(r.Warnings) > 0 {
				t.Errorf("off after %s, forced %q, warnings %q", d, r.Forced, r.Warnings)
			}
			var order []int
			for _, g := range r.Guests {
				order = append(order, g.VMID)
			}
			if want := []int{200, 110, 101, 100}; !slices.Equal(order, want) || r.Nodes[2] != "pve2" {
				t.Errorf("guests stop in the order %v, want %v; nodes %v, want pve2 last", order, want, r.Nodes)
			}
			for _, g := range []string{"vm:100 (dns)", "vm:101 (web)"} {
				if !l.Reported("shut down " + g + ", for at most 1m0s") {
					t.Errorf("%s did not get its own time", g)
				}
			}
			start := l.boot()
			if !start.Started || start.Guests != 4 || !start.OK() {
				t.Errorf("%+v", start)
			}
			l.asBefore()
			again, err := Start(t.Context(), l.Cluster, StartOptions{}) // the other nodes
			if err != nil || again.Started {
				t.Errorf("%+v, %v", again, err)
			}
		})
	}
}

// A battery for 3 minutes: the backup is cancelled, the guest that does not react is stopped, and Ceph still gets its flag.
func TestShutdownInThreeMinutes(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.IgnoreShutdown(101)
	l.Fake.AddTask(1, "vzdump", "100", "root@pam", "", time.Minute, 0)
	began := l.Fake.Now()
	r, err := Run(t.Context(), l.Cluster, Shutdown{Within: 3 * time.Minute, Here: "pve1"})
	if err != nil {
		t.Fatal(err)
	}
	if flags := l.Fake.CephFlags(); !slices.Equal(flags, []string{"noout"}) {
		t.Errorf("OSD flags %v", flags)
	}
	l.awaitOff()
	if d := l.Fake.Now().Sub(began); d > 3*time.Minute {
		t.Errorf("off after %s", d)
	}
	if !slices.Equal(r.Forced, []string{"vm:101 (web)"}) || len(r.Cancelled) != 1 || r.Share >= 1 {
		t.Errorf("forced %q, cancelled %q, share %v", r.Forced, r.Cancelled, r.Share)
	}
	l.boot()
	l.asBefore()
}

// A shutdown that was killed after any write can be run again, and taken back.
func TestShutdownContinuesAfterAnyWrite(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			every := 9 / testkit.Effort()
			points := 0
			for k := 1; ; k += every {
				for _, undo := range []bool{false, true} {
					l := newShutdownLab(t, v)
					ctx, cancel := context.WithCancel(t.Context())
					cut := false
					l.Cluster.Nodes = withoutHeartbeats{operatelab.AfterWrites(l.Cluster.Nodes, k, func() { cut = true; cancel() }), l.Cluster.Nodes}
					_, err := Run(ctx, l.Cluster, Shutdown{Here: "pve1"})
					cancel()
					if !cut {
						if err != nil || points < 10 {
							t.Errorf("%d points, %v", points, err)
						}
						return
					}
					points++
					l.Restart()
					switch {
					case undo && l.nodesOn() == 3:
						l.Fake.Advance(10 * time.Second) // nodes that were going off are off
						for i := range l.Fake.Size() {
							if err := l.Fake.SetNodeDown(i+1, false); err != nil {
								t.Fatal(err)
							}
						}
						if _, err := Start(t.Context(), l.Cluster, StartOptions{}); err != nil {
							t.Errorf("killed after write %d, taken back: %v", k, err)
						}
					default:
						_, err := Run(t.Context(), l.Cluster, Shutdown{Here: "pve1"})
						if err != nil && l.nodesOn() == 3 {
							t.Errorf("killed after write %d, the next run: %v", k, err)
						}
						l.awaitOff()
						l.boot()
					}
					l.asBefore()
					if t.Failed() {
						t.Fatalf("killed after write %d, undo %v", k, undo)
					}
					l.Fake.Close()
				}
			}
		})
	}
}

// Power comes back while the guests stop: the shutdown ends before the next group, and everything starts again.
func TestPowerReturnsDuringShutdown(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Cluster.OnEvent = func(e ui.Event) {
		l.Record(e)
		if strings.HasPrefix(e.Text, "shut down vm:101") {
			l.request(request{})
		}
	}
	report, err := Run(t.Context(), l.Cluster, Shutdown{Within: 8 * time.Minute, Here: "pve1"})
	if !errors.Is(err, errUndone) || l.nodesOn() != 3 {
		t.Fatalf("%v, %d nodes on", err, l.nodesOn())
	}
	if text := report.Text(); !strings.Contains(text, "has ended before all nodes were off") {
		t.Errorf("the report says %q", text)
	}
	if _, running := l.Fake.GuestNode(100); !running {
		t.Error("vm:100 was stopped after the power had come back")
	}
	r, err := Start(t.Context(), l.Cluster, StartOptions{})
	if err != nil || r.Guests != 4 {
		t.Errorf("%+v, %v", r, err)
	}
	l.asBefore()
}

// A node and an OSD do not come back: the cluster starts without them, and the report names them.
func TestStartReportsWhatIsMissing(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	if _, err := Run(t.Context(), l.Cluster, Shutdown{Here: "pve1"}); err != nil {
		t.Fatal(err)
	}
	l.awaitOff()
	for _, i := range []int{1, 3} {
		if err := l.Fake.SetNodeDown(i, false); err != nil {
			t.Fatal(err)
		}
	}
	l.Restart()
	r, err := Start(t.Context(), l.Cluster, StartOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"pve2 is off", "osd.2 on pve2 is down", "vm:200 (build) does not run on pve2"} {
		if !strings.Contains(r.Text(), want) {
			t.Errorf("%q is missing in\n%s", want, r.Text())
		}
	}
	metric, _, _ := l.Fake.FileOf(1, MetricsFile)
	if !strings.Contains(metric, `{state="back",missing="pve2 is off; `) || len(l.Fake.CephFlags()) > 0 {
		t.Errorf("flags %v, metric\n%s", l.Fake.CephFlags(), metric)
	}
	if err := l.Fake.SetNodeDown(2, false); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	if r, err = Start(t.Context(), l.Cluster, StartOptions{}); err != nil || !r.OK() {
		t.Errorf("pve2 is back: %+v, %v", r, err)
	}
	if _, running := l.Fake.GuestNode(200); !running {
		t.Error("vm:200 does not run after pve2 is back")
	}
}

func TestShutdownPlan(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	before := len(l.Writes())
	l.Cluster.Nodes = nodes.ReadOnly(l.Cluster.Nodes)
	r, err := Plan(t.Context(), l.Cluster, Shutdown{Within: 3 * time.Minute, Here: "pve1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + r.Text())
	for _, want := range []string{"disarm HA", "at the same time, up to 1m15s: vm:200 (build) on pve2", "switch off pve2, pve3, pve1", "3m0s is too short"} {
		if !strings.Contains(r.Text(), want) {
			t.Errorf("%q is missing", want)
		}
	}
	if len(l.Writes()) > before {
		t.Errorf("wrote %q", l.Writes()[before:])
	}
}

// Without the saved state, the next start would not know which guests ran, and that HA has to be armed.
func TestShutdownChangesNothingIfItsStateCannotBeSaved(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Command: stateFile + ".new", Status: 1, Reason: "No space left on device"})
	before := len(l.Writes())
	_, err := Run(t.Context(), l.Cluster, Shutdown{})
	if err == nil || !strings.Contains(err.Error(), "No space left on device") {
		t.Errorf("got %v, want the error of the write", err)
	}
	writes := slices.DeleteFunc(l.Writes()[before:], func(w string) bool { return strings.Contains(w, " /run/quorate-shutdown/") })
	if len(writes) != 1 {
		t.Errorf("the writes beside the request are %q, want only the one that failed", writes)
	}
}

// request records a request on the nodes that are on, as another process does.
func (l *lab) request(r request) {
	l.T.Helper()
	c := *l.Cluster
	c.OnEvent = nil
	r.At = l.Fake.Now()
	if err := newSession(&c, "", "").publishRequest(l.T.Context(), r); err != nil {
		l.T.Error(err)
	}
}

// withoutHeartbeats sends the heartbeats of the worker past a Set.
type withoutHeartbeats struct {
	nodes.Set
	direct nodes.Set
}

func (s withoutHeartbeats) Shell(node string) nodes.Shell {
	return shellFunc(func(ctx context.Context, c nodes.Command) (nodes.Output, error) {
		if slices.Contains(c.Argv, workerFile) {
			return s.direct.Shell(node).Run(ctx, c)
		}
		return s.Set.Shell(node).Run(ctx, c)
	})
}

type shellFunc func(context.Context, nodes.Command) (nodes.Output, error)

func (f shellFunc) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) { return f(ctx, c) }

func TestTimeOfThePlanCoversATaskThatNeverEnds(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.AddTask(1, "vzdump", "100", "root@pam", "", time.Minute, 0)
	for within, want := range map[time.Duration]string{
		0:                "at most 20m30s:\n1. wait up to 10m0s for running tasks, then cancel them: vzdump 100",
		10 * time.Minute: "at most 10m0s:\n1. wait up to 1m45s for running tasks",
		10 * time.Second: "at most 1m0s:",
		3 * time.Minute:  "at most 3m0s:\n1. cancel running tasks: vzdump 100",
	} {
		plan, err := Plan(t.Context(), l.Cluster, Shutdown{Within: within, Here: "pve1"})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(plan.Text(), want) {
			t.Errorf("%q is missing in\n%s", want, plan.Text())
		}
	}
	if r := l.switchOff(); r.Duration.Duration() > r.AtMost.Duration() {
		t.Errorf("took %s, planned at most %s", r.Duration, r.AtMost)
	}
}

func TestTimeOfThePlanCoversTheWaitForASilentNode(t *testing.T) {
	r := ShutdownReport{Guests: []Guest{{Down: 20}}}
	if got, want := r.sumOfLimits(), 7*time.Minute+30*time.Second; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
