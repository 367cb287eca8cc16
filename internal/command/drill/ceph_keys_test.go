package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestChecksAboutKeyTypesDoNotStopADrill(t *testing.T) {
	testkit.Slow(t)
	raise := func(t *testing.T, w *guestLab) {
		if err := w.Fake.UpdateCephMonitors(); err != nil {
			t.Error(err)
		}
	}
	t.Run("OSD", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		raise(t, w)
		r, err := OSDDown(t.Context(), w.Cluster, 4, nil)
		if err != nil || !r.OK() {
			t.Fatalf("%v: %+v", err, r)
		}
	})
	t.Run("node, and they appear during it", func(t *testing.T) {
		w, _ := newDrillLab(t, pvesim.V93, time.Minute)
		w.OnEvent("reset the node", func() { raise(t, w) })
		r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Way: WayHard}))
		if err != nil || !r.OK() || len(r.Left) > 0 {
			t.Fatalf("%v: %+v", err, r)
		}
	})
	t.Run("load, and they appear during it", func(t *testing.T) {
		w := newGuestLab(t, pvesim.V93)
		w.OnEvent("MiB/s for", func() { raise(t, w) })
		r, err := RunStorage(t.Context(), w.Cluster, shortLoad())
		if err != nil || r.Load.Stopped != "" {
			t.Fatalf("%v: %+v", err, r)
		}
	})
}

func TestChecksAboutKeyTypesDoNotHideThatAWarningBecomesAnError(t *testing.T) {
	with := func(severity string) view {
		s := &pve.CephStatus{}
		s.Health.Status = "HEALTH_ERR"
		s.Health.Checks = map[string]pve.CephCheck{
			"AUTH_INSECURE_SERVICE_TICKETS": {Severity: "HEALTH_ERR"},
			"PG_DAMAGED":                    {Severity: severity},
		}
		return view{ceph: s}
	}
	if got := describeDeterioration(with("HEALTH_WARN"), with("HEALTH_ERR")); got != "Ceph is HEALTH_ERR" {
		t.Errorf("got %q", got)
	}
}
