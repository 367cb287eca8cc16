package drill

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func shortLoad() Storage { return Storage{Rate: 20, Time: time.Minute} }

func TestStorageDrill(t *testing.T) {
	testkit.Slow(t)
	onSampledReleases(t, func(t *testing.T, w *guestLab) {
		o := shortLoad()
		o.Node = "pve2"
		o.Budget = operation.Budget{budgetRest: 3 * time.Millisecond, budgetLoad: 11 * time.Millisecond}
		r, err := RunStorage(t.Context(), w.Cluster, o)
		if err != nil {
			t.Fatal(err)
		}
		if r.OK() || len(r.Failed) > 0 || len(r.Over) != 1 || w.Fake.DrillLoadTime() != time.Minute {
			t.Errorf("after a load of %s: %+v", w.Fake.DrillLoadTime(), *r)
		}
		wantTexts(t, r.Text(), "FAIL rest 3.4ms", "ok load 10.2ms", "from pve2", "wrote 20.0 MiB/s", "OVER BUDGET: rest: 3.4ms, budget 3ms")
		json, html, _ := formats(t, r)
		wantTexts(t, json, `"underLoad": { "count": 3000`, `"limitBytesPerSecond": 20971520`)
		wantTexts(t, html, "Failed: latency of vm-storage")
		w.wantImages(t, 0)
	})
}

func TestLoadStopsIfTheClusterBecomesUnhealthy(t *testing.T) {
	testkit.Slow(t)
	const atRest, underLoad = "measure at rest", "MiB/s for"
	slowOps := func(w *guestLab) {
		if err := w.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"SLOW_OPS": "3 slow ops"}); err != nil {
			w.T.Fatal(err)
		}
	}
	for _, tt := range []struct {
		name, at string
		fault    func(*guestLab)
		want     string
		longest  time.Duration
	}{
		{"before the load", atRest, slowOps, "Ceph is HEALTH_WARN (SLOW_OPS)", 0},
		{"slow requests", underLoad, slowOps, "Ceph is HEALTH_WARN (SLOW_OPS)", 6 * time.Second},
		{"an OSD stops", underLoad, func(w *guestLab) { w.Fake.RunCommand(2, "systemctl stop ceph-osd@4", "") }, "OSD_DOWN", 6 * time.Second},
		{"Ceph does not answer", underLoad, func(w *guestLab) {
			w.Fake.Inject(pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 500, Reason: "got timeout"})
		}, "unknown for 10s", 16 * time.Second},
		{"the writer dies", underLoad, func(w *guestLab) { w.Fake.KillWriters() }, "the writer has died", 6 * time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newGuestLab(t, pvesim.V93)
			clock := &faultClock{Clock: w.Cluster.Clock, fault: func() { tt.fault(w) }}
			w.Cluster.Clock = clock
			w.OnEvent(tt.at, func() { clock.left = 5 })
			r, err := RunStorage(t.Context(), w.Cluster, shortLoad())
			if err != nil {
				t.Fatal(err)
			}
			if r.OK() || !strings.Contains(r.Load.Stopped, tt.want) || w.Fake.DrillLoadTime() > tt.longest {
				t.Errorf("after a load of %s:\n%s", w.Fake.DrillLoadTime(), r.Text())
			}
		})
	}
}

func TestInterruptedLoadEndsAtOnce(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	clock := &faultClock{Clock: w.Cluster.Clock, fault: cancel}
	w.Cluster.Clock = clock
	w.OnEvent("MiB/s for", func() { clock.left = 5 })
	_, err := RunStorage(ctx, w.Cluster, shortLoad())
	if operation.ExitCode(err, nil) != operation.ExitInterrupted || w.Fake.DrillLoadTime() > 5*time.Second {
		t.Errorf("%v, after a load of %s", err, w.Fake.DrillLoadTime())
	}
	w.wantImages(t, 0)
}

func TestStorageDrillIsRefused(t *testing.T) {
	w := newGuestLab(t, pvesim.V93)
	refused := func(o Storage, why string) {
		t.Helper()
		if _, err := RunStorage(t.Context(), w.Cluster, o); err == nil || !strings.Contains(err.Error(), why) || len(w.Writes()) > 0 {
			t.Errorf("%v, and the changes %q; want %q", err, w.Writes(), why)
		}
	}
	refused(Storage{Rate: 0, Time: time.Minute}, "from 1 to 500")
	refused(Storage{Rate: 501, Time: time.Minute}, "from 1 to 500")
	refused(Storage{Rate: 1, Time: time.Hour}, "from 5s to 10m")
	refused(Storage{Rate: 1, Time: time.Minute, Storage: "local"}, "use one of vm-storage")
	refused(Storage{Rate: 1, Time: time.Minute, Node: "pve9"}, "no node pve9")
	w.LoseNode(3)
	refused(shortLoad(), "pve3 is offline")
}
