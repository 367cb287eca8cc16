package drill

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (w *guestLab) setPolicy(t *testing.T, policy string) {
	t.Helper()
	if err := w.Cluster.Nodes.API("pve1").Do(t.Context(), "PUT", "/cluster/options", pve.Params{"ha": "shutdown_policy=" + policy}, nil); err != nil {
		t.Fatal(err)
	}
}

func (w *guestLab) runDrill(t *testing.T, n NodeDown) *DrillReport {
	t.Helper()
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(n))
	if err != nil {
		t.Fatal(err)
	}
	if unknown := w.Fake.SSHErrors(); len(unknown) > 0 {
		t.Errorf("unknown commands %q", unknown)
	}
	return r
}

func TestShutdownFollowsThePolicyOfHA(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		policy string
		drill  NodeDown
		runs   bool
		want   string
		order  []string
	}{
		{"", NodeDown{VM: true}, true, "conditional: HA stops the guests, and starts them", []string{phaseOffline, phaseRecovery, phaseStarted}},
		{"migrate", NodeDown{VM: true}, true, "all HA guests of the node run on other nodes", nil},
		{"freeze", NodeDown{LoseGuests: true}, false, "- vm:111 (b) not seen HA state freeze on pve3", []string{phaseFrozen, phaseOffline}},
	} {
		t.Run(tt.policy, func(t *testing.T) {
			w, _ := newDrillLab(t, operatelab.SampledReleases(t)[0], time.Minute)
			if tt.policy != "" {
				w.setPolicy(t, tt.policy)
			}
			tt.drill.Way = WayShutdown
			r := w.runDrill(t, tt.drill)
			wantTexts(t, r.Text(), tt.want, "NEXT STEP: turn on pve3")
			if _, runs := w.Fake.GuestNode(111); !r.OK() || runs != tt.runs || w.Fake.Hears(1, 3) {
				t.Fatalf("vm:111 runs: %v\n%s", runs, r.Text())
			}
			for i := 1; i < len(tt.order); i++ {
				if *r.after(tt.order[i-1]) >= *r.after(tt.order[i]) {
					t.Errorf("%s is not before %s:\n%s", tt.order[i-1], tt.order[i], r.Text())
				}
			}
			if at := r.after(phaseRecovery); at != nil && *at-*r.after(phaseOffline) > 80 {
				t.Errorf("HA has waited for a lock that the node had released:\n%s", r.Text())
			}
			if last := w.wantRecord(t, "node-down", pve.DrillPassed).Last; last.Way != WayShutdown {
				t.Errorf("%+v", last)
			}
		})
	}
}

func TestNewWaysAreRefused(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	refused := func(n NodeDown, why string) {
		t.Helper()
		before := len(w.Writes())
		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(n))
		if err == nil || !strings.Contains(err.Error(), why) || len(w.Writes()) > before {
			t.Errorf("%v, and the changes %q; want %q", err, w.Writes()[before:], why)
		}
	}
	refused(NodeDown{Way: "gently"}, `unknown way "gently"`)
	w.Fake.Inject(pvesim.Rule{Command: "nft --check", Status: 1, Reason: "Operation not supported"})
	refused(NodeDown{Way: WayDisconnect}, "pve3 cannot load the firewall rules")
	w.setPolicy(t, "freeze")
	refused(NodeDown{Way: WayShutdown}, "stay off until pve3 is back: vm:110 (a), vm:111 (b)")
	refused(NodeDown{Way: WayShutdown, Golden: true, LoseGuests: true}, "the test VM would not start on another node")
	w.setPolicy(t, "migrate")
	w.Fake.AddNodeAffinity("only3", map[string]int{"pve3": 1}, true, "vm:111")
	refused(NodeDown{Way: WayShutdown, Accept: []string{"failover"}}, "vm:111 (b) cannot move, so the shutdown would hang")
}

func TestShutdownExpectsNoCriticalAlert(t *testing.T) {
	testkit.Slow(t)
	for fires, want := range map[string]string{
		"NodeAway": "",
		"NodeDown": "the critical alert NodeDown fired too",
	} {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute)
		p := &fakePager{w: w, orderly: fires == "NodeAway"}
		r := w.runDrill(t, NodeDown{Way: WayShutdown, Pager: p.start(t)})
		if r.OK() != (want == "") {
			t.Errorf("with %s:\n%s", fires, r.Text())
		}
		wantTexts(t, r.Text(), fires+" (pve3)", want)
		if silent := strings.Contains(r.Text(), "(pve3), sends no message"); silent != p.orderly {
			t.Errorf("only NodeAway sends no message:\n%s", r.Text())
		}
	}
}

func TestDisconnectedNodeComesBackWithoutHelp(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	w.OnEvent("(fence)", func() {
		if err := w.Cluster.Run(t.Context(), "pve3", nodes.BootID()); err == nil {
			t.Error("the node answers over SSH")
		}
	})
	r := w.runDrill(t, NodeDown{Way: WayDisconnect})
	if r.after(phaseClean) == nil || r.after(phaseDegraded) == nil || (r.after(phaseBack).Duration()-nodes.DisconnectTime).Abs() > 10*time.Second {
		t.Errorf("\n%s", r.Text())
	}
}

func TestDisconnectionEndsWithoutTheDrillAndItsTimer(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.OnEvent("(offline)", func() {
		w.Fake.Inject(pvesim.Rule{Command: "nft delete", Status: 1})
		cancel()
	})
	_, err := RunNodeDown(ctx, w.Cluster, drillPve3(NodeDown{Way: WayDisconnect}))
	if operation.ExitCode(err, nil) != operation.ExitInterrupted || !strings.Contains(err.Error(), "ends without your help after 5m0s") || w.Fake.Hears(1, 3) {
		t.Errorf("%v", err)
	}
	w.wantImages(t, 0)
	if w.Fake.Advance(nodes.DisconnectTime + 10*time.Second); !w.Fake.Hears(1, 3) {
		t.Error("pve3 is not back")
	}
}

func TestLossDuringAMigration(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		name  string
		boot  time.Duration
		fault func(*guestLab)
		ok    bool
		want  []string
	}{
		{"HA fences the node", 4 * time.Minute, nil, true, []string{"ok migration the loss interrupted the migration of vm:102", "ok lock vm:102 (quorate-drill) is no longer locked"}},
		{"the node is back before that", 20 * time.Second, nil, false, []string{"the VM does not run", "FAIL lock vm:102 (quorate-drill) is still locked (migrate)"}},
		{"the migration is faster", 4 * time.Minute, func(w *guestLab) { w.Fake.Advance(9 * time.Second) }, false, []string{"no migration was interrupted"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, _ := newDrillLab(t, operatelab.SampledReleases(t)[0], tt.boot)
			if tt.fault != nil {
				w.OnEvent("reset the node", func() { tt.fault(w) })
			}
			r := w.runDrill(t, NodeDown{Way: WayMigration})
			if at, _ := w.Fake.GuestNode(102); r.OK() != tt.ok || at != "" {
				t.Errorf("the test VM is on %q\n%s", at, r.Text())
			}
			wantTexts(t, r.Text(), tt.want...)
			if r.end.Duration() > 10*time.Minute {
				t.Errorf("the drill has waited for %s", r.end)
			}
		})
	}
}

func TestMigratedVMMustRunAndLeaveNoProcess(t *testing.T) {
	cut := CutMigration{Guest: "vm:102", Target: "pve1", Interrupted: new(true), Node: "pve2", Status: "inmigrate", Lock: new(""), Stray: "4711"}
	r := &DrillReport{Cut: &cut}
	wantTexts(t, r.Text(), "FAIL migration", "its state on pve2 is inmigrate", "FAIL target a QEMU process on pve1", "`kill 4711`")
	cut = CutMigration{Guest: "vm:102", Interrupted: new(true), Unknown: "no route"}
	wantTexts(t, r.Text(), "FAIL lock the state and the lock of vm:102 are unknown: no route")
}
