package drill

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (m *guestLab) armed(node int) bool {
	exit, _, _ := m.Fake.RunCommand(node, "systemctl is-active quorate-drill-undo.timer", "")
	return exit == 0
}

func TestOSDDrill(t *testing.T) {
	onSampledReleases(t, func(t *testing.T, w *guestLab) {
		r, err := OSDDown(t.Context(), w.Cluster, 4, operation.Budget{phaseDown: 2 * time.Second, phaseClean: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("\n%s", r.Text())
		if !r.OK() || r.What != "osd.4 of pve2" {
			t.Errorf("%+v", *r)
		}
		// In the simulator, the monitors notice a stopped OSD immediately, and an OSD needs 2 s to start.
		for name, want := range map[string]time.Duration{phaseDown: 0, phaseDegraded: 0, phaseUp: effectTime + 2*time.Second, phaseClean: effectTime + 2*time.Second} {
			if got := r.after(name); got == nil || (got.Duration()-want).Abs() > time.Second {
				t.Errorf("%s after %v, want %s", name, got, want)
			}
		}
		if w.armed(2) || len(w.Fake.SSHErrors()) > 0 {
			t.Errorf("the switch is armed: %v; unknown commands %q", w.armed(2), w.Fake.SSHErrors())
		}
	})
}

func TestADrillWaitsForNoHealthCheckThatIsHarmlessOrAccepted(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	checks := map[string]string{"BLUESTORE_SLOW_OP_ALERT": "1 OSD(s) experiencing slow operations", "OSD_NEARFULL": "1 nearfull osd(s)"}
	if err := w.Fake.SetCephHealth("HEALTH_WARN", checks); err != nil {
		t.Fatal(err)
	}

	began := w.Cluster.Clock.Now()
	r, err := OSDDown(t.Context(), w.Cluster, 4, nil, "OSD_NEARFULL")
	if took := w.Cluster.Clock.Now().Sub(began); err != nil || !r.OK() || took > 3*time.Minute {
		t.Errorf("after %s of the simulated clock: %v, %+v", took, err, r)
	}
}

func TestOSDDrillsDoNotReachTheStartLimitOfSystemd(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	for run := 1; run <= 4; run++ {
		if r, err := OSDDown(t.Context(), w.Cluster, 4, nil); err != nil || !r.OK() {
			t.Fatalf("run %d: %v, %+v", run, err, r)
		}
	}
}

func TestLinkDrill(t *testing.T) {
	onSampledReleases(t, func(t *testing.T, w *guestLab) {
		r, err := LinkDown(t.Context(), w.Cluster, "pve3", 1, operation.Budget{phaseDown: 2 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("\n%s", r.Text())
		if !r.OK() || r.Observer == "pve3" || r.after("lost") != nil {
			t.Errorf("%+v", *r)
		}
		for name, want := range map[string]time.Duration{phaseDown: 0, phaseUp: effectTime} {
			if got := r.after(name); got == nil || (got.Duration()-want).Abs() > time.Second {
				t.Errorf("%s after %v, want %s", name, got, want)
			}
		}
		if w.armed(3) || len(w.Fake.SSHErrors()) > 0 {
			t.Errorf("the switch is armed: %v; unknown commands %q", w.armed(3), w.Fake.SSHErrors())
		}
	})
}

func TestOSDAndLinkDrillsAreRefused(t *testing.T) {
	osd := func(id int) func(context.Context, *guestLab) error {
		return func(ctx context.Context, w *guestLab) error { _, err := OSDDown(ctx, w.Cluster, id, nil); return err }
	}
	link := func(node string, n int) func(context.Context, *guestLab) error {
		return func(ctx context.Context, w *guestLab) error {
			_, err := LinkDown(ctx, w.Cluster, node, n, nil)
			return err
		}
	}
	for _, tt := range []struct {
		name string
		do   func(t *testing.T, w *guestLab)
		run  func(context.Context, *guestLab) error
		why  string
	}{
		{"no such OSD", nil, osd(99), "Ceph has no osd.99"},
		{"a stopped OSD", func(_ *testing.T, w *guestLab) { w.Fake.RunCommand(2, "systemctl stop ceph-osd@4", "") }, osd(4), "not up and in"},
		{"Ceph is not healthy", func(_ *testing.T, w *guestLab) { w.Fake.RunCommand(2, "systemctl stop ceph-osd@4", "") }, osd(0), "OSD_DOWN"},
		{"no SSH to the OSD's node", func(_ *testing.T, w *guestLab) {
			w.Fake.Inject(pvesim.Rule{Command: "boot_id", Node: 2, Status: 1, Reason: "no login"})
		}, osd(4), "the drill needs SSH to pve2"},
		{"no such link", nil, link("pve3", 5), "no link 5 on this node; its links are [0 1]"},
		{"no such node", nil, link("pve9", 0), "the cluster has no node pve9"},
		{"an offline node", func(t *testing.T, w *guestLab) { w.LoseNode(2) }, link("pve3", 0), "pve2 is offline"},
		{"the other link is down", func(t *testing.T, w *guestLab) {
			cut := nodes.CutCorosync(1)
			if exit, _, stderr := w.Fake.RunCommand(1, cut.String(), string(cut.Stdin)); exit != 0 {
				t.Fatal(stderr)
			}
		}, link("pve3", 0), "pve1 is connected on no other link"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newGuestLab(t, pvesim.V93)
			if tt.do != nil {
				tt.do(t, w)
			}
			before := len(w.Writes())
			err := tt.run(t.Context(), w)
			var refused *operation.RefusedError
			if !errors.As(err, &refused) || !strings.Contains(err.Error(), tt.why) {
				t.Errorf("%v; want a refusal with %q", err, tt.why)
			}
			if n := len(w.Writes()) - before; n > 0 {
				t.Errorf("%d writes were sent", n)
			}
		})
	}
}

func TestFailureEndsAfterAnInterruptedDrill(t *testing.T) {
	testkit.Slow(t)
	t.Run("interrupted", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		w.OnEvent("(down)", cancel)
		_, err := OSDDown(ctx, w.Cluster, 4, nil)
		if err == nil || operation.ExitCode(err, nil) != operation.ExitInterrupted || !strings.Contains(err.Error(), "the failure was ended") {
			t.Errorf("%v, exit code %d", err, operation.ExitCode(err, nil))
		}
		if w.armed(2) {
			t.Error("the switch is armed")
		}
		w.upAfter(t, 10*time.Second)
	})
	t.Run("the undo command fails", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		for range 2 { // both attempts; the first command that names it arms the switch
			w.Fake.Inject(pvesim.Rule{Command: "systemctl start ceph-osd@4", Nth: 2, Status: 1, Reason: "Job failed"})
		}
		_, err := OSDDown(t.Context(), w.Cluster, 4, nil)
		if err == nil || operation.ExitCode(err, nil) != operation.ExitPartial || !strings.Contains(err.Error(), "a timer on pve2 ends it, within 10m0s") {
			t.Errorf("%v", err)
		}
		w.upAfter(t, nodes.DrillTime)
	})
	t.Run("another drill runs", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		if exit, _, stderr := w.Fake.RunCommand(2, nodes.ArmDrillUndo(nodes.MendCorosync()).String(), ""); exit != 0 {
			t.Fatal(stderr)
		}
		_, err := OSDDown(t.Context(), w.Cluster, 4, nil)
		if err == nil || !strings.Contains(err.Error(), "already loaded") || !strings.Contains(err.Error(), "the drill did not start") {
			t.Errorf("%v", err)
		}
		if !w.armed(2) {
			t.Error("the other's switch was disarmed")
		}
	})
	t.Run("the program is killed", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		for _, c := range []nodes.Command{nodes.ArmDrillUndo(nodes.MendCorosync()), nodes.CutCorosync(1)} {
			if exit, _, stderr := w.Fake.RunCommand(3, c.String(), string(c.Stdin)); exit != 0 {
				t.Fatal(stderr)
			}
		}
		linked := func() bool {
			links, err := w.Cluster.ReadLinks(t.Context(), "pve1")
			if err != nil {
				t.Fatal(err)
			}
			return slices.Contains(links, operation.CorosyncLink{Link: cluster.Link{Peer: "pve3", Number: "1"}, Connected: true})
		}
		if linked() {
			t.Error("the link is not cut")
		}
		w.Fake.Advance(nodes.DrillTime + time.Second)
		if !linked() {
			t.Error("its switch has not mended it")
		}
	})
}

// upAfter checks that all OSDs are up after some time.
func (w *guestLab) upAfter(t *testing.T, d time.Duration) {
	t.Helper()
	w.Fake.Advance(d)
	s, err := w.Cluster.ReadState(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if s.Ceph.Up != s.Ceph.Num {
		t.Errorf("%d of %d OSDs are up", s.Ceph.Up, s.Ceph.Num)
	}
}

func TestFirewallRulesOfALink(t *testing.T) {
	for want, got := range map[string]nodes.Command{"udp dport 5404-5412 drop": nodes.CutCorosync(), "udp dport { 5406 } drop": nodes.CutCorosync(1)} {
		if n := strings.Count(string(got.Stdin), want); n != 1 {
			t.Errorf("%q stands %d times in\n%s", want, n, got.Stdin)
		}
	}
}
