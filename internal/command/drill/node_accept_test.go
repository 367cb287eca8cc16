package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestANodeDrillWaitsForCleanPlacementGroupsDespiteAnAcceptedHealthCheck(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	if err := w.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"PG_DEGRADED": "a text"}); err != nil {
		t.Fatal(err)
	}

	r, err := RunNodeDown(t.Context(), w.Cluster, NodeDown{Node: "pve3", Accept: []string{"PG_DEGRADED"}})
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() {
		t.Error(r.Text())
	}
}

func TestAnAcceptedHealthCheckHidesNoDaemonThatStaysDown(t *testing.T) {
	before := &cluster.Ceph{Quorum: []string{"a", "b", "c", "d"}}
	before.Up = 8
	d := &nodeDrill{cephBefore: before, way: way{returns: true}}
	d.accepted = []string{"MON_DOWN", "OSD_DOWN"}

	for want, left := range map[string]struct{ monitors, osds, uncleanPGs int }{
		"": {4, 8, 0},
		"3 of 5 monitors of Ceph are in quorum, and 4 were before": {3, 8, 0},
		"7 of 9 OSDs are up, and 8 were before":                    {4, 7, 0},
		"some placement groups are not active and clean":           {4, 8, 1},
	} {
		now := &pve.CephStatus{Quorum: before.Quorum[:left.monitors]}
		now.MonMap.Num = 5
		now.OSDMap.Num = 9
		now.PGMap.Num = left.uncleanPGs // none has a state
		now.OSDMap.Up = left.osds
		now.Health.Checks = map[string]pve.CephCheck{"MON_DOWN": {Severity: "HEALTH_WARN"}, "OSD_DOWN": {Severity: "HEALTH_WARN"}}
		d.muteAccepted(now.Health.Checks)
		if got := d.cephRecoveryProblem(now); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
