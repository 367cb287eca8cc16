package drill

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// observedTimes notes every second what happens in the simulator, without its API.
type observedTimes struct {
	wait.Clock
	fake  *pvesim.Cluster
	node  int
	began func() time.Time
	sids  map[string]int
	first map[string]time.Duration
}

func (c *observedTimes) Sleep(ctx context.Context, d time.Duration) error {
	if err := c.Clock.Sleep(ctx, d); err != nil {
		return err
	}
	began := c.began()
	if began.IsZero() {
		return nil
	}
	note := func(what string, is bool) {
		if _, known := c.first[what]; is && !known {
			c.first[what] = c.fake.Now().Sub(began)
		}
	}
	state := c.fake.NodeStatus(c.node)
	note("gone", !c.fake.Hears(1, c.node))
	note("back", c.first["gone"] > 0 && c.fake.Hears(1, c.node))
	note("fence", state == "fence")
	for sid, vmid := range c.sids {
		serviceState, on := c.fake.ServiceState(sid)
		_, runs := c.fake.GuestNode(vmid)
		note("away "+sid, serviceState == "recovery" || on != c.fake.Node(c.node).Name())
		note("runs "+sid, on != c.fake.Node(c.node).Name() && serviceState == "started" && runs)
	}
	return nil
}

// newDrillLab returns a guestLab with vm:110 and vm:111 under HA on pve3.
func newDrillLab(t *testing.T, v pvesim.Version, boot time.Duration) (*guestLab, *observedTimes) {
	t.Helper()
	w := newGuestLab(t, v, func(o *pvesim.Options) { o.BootTime = boot })
	for _, g := range []pvesim.Guest{
		{VMID: 110, Node: 3, Name: "a", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
		{VMID: 111, Node: 3, Name: "b", MemoryBytes: 1 << 30, DiskBytes: 8 << 30, Storage: "vm-storage"},
	} {
		if err := w.Fake.AddVM(g); err != nil {
			t.Fatal(err)
		}
	}
	tr := &observedTimes{Clock: w.Cluster.Clock, fake: w.Fake, node: 3, first: map[string]time.Duration{}, sids: map[string]int{"vm:110": 110, "vm:111": 111}}
	for sid := range tr.sids {
		if err := w.Fake.AddHAResource(pvesim.HAResource{SID: sid}); err != nil {
			t.Fatal(err)
		}
	}
	w.Fake.AddNodeAffinity("prefers3", map[string]int{"pve3": 2, "pve1": 1, "pve2": 1}, false, "vm:110")
	w.Fake.Advance(2 * time.Minute)
	var struck time.Time
	tr.began = func() time.Time { return struck }
	for _, says := range []string{"reset the node", "power off the node", "block the corosync traffic", "pull the power plug"} {
		w.OnEvent(says, func() { struck = w.Fake.Now() })
	}
	w.Cluster.Clock = tr
	return w, tr
}

func drillPve3(d NodeDown) NodeDown {
	d.Node = "pve3"
	return d
}

func TestNodeDrillMeasuresTheRealTimes(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name, way string
		boot      time.Duration
		returns   bool
	}{
		{"reset, slow boot", WayHard, 4 * time.Minute, true},
		{"power off", WayPowerOff, time.Minute, false},
		{"isolate", WayIsolate, time.Minute, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, v := range operatelab.SampledReleases(t) {
				t.Run(string(v), func(t *testing.T) {
					w, tr := newDrillLab(t, v, tt.boot)
					if tt.way == WayIsolate {
						playWatchdog(t, w)
					}
					r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: tt.way, Budget: operation.Budget{BudgetRecovery: 240 * time.Second}}))
					if err != nil {
						t.Fatal(err)
					}
					t.Logf("\n%s", r.Text())
					if !r.OK() || tt.returns != (len(r.Left) == 0) || len(r.Services) != 2 || r.Observer == "pve3" || r.Blind != nil {
						t.Errorf("%+v", *r)
					}
					want := map[string]time.Duration{phaseOffline: tr.first["gone"], phaseFence: tr.first["fence"],
						phaseRecovery: min(tr.first["away vm:110"], tr.first["away vm:111"])}
					if tt.returns {
						want[phaseBack] = tr.first["back"]
					}
					for name, observedTimes := range want {
						if got := r.after(name); got == nil || observedTimes == 0 || (got.Duration()-observedTimes).Abs() > time.Second {
							t.Errorf("%s: measured %v, the observedTimes is %s", name, got, observedTimes)
						}
					}
					for _, s := range r.Services {
						// The HA manager notices a start in its next round.
						observedTimes := tr.first["runs "+s.SID]
						if s.Started == nil || observedTimes == 0 || s.Started.Duration() < observedTimes || s.Started.Duration() > observedTimes+11*time.Second || s.Node == "pve3" {
							t.Errorf("%+v; it ran after %s", s, observedTimes)
						}
					}
					if _, runs := w.Fake.GuestNode(110); !runs {
						t.Error("vm:110 does not run in the end")
					}
					if tt.returns {
						w.WantGuestOn(110, "pve3") // its rules want it there
						if r.after(phaseFailback) == nil {
							t.Error("vm:110 was not seen on pve3 again")
						}
						if r.after(phaseClean) == nil || r.after(phaseDegraded) == nil && tt.way == WayHard {
							t.Error("Ceph was not seen degraded and clean")
						}
					}
					if errs := w.Fake.SSHErrors(); len(errs) > 0 {
						t.Errorf("unknown commands %q", errs)
					}
				})
			}
		})
	}
}

func TestDrillOfANodeThatIsBackBeforeFencing(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, 20*time.Second)
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{}))
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() || r.after(phaseFence) != nil || r.after(phaseBack) == nil || len(r.Services) != 2 {
		t.Errorf("\n%s", r.Text())
	}
	for _, s := range r.Services {
		if s.Node != "pve3" || s.Started == nil || *s.Started < 20 {
			t.Errorf("%+v; want one that ran again on pve3, after its boot", s)
		}
	}
}

func TestDrillCreatesAndRemovesItsVM(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		w, _ := newDrillLab(t, v, 4*time.Minute)
		// The test VM of a killed drill.
		if err := w.Fake.AddVM(pvesim.Guest{VMID: 950, Node: 1, Name: drillVMName, Tags: drillVMName, DiskBytes: 1 << 30, Storage: "vm-storage"}); err != nil {
			t.Fatal(err)
		}
		if err := w.Fake.AddVM(pvesim.Guest{VMID: 951, Node: 1, Name: "not-ours", Tags: drillVMName, Stopped: true}); err != nil {
			t.Fatal(err)
		}
		if err := w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:950"}); err != nil {
			t.Fatal(err)
		}
		w.Fake.Advance(time.Minute)
		r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
		if err != nil {
			t.Fatal(err)
		}
		if !r.OK() || r.Same == nil || !*r.Same || len(r.Services) != 3 || !strings.HasPrefix(r.Image, "vm-storage/vm-") {
			t.Errorf("%+v\n%s", *r, r.Text())
		}
		for _, id := range []int{950, 102} {
			if at, _ := w.Fake.GuestNode(id); at != "" {
				t.Errorf("guest %d is left on %s", id, at)
			}
		}
		w.WantGuestOn(951, "pve1")
		if !w.Reported("the test VM vm:950 (quorate-drill) of an earlier drill") || !w.Reported("create the test VM vm:102") {
			t.Error("it says nothing of the guests it makes and removes")
		}
	}
}

func TestNodeDrillIsRefused(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name string
		d    NodeDown
		do   func(t *testing.T, w *guestLab)
		why  string
	}{
		{"Ceph is not healthy", NodeDown{}, func(t *testing.T, w *guestLab) {
			if err := w.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"MON_CLOCK_SKEW": "clock skew"}); err != nil {
				t.Fatal(err)
			}
		}, "MON_CLOCK_SKEW"},
		{"another node is offline", NodeDown{}, func(t *testing.T, w *guestLab) { w.LoseNode(2) }, "quorum would be lost"},
		{"a guest without HA", NodeDown{}, func(t *testing.T, w *guestLab) {
			if err := w.Fake.AddVM(pvesim.Guest{VMID: 400, Node: 3}); err != nil {
				t.Fatal(err)
			}
			w.Fake.Advance(20 * time.Second)
		}, "stay off until pve3 is back: vm:400"},
		{"no HA guest", NodeDown{}, func(_ *testing.T, w *guestLab) {
			w.Fake.RunCommand(1, "pvesh delete /cluster/ha/resources/vm:110", "")
			w.Fake.RunCommand(1, "pvesh delete /cluster/ha/resources/vm:111", "")
			w.Fake.KillGuest(110)
			w.Fake.KillGuest(111)
			w.Fake.Advance(30 * time.Second)
		}, "no HA guest runs on pve3"},
		{"a backup runs", NodeDown{}, func(_ *testing.T, w *guestLab) { w.Fake.AddTask(3, "vzdump", "110", "root@pam", "", time.Minute, 0) }, "a task is running: vzdump vm:110 (a) on pve3"},
		{"a locked guest", NodeDown{}, func(_ *testing.T, w *guestLab) { w.Fake.SetLock(110, "snapshot") }, "vm:110 (a) is locked (snapshot)"},
		{"no SSH", NodeDown{}, func(_ *testing.T, w *guestLab) {
			w.Fake.Inject(pvesim.Rule{Command: "boot_id", Status: 1, Reason: "no login"})
		}, "the drill needs SSH to pve3"},
		{"no other node answers", NodeDown{}, func(_ *testing.T, w *guestLab) {
			for _, node := range []int{1, 2} {
				w.Fake.Inject(pvesim.Rule{Node: node, Path: "/cluster/status", Status: 403, Reason: "Permission check failed"})
			}
		}, "no other node can observe the drill"},
		{"no nft", NodeDown{Way: WayIsolate}, func(_ *testing.T, w *guestLab) {
			w.Fake.Inject(pvesim.Rule{Command: "nft --version", Status: 127, Reason: "nft: command not found"})
		}, "the drill needs nft on pve3"},
		{"a guest that does not answer", NodeDown{Probe: &operatelab.FakeProbe{Err: errors.New("no route")}}, nil, "192.0.2.7:22 does not answer"},
		{"no such node", NodeDown{Node: "pve9"}, nil, "the cluster has no node pve9"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := newDrillLab(t, pvesim.V93, time.Minute)
			if tt.do != nil {
				tt.do(t, w)
			}
			d := tt.d
			if d.Node == "" {
				d = drillPve3(d)
			}
			before := len(w.Writes())
			_, err := RunNodeDown(t.Context(), w.Cluster, d)
			var refused *operation.RefusedError
			if !errors.As(err, &refused) || !strings.Contains(err.Error(), tt.why) || operation.ExitCode(err, nil) != operation.ExitPreflight {
				t.Errorf("%v; want a refusal with %q", err, tt.why)
			}
			if n := len(w.Writes()) - before; n > 0 {
				t.Errorf("%d writes were sent", n)
			}
		})
	}
}

func TestDrillFailsIfAGuestDoesNotRecover(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 4*time.Minute)
	w.Fake.FailStart("vm:111", true)
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayPowerOff, Budget: operation.Budget{BudgetRecovery: time.Minute}}))
	if err != nil {
		t.Fatal(err)
	}
	if r.OK() || len(r.Over) != 1 || !slices.ContainsFunc(r.Services, func(s Service) bool { return s.SID == "vm:111" && s.Started == nil && s.State == "error" }) {
		t.Errorf("\n%s", r.Text())
	}
	var suite struct {
		Name     string `xml:"name,attr"`
		Tests    int    `xml:"tests,attr"`
		Failures int    `xml:"failures,attr"`
	}
	var b bytes.Buffer
	if err := r.WriteJUnit(&b); err != nil {
		t.Fatal(err)
	}
	if err := xml.Unmarshal(b.Bytes(), &suite); err != nil || suite.Name != "quorate drill node-down pve3" || suite.Failures < 3 || suite.Tests <= suite.Failures {
		t.Errorf("JUnit: %+v, %v\n%s", suite, err, b.String())
	}
	b.Reset()
	var back map[string]any
	if err := ui.WriteJSON(&b, r); err != nil || json.Unmarshal(b.Bytes(), &back) != nil || back["drill"] != "node-down" || back["overBudget"] == nil {
		t.Errorf("JSON: %v\n%s", err, b.String())
	}
}

func TestDrillStopsItsTimerIfTheFailureCannotBeCaused(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	w.Fake.Inject(pvesim.Rule{Command: "nft -f", Status: 1, Reason: "nft: no such table"})
	_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayIsolate}))
	if err == nil || !strings.Contains(err.Error(), "nft: no such table") || operation.ExitCode(err, nil) != operation.ExitPartial {
		t.Errorf("%v", err)
	}
	if armed, _, _ := w.Fake.RunCommand(3, "systemctl is-active quorate-drill-undo.timer", ""); armed == 0 {
		t.Error("the switch is still armed")
	}
}

func TestDrillVMStartsWithoutKVM(t *testing.T) {
	testkit.Slow(t)
	w := newGuestLab(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = []pvesim.Machine{{NoKVM: true}, {NoKVM: true}, {NoKVM: true}} })
	w.Fake.Advance(2 * time.Minute)
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
	if err != nil {
		t.Fatalf("%v\n%+v", err, r)
	}
}

func TestDrillVMDoesNotStart(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, 3*time.Minute)
	w.Fake.FailStart("vm:102", true)
	_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
	for _, text := range []string{"could not start vm:102", "QEMU exited with code 1", "no node was taken down"} {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%v\n%q is missing", err, text)
		}
	}
}

func TestInterruptedNodeDrill(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name, way, at string
		vm            bool
		want          []string
		guest         bool // is left
	}{
		{"before the failure", WayHard, "create the test VM", true, []string{"no node was taken down, and the test VM was removed"}, false},
		{"while the node boots", WayHard, "(offline)", false, []string{"pve3 is offline and comes back without your help"}, false},
		{"while the node is isolated", WayIsolate, "(fence)", false, []string{"pve3 is offline and comes back without your help"}, false},
		{"with a test VM", WayHard, "(fence)", true, []string{"the next drill removes the test VM vm:102"}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := newDrillLab(t, pvesim.V93, 3*time.Minute)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			w.OnEvent(tt.at, cancel)
			_, err := RunNodeDown(ctx, w.Cluster, drillPve3(NodeDown{Way: tt.way, VM: tt.vm}))
			if err == nil || operation.ExitCode(err, nil) != operation.ExitInterrupted {
				t.Fatalf("%v, exit code %d", err, operation.ExitCode(err, nil))
			}
			for _, text := range tt.want {
				if !strings.Contains(err.Error(), text) {
					t.Errorf("%v\n%q is missing", err, text)
				}
			}
			w.Fake.Advance(5 * time.Minute)
			if at, _ := w.Fake.GuestNode(102); (at != "") != tt.guest {
				t.Errorf("the drill's guest is on %q", at)
			}
			if !w.Fake.Hears(1, 3) {
				t.Error("pve3 is not back")
			}
			if tt.guest {
				s, err := w.Cluster.ReadState(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				if err := removeOldVMs(t.Context(), w.Cluster, s, w.Cluster.Log("test")); err != nil {
					t.Fatal(err)
				}
				if at, _ := w.Fake.GuestNode(102); at != "" {
					t.Error("the next drill has not removed it")
				}
			}
		})
	}
}

func TestTimerEndsTheIsolationOfANode(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	for _, c := range []nodes.Command{nodes.ArmDrillUndo(nodes.MendCorosync()), nodes.CutCorosync()} {
		if exit, _, stderr := w.Fake.RunCommand(3, c.String(), string(c.Stdin)); exit != 0 {
			t.Fatal(stderr)
		}
	}
	w.Fake.Advance(nodes.DrillTime - 30*time.Second)
	if w.Fake.Hears(1, 3) {
		t.Error("it was not cut off")
	}
	w.Fake.Advance(time.Minute)
	if !w.Fake.Hears(1, 3) {
		t.Error("its switch has not mended it")
	}
}

func TestANodeDrillDoesNotWaitForRemovedNodes(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 4*time.Minute)
	w.Fake.AddRemovedNode("pve8", "gone")
	if h, err := w.Cluster.StateReader().HA(t.Context(), "pve1"); err != nil || len(h.Nodes) != 3 {
		t.Errorf("commands get the HA nodes %v, %v", h.Nodes, err)
	}
	w.Fake.AddRemovedNode("pve9", "maintenance")
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayHard}))
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() {
		t.Error(r.Text())
	}
}
