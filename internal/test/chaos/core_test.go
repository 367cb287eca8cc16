package chaos

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// checkCore checks that the core alone fires a critical alert for a guest that stays off, and none where the full set has none.
func (r *rowResult) checkCore(t *testing.T) {
	t.Logf("a guest stays off: %t; the core fires %v", r.row.leavesGuestOff(), r.coreAlerts)
	critical := where(r.coreAlerts, func(a coreAlert) bool { return a.severity == "critical" && a.at <= r.row.repairAt() })
	inFullSet := where(r.row.alerts, func(a wantedAlert) bool { return a.severity == "critical" })

	switch {
	case r.row.leavesGuestOff() && critical == nil:
		t.Error("a guest stays off without a critical alert of the core")
	case critical != nil && inFullSet == nil:
		t.Errorf("only the core has a critical alert: %v", critical)
	}
}

// These faults of storages make guests hang.
func TestTheCoreReportsGuestsThatHang(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := testBundle(t)
	for fault, want := range map[kind]string{
		pgsPeering:  "CephPGsInactive",
		osdFull:     "CephHealthError",
		poolFull:    "CephPoolFull",
		unfound:     "CephObjectsUnfound",
		cephPaused:  "CephIOPaused",
		firewalled:  "CephNodeCutOff",
		storageAway: "GuestStorageLost",
	} {
		t.Run(string(fault), func(t *testing.T) {
			cluster := shape{nodes: 3, guestsPerNode: 2, osdsPerNode: 2, links: 2, ha: true, master: 1, bootTime: time.Minute, setup: outsidePlain}
			a := actionNamed(string(fault))
			if !a.fits(cluster) {
				cluster.osdsPerNode = 0
			}
			if a.needs != nil {
				a.needs(&cluster)
			}

			const lasts = 17 * time.Minute
			p := plan{seed: 2, shape: cluster, events: []event{{at: warmUp, lasts: lasts, action: a.name, pick: 6}}, aftermath: lasts}
			fired := play(t, b, p, options{core: true, skipViews: true, until: warmUp + lasts}).coreAlerts
			t.Logf("the core fires %v", fired)
			if where(fired, func(a coreAlert) bool { return a.name == want }) == nil {
				t.Errorf("%s does not fire", want)
			}
			if fault != storageAway && where(fired, func(a coreAlert) bool { return a.name == "GuestStorageLost" }) != nil {
				t.Error("a fault of Ceph also fires GuestStorageLost")
			}
		})
	}
}
