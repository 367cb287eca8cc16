package rolling

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

const newKernel = "6.14.11-3-pve"

// newRollingLab returns a lab with updates on all nodes, and a new kernel on pve1 and pve2.
func newRollingLab(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *lab {
	t.Helper()
	l := newLab(t, v, change...)
	manager := pvesim.Update{Package: "pve-manager", From: "9.3.1", To: "9.3.2"}
	kernel := pvesim.Update{Package: "proxmox-kernel-" + newKernel + "-signed", To: "6.14.11-3"}
	l.Fake.SetUpdates(1, manager, kernel)
	l.Fake.SetUpdates(2, manager, kernel)
	l.Fake.SetUpdates(3, manager)
	return l
}

// A watcher checks the simulator every second.
type watcher struct {
	wait.Clock
	l    *lab
	mu   sync.Mutex
	seen []string // what must never be
	down map[string]bool
}

func (l *lab) watch() *watcher {
	w := &watcher{Clock: l.Cluster.Clock, l: l, down: map[string]bool{}}
	l.Cluster.Clock = w
	return w
}

func (w *watcher) Sleep(ctx context.Context, d time.Duration) error {
	for ; d > 0; d -= time.Second {
		if err := w.Clock.Sleep(ctx, time.Second); err != nil {
			return err
		}
		w.check()
	}
	return nil
}

func (w *watcher) check() {
	w.mu.Lock()
	defer w.mu.Unlock()
	never := func(wrong bool, what string) {
		if wrong && !slices.Contains(w.seen, what) {
			w.seen = append(w.seen, what)
		}
	}
	down := w.l.Fake.DownNodes()
	for _, n := range down {
		w.down[n] = true
	}
	never(len(down) > 1, "nodes down together: "+strings.Join(down, ", "))
	var kept []string
	for i := range w.l.Fake.Size() {
		if s := w.l.Fake.NodeStatus(i + 1); s == "maintenance" {
			kept = append(kept, w.l.Fake.Node(i+1).Name())
		}
	}
	never(len(kept) > 1, "nodes in maintenance together: "+strings.Join(kept, ", "))
	never(len(w.l.Fake.QuorateNodes()) < 2, "quorum was lost")
	never(len(down) > 0 && !slices.Contains(w.l.Fake.CephFlags(), "noout"), strings.Join(down, ", ")+" down without noout")
}

// updated checks that all nodes are updated, and that the guests are back.
func (l *lab) updated(w *watcher) {
	l.T.Helper()
	for _, s := range w.seen {
		l.T.Error(s)
	}
	if f := l.Fake.CephFlags(); len(f) > 0 {
		l.T.Errorf("flags %q were left set", f)
	}
	for i := range 3 {
		if s := l.Fake.NodeStatus(i + 1); s != "online" {
			l.T.Errorf("HA says %q of pve%d", s, i+1)
		}
		h, err := readHost(context.Background(), l.Cluster, l.Cluster.Names[i])
		if err != nil || len(h.Updates) > 0 || h.Kernel != h.Boots {
			l.T.Errorf("pve%d: %+v, %v", i+1, h, err)
		}
	}
	for vmid, node := range map[int]string{100: "pve1", 101: "pve2", 110: "pve1"} {
		if at, running := l.Fake.GuestNode(vmid); at != node || !running {
			l.T.Errorf("guest %d is on %s, running %v; want it back on %s", vmid, at, running, node)
		}
	}
	if e := l.Fake.SSHErrors(); len(e) > 0 {
		l.T.Errorf("unknown commands: %q", e)
	}
	if _, running := l.Fake.GuestNode(200); !running {
		l.T.Error("vm:200 does not run")
	}
}

// changes are the writes without the refresh of package lists.
func (l *lab) changes() []string {
	return slices.DeleteFunc(l.Writes(), func(w string) bool { return strings.HasSuffix(w, "/apt/update") })
}

func TestRollingUpdate(t *testing.T) {
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l := newRollingLab(t, v)
			w := l.watch()
			r, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
			if err != nil {
				t.Fatal(err)
			}
			l.updated(w)
			if len(w.down) != 2 || w.down["pve3"] {
				t.Errorf("%v were down; pve3 needs no boot", w.down)
			}
			var order []string
			for _, n := range r.Nodes {
				order = append(order, n.Node)
			}
			if want := []string{"pve2", "pve3", "pve1"}; !slices.Equal(order, want) {
				t.Errorf("order %v; pve1, whose HA manager is at work, comes last", order)
			}
			before := len(l.changes())
			second, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
			if err != nil || !second.isUnchanged() || len(l.changes()) > before {
				t.Errorf("a second run: %v, changed %q", err, l.changes()[before:])
			}
			text := r.Text() + second.Text()
			for _, words := range []string{"lab1 is up to date; the update took ", "1. pve2: 2 updates, reboot from 6.14.8-2-pve into " + newKernel + ", done in ", "pve-manager 9.3.1 → 9.3.2", "2. pve3: 1 update, no reboot, done in ", "lab1 is up to date; nothing was changed", "1. pve2: nothing to do"} {
				if !strings.Contains(text, words) {
					t.Errorf("%q is missing in\n%s", words, text)
				}
			}
		})
	}
}

func TestRollingUpdatePlan(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	before := len(l.Writes())
	l.Cluster.Nodes = nodes.ReadOnly(l.Cluster.Nodes)
	r, err := Plan(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range []string{"1. pve2: 2 updates, reboot into the new kernel", "     proxmox-kernel-" + newKernel + "-signed 6.14.11-3\n", "2. pve3: 1 update, no reboot", "3. pve1: 2 updates"} {
		if !strings.Contains(r.Text(), w) {
			t.Errorf("%q is missing in\n%s", w, r.Text())
		}
	}
	if !r.OK() || len(l.Writes()) > before {
		t.Errorf("OK says %v; wrote %q", r.OK(), l.Writes()[before:])
	}
	js, err := json.Marshal(r)
	if err != nil || !bytes.Contains(js, []byte(`"updates":[{"name":"pve-manager","from":"9.3.1","to":"9.3.2"}`)) {
		t.Errorf("%s, %v", js, err)
	}
}

// The next run continues.
func TestRollingUpdateContinuesAfterAnyWrite(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			every := map[pvesim.Version]int{pvesim.V84: 23, pvesim.V93: 11}[v] / testkit.Effort()
			for k := 1; ; k += every {
				l := newRollingLab(t, v)
				w := l.watch()
				ctx, cancel := context.WithCancel(t.Context())
				cut := false
				l.Cluster.Nodes = operatelab.AfterWrites(l.Cluster.Nodes, k, func() { cut = true; cancel() })
				_, err := Run(ctx, l.Cluster, Update{Reboot: RebootAuto})
				cancel()
				if !cut {
					if err != nil || k < 12 {
						t.Errorf("%d writes in all, %v", k, err)
					}
					return
				}
				if err == nil || operation.ExitCode(err, nil) != 130 {
					t.Errorf("killed after write %d: %v", k, err)
				}
				l.Restart()
				l.Cluster.Clock = w
				if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
					t.Errorf("killed after write %d, the next run: %v", k, err)
				}
				l.updated(w)
				if t.Failed() {
					t.Fatalf("killed after write %d", k)
				}
				l.Fake.Close()
			}
		})
	}
}

func TestFailedRollingUpdateShowsTheState(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name string
		do   func(l *lab)
		want []string
		mend func(t *testing.T, l *lab)
	}{
		{"apt fails", func(l *lab) {
			l.Fake.Inject(pvesim.Rule{Command: "-y -o Dpkg", Status: 100, Reason: "E: Sub-process /usr/bin/dpkg returned an error code (1)"})
		}, []string{"dpkg returned an error code", "pve2 is in maintenance mode, the OSD flag noout is set", "run this command again to continue with pve2", "`ceph osd unset noout`"}, func(_ *testing.T, l *lab) { l.Fake.ClearFaults() }},
		{"a node stays off after its reboot", func(l *lab) { l.Fake.StayDown(2, true) },
			[]string{"waited 20m0s for pve2 to reboot", "check the console", "pve2 is in maintenance mode, pve2 is offline, the OSD flag noout is set"}, func(t *testing.T, l *lab) {
				if err := l.Fake.SetNodeDown(2, false); err != nil {
					t.Fatal(err)
				}
			}},
		{"Ceph does not recover", func(l *lab) {
			l.Cluster.OnEvent = func(e ui.Event) {
				if e.Text == "reboot" {
					_ = l.Fake.SetCephHealth("HEALTH_ERR", map[string]string{"OSD_SCRUB_ERRORS": "1 scrub errors"})
				}
			}
		}, []string{"waited 1h0m0s for Ceph to recover after the update of pve2; now: OSD_SCRUB_ERRORS: 1 scrub errors", "pve2 is in maintenance mode, the OSD flag noout is set"}, func(t *testing.T, l *lab) {
			if err := l.Fake.SetCephHealth("", nil); err != nil {
				t.Fatal(err)
			}
		}},
		{"apt-get update fails after the checks of all nodes", func(l *lab) {
			l.Fake.Inject(pvesim.Rule{TaskType: "aptupdate", TaskStatus: "command 'apt-get update' failed: exit code 100", Times: 1, Nth: 4})
		}, []string{"cannot refresh the package lists of pve3", "updated: pve2; not updated yet: pve1, pve3\n  Next step: run this command again to continue"}, func(*testing.T, *lab) {}},
		{"apt would remove Proxmox VE from another node after the checks of all nodes", func(l *lab) {
			l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", func() {
				l.Fake.SetUpdates(3, pvesim.Update{Package: "proxmox-ve", From: "9.0.0", Removes: true})
			})
		}, []string{"cannot update pve3: apt would remove proxmox-ve from pve3", "updated: pve2; not updated yet: pve1, pve3"}, func(_ *testing.T, l *lab) { l.Fake.SetUpdates(3) }},
		{"a guest cannot be moved", func(l *lab) {
			l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "migration aborted"})
		}, []string{"migration aborted", "pve2 is in maintenance mode"}, func(_ *testing.T, l *lab) { l.Fake.ClearFaults() }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			l := newRollingLab(t, pvesim.V93)
			w := l.watch()
			tt.do(l)
			_, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
			if operation.ExitCode(err, nil) != 5 {
				t.Errorf("exit code %d: %v", operation.ExitCode(err, nil), err)
			}
			for _, s := range tt.want {
				if err == nil || !strings.Contains(err.Error(), s) {
					t.Errorf("%q is missing in %v", s, err)
				}
			}
			tt.mend(t, l)
			l.Restart()
			l.Cluster.Clock = w
			if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
				t.Fatal(err)
			}
			l.updated(w)
		})
	}
}

func TestRollingUpdateIsRefused(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name string
		do   func(t *testing.T, l *lab)
		want string
	}{
		{"another node is offline", down(3), "pve3 is offline"},
		{"a backup runs", func(_ *testing.T, l *lab) {
			l.Fake.AddTask(2, "vzdump", "101", "root@pam", "", time.Minute, 0)
		}, "a task is running: vzdump vm:101 (web) on pve2"},
		{"a guest migrates", func(_ *testing.T, l *lab) { l.Fake.AddTask(3, "qmigrate", "300", "root@pam", "", time.Minute, 0) }, "qmigrate 300 on pve3"},
		{"apt would remove proxmox-ve", func(_ *testing.T, l *lab) {
			l.Fake.SetUpdates(2, pvesim.Update{Package: "proxmox-ve", From: "9.0.0", Removes: true})
		}, "apt would remove proxmox-ve from pve2"},
		{"Ceph is not healthy", func(t *testing.T, l *lab) {
			if err := l.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"OSD_NEARFULL": "1 nearfull osd(s)"}); err != nil {
				t.Fatal(err)
			}
		}, "OSD_NEARFULL"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			l := newRollingLab(t, pvesim.V93)
			tt.do(t, l)
			before := len(l.changes())
			_, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
			var refused *operation.RefusedError
			if !errors.As(err, &refused) || operation.ExitCode(err, nil) != 4 || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v; want a refusal with %q", err, tt.want)
			}
			if after := l.changes(); len(after) > before {
				t.Errorf("changed %q", after[before:])
			}
		})
	}
}

func TestRollingUpdateFlags(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	w := l.watch()
	r, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve1"}, Reboot: RebootNever})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Nodes) != 1 || r.Nodes[0].Node != "pve1" || len(w.down) > 0 {
		t.Errorf("%+v; down were %v", r.Nodes, w.down)
	}
	if i := slices.IndexFunc(l.Writes(), func(w string) bool { return strings.Contains(w, "maintenance") || strings.Contains(w, "migrate") }); i >= 0 {
		t.Errorf("without a reboot, the guests can stay: %s", l.Writes()[i])
	}
	if notes := strings.Join(r.Nodes[0].Notes, "\n"); !strings.Contains(notes, "kernel 6.14.8-2-pve runs until you reboot the node into "+newKernel) {
		t.Errorf("notes %q", notes)
	}
	operatelab.WantWords(t, r.Text(), "lab1 is up to date on pve1 (not checked: pve2, pve3); the update took ")
	_, err = Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve7"}})
	if operation.ExitCode(err, nil) != 64 {
		t.Errorf("an unknown node: %v", err)
	}
	if _, err = Run(t.Context(), l.Cluster, Update{Reboot: RebootAlways, Nodes: []string{"pve3"}}); err != nil || !w.down["pve3"] {
		t.Errorf("always: %v, down were %v", err, w.down)
	}
	for _, s := range w.seen {
		t.Error(s)
	}
}

func TestRollingUpdateKeepsNoout(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	flag("noout")(t, l)
	r, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
	if err != nil {
		t.Fatal(err)
	}
	if f := l.Fake.CephFlags(); !slices.Equal(f, []string{"noout"}) {
		t.Errorf("flags %q", f)
	}
	if !strings.Contains(strings.Join(r.Nodes[0].Notes, "\n"), "the OSD flag noout was already set") {
		t.Errorf("notes %q", r.Nodes[0].Notes)
	}
}

func TestRollingUpdateNotConfirmed(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	before := len(l.Writes())
	_, err := Run(t.Context(), l.Cluster, Update{Confirm: func(p *Report) (bool, error) { return len(p.Nodes) != 3, nil }})
	if !errors.Is(err, operation.ErrNotConfirmed) || len(l.Writes()) > before {
		t.Errorf("%v, wrote %q", err, l.Writes()[before:])
	}
}

// The installation takes minutes, so the checks before it say nothing about the reboot.
func TestRollingUpdateChecksAgainBeforeTheReboot(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "apt-get dist-upgrade", func() {
		l.Fake.Inject(pvesim.Rule{Command: "ok-to-stop", Status: 16, Reason: "Error EBUSY: unsafe to stop osd(s) at this time"})
	})
	_, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto})
	if err == nil || !strings.Contains(err.Error(), "Ceph cannot lose the OSDs of pve2") {
		t.Errorf("got %v, want that Ceph cannot lose pve2", err)
	}
	if slices.ContainsFunc(l.Writes(), func(w string) bool { return strings.Contains(w, "systemctl reboot") }) {
		t.Error("a node was rebooted")
	}
}

// With a muted or accepted MON_DOWN, only the number of monitors shows that one is missing.
func TestCephHasNotRecoveredWhileOneMonitorIsMissing(t *testing.T) {
	s := cluster.State{
		Nodes: []cluster.Node{{Name: "a", Online: true}},
		Ceph:  &cluster.Ceph{Monitors: 3, Quorum: []string{"b", "c"}},
	}
	if got := notRecovered(s, "a", nil).String(); got != "2 of 3 monitors in quorum" {
		t.Errorf("got %q", got)
	}
}

func TestNotRecovered(t *testing.T) {
	s := cluster.State{Nodes: []cluster.Node{{Name: "a", Online: true, HA: "maintenance"}},
		Ceph: &cluster.Ceph{Monitors: 3, Quorum: []string{"a"}, OSDs: []pve.OSD{{ID: 3, Node: "a", In: true}, {ID: 4, Node: "a"}}}}
	got := notRecovered(s, "a", nil)
	if !slices.Equal(got.Codes(), []cluster.Code{operation.MonitorDown, operation.OSDDown}) || !strings.Contains(got.String(), "osd.3") {
		t.Errorf("got %v", got)
	}
}

// A run that is killed during a request does not know its result.
func TestRollingUpdateContinuesAfterALostReply(t *testing.T) {
	testkit.Slow(t)
	tries := 4 * testkit.Effort()
	l := newRollingLab(t, pvesim.V93)
	before := l.Fake.Requests()
	if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
		t.Fatal(err)
	}
	all := l.Fake.Requests() - before
	if all < 300 {
		t.Fatalf("%d requests in all", all)
	}
	for i := range tries {
		k := 7 + i*all/tries
		l := newRollingLab(t, pvesim.V93)
		w := l.watch()
		ctx, cancel := context.WithCancel(t.Context())
		l.Fake.CrashAfter(k, cancel)
		if _, err := Run(ctx, l.Cluster, Update{Reboot: RebootAuto}); err == nil {
			t.Errorf("killed in request %d: no error", k)
		}
		cancel()
		l.Restart()
		l.Cluster.Clock = w
		if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
			t.Errorf("killed in request %d, the next run: %v", k, err)
		}
		if l.updated(w); t.Failed() {
			t.Fatalf("killed in request %d of %d", k, all)
		}
		l.Fake.Close()
	}
}

// An interruptClock ends a run as soon as a node is down.
type interruptClock struct {
	wait.Clock
	l   *lab
	cut func()
}

func (c interruptClock) Sleep(ctx context.Context, d time.Duration) error {
	if len(c.l.Fake.DownNodes()) > 0 {
		c.cut()
	}
	return c.Clock.Sleep(ctx, d)
}

func TestRollingUpdateRebootsOnceAfterAnInterrupt(t *testing.T) {
	testkit.Slow(t)
	l := newRollingLab(t, pvesim.V93)
	w := l.watch()
	ctx, cancel := context.WithCancel(t.Context())
	l.Cluster.Clock = interruptClock{w, l, cancel}
	if _, err := Run(ctx, l.Cluster, Update{Reboot: RebootAlways}); err == nil {
		t.Fatal("the run was not cut off")
	}
	l.Restart()
	l.Cluster.Clock = w
	if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAlways}); err != nil {
		t.Fatal(err)
	}
	l.updated(w)
	boots := slices.DeleteFunc(l.Writes(), func(w string) bool { return !strings.Contains(w, "systemctl reboot") })
	if len(boots) != 3 || len(w.down) != 3 {
		t.Errorf("%v were down; want one reboot of each of the 3 nodes:\n%s", w.down, strings.Join(boots, "\n"))
	}
}

func TestOperationsThroughPvesh(t *testing.T) {
	testkit.Slow(t)
	for _, v := range operatelab.SampledReleases(t) {
		t.Run(string(v), func(t *testing.T) {
			l := newRollingLab(t, v)
			l.World.BySSH = true
			l.Restart()
			w := l.watch()
			if s, err := status.Read(t.Context(), l.Cluster); err != nil || !s.OK() {
				t.Errorf("status: %v, %+v", err, s)
			}
			if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAuto}); err != nil {
				t.Fatal(err)
			}
			l.updated(w)
		})
	}
}

// damageList makes the list of a node's maintenance unreadable, and returns its path.
func (l *lab) damageList(node string) string {
	file := "/etc/pve/priv/quorate-maintenance-" + node + ".json"
	if err := operation.WriteSaved(l.T.Context(), l.Cluster, file, "not a list"); err != nil {
		l.T.Fatal(err)
	}
	return file
}

func TestAnUnreadableListThatTheUpdateDoesNotNeedIsAWarning(t *testing.T) {
	testkit.Slow(t)
	for _, node := range []string{"pve1", "pve3"} { // not updated; updated without a reboot
		t.Run(node, func(t *testing.T) {
			l := newRollingLab(t, pvesim.V93)
			file := l.damageList(node)
			r, err := Run(t.Context(), l.Cluster, Update{Nodes: []string{"pve3"}})
			if err != nil {
				t.Fatal(err)
			}
			warning := "! cannot check whether an earlier maintenance of " + node + " left guests off: read " + file + ": the file is damaged"
			if text := r.Text(); !r.OK() || !strings.Contains(text, "the update took") || !strings.Contains(text, warning) {
				t.Errorf("OK is %t:\n%s", r.OK(), text)
			}
			if err := operation.RemoveSaved(t.Context(), l.Cluster, file); err != nil {
				t.Fatal(err)
			}
			l.WantNoSavedState()
		})
	}
}

func TestAnUnreadableListOfANodeInMaintenanceIsAnError(t *testing.T) {
	l := newRollingLab(t, pvesim.V93)
	v := &nodeRun{NodeUpdate: &NodeUpdate{Node: "pve2"}, c: l.Cluster, saved: &savedUpdate{}}
	if err := v.enterMaintenance(t.Context(), l.State()); err != nil {
		t.Fatal(err)
	}
	file := l.damageList("pve2")
	if err := v.leaveMaintenance(t.Context(), l.State()); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("got %v", err)
	}
}
