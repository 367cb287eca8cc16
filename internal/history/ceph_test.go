package history

import (
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAMergeOfPGsIsNoOutage(t *testing.T) {
	testkit.Slow(t)
	n := night{begin: time.Date(2026, 3, 4, 2, 0, 0, 0, time.Local)}
	n.add(`up{job="proxmox",instance="pve1:9921"}`, at(0, 1))
	n.add(`quorate:node_up{node="pve1"}`, at(0, 1))
	// An outage at 02:05 without the exporter's judgement, a merge at 02:20, and PGs that hang in peering at 02:40.
	n.add(`cluster:ceph_pg_inactive:sum`, at(0, 0), at(5, 9), at(8, 0), at(20, 2), at(30, 0), at(40, 9), at(45, 0))
	n.add(`quorate_ceph_pgs_unavailable{instance="pve1:9921"}`, at(15, 0), at(41, 9), at(45, 0))

	events, err := eventsOf(t.Context(), prom.Client{Prometheus: n.serve(t), HTTPClient: http.DefaultClient}, n.begin, n.begin.Add(59*time.Minute))
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, e := range events {
		if e.Kind == "ceph" && e.End != nil {
			got = append(got, e.Start.Local().Format("15:04-")+e.End.Local().Format("15:04"))
		}
	}
	if d := cmp.Diff([]string{"02:05-02:08", "02:40-02:45"}, got); d != "" {
		t.Error(d)
	}
}
