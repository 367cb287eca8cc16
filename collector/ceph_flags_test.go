package collector

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
)

// The status page and quorate_node_loss_tolerated have only the metrics, so each flag must get through them.
func TestTheForecastOfTheExporterHasAllOSDFlags(t *testing.T) {
	snapshot := cephRecorded(t, "../internal/source/ceph/testdata/healthy")
	osds := snapshot.Mon.OSDMap
	var host *ceph.Bucket
	for _, b := range osds.Tree {
		if slices.Contains(b.Children, 0) {
			host = b
		}
	}
	osds.HostFlags = map[string][]string{host.Name: {"nodown"}, "empty": {"noout"}}
	osds.OSDs[1].State = append(osds.OSDs[1].State, "noin")
	flags := ceph.HealthCheck{Severity: "HEALTH_WARN"}
	flags.Summary.Message = "nosnaptrim,nonew flag(s) set"
	snapshot.Mon.Status.Health.Checks = map[string]ceph.HealthCheck{"OSDMAP_FLAGS": flags, "OSD_FLAGS": {Severity: "HEALTH_WARN"}}

	families, err := cephScrape(t, snapshot, nil).Gather()
	if err != nil {
		t.Fatal(err)
	}
	s := NewMetricSet(families).ClusterState(time.Unix(0, 0))
	if got := strings.Join(s.Ceph.Flags, " "); got != "nonew nosnaptrim" || len(s.Ceph.GroupFlags) != 3 || s.Ceph.GroupFlagsUnread {
		t.Errorf("flags: %q and %+v", got, s.Ceph.GroupFlags)
	}

	for _, o := range s.Ceph.OSDs {
		reasons, unknown := forecast.CephLoss(s, forecast.Failure{OSDs: []int{o.ID}, Needed: pve.Bool{Known: true}})
		hangs := len(reasons) == 1 && reasons[0].Code == cluster.HarmfulOSDFlag
		if hangs != slices.Contains(host.Children, o.ID) || unknown != "the OSD flag nonew is set, and its effect is unknown" {
			t.Errorf("osd.%d: %+v, unknown: %s", o.ID, reasons, unknown)
		}
	}
}
