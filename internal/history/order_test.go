package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/model"
)

// The rule for the HA state lags, so Prometheus sees the end of the fence only after the first guest has moved.
func TestTheFenceIsAboveTheRestartsAndEachHasItsOwnTime(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve3"}`, at(0, 1), at(10, 0), at(30, 1))
	n.add(`cluster_node_state:pve_ha_state:max{node="pve3",state="fence"}`, at(11, 1), at(14.25, 0))
	n.guest(100, "web", "pve3", "pve1", 13.75, at(0, 1))
	n.guest(101, "db", "pve3", "pve1", 13.75, at(0, 1), at(13.75, 0), at(15, 1))
	for _, id := range []string{"qemu/100", "qemu/101"} {
		n.add(fmt.Sprintf(`pve_ha_state{id=%q,state="started"}`, id), at(0, 1))
	}
	n.expect(t, `
02:10  20m 0s       pve3 lost contact with the cluster
02:10  3m 45s         guests off or unreachable: vm:100 (web) (under HA)
02:10  5m 0s          guests off or unreachable: vm:101 (db) (under HA)
02:13                 HA fenced pve3
02:13                 HA restarted vm:100 (web) on pve1
02:15                 HA restarted vm:101 (db) on pve1
`)
}

func TestAlertsOfTwoNodesHaveTheirOwnTimes(t *testing.T) {
	n := newNight(t)
	const alert = `ALERTS{alertname="NodeRebootedUnexpectedly",severity="warning",subject="boot",alertstate="firing",node=%q}`
	n.add(fmt.Sprintf(alert, "pve1"), at(10, 1))
	n.add(fmt.Sprintf(alert, "pve10"), at(11, 1))
	n.add(fmt.Sprintf(alert, "pve2"), at(11, 1))
	n.expect(t, `
02:10  50m 0s …     alert NodeRebootedUnexpectedly for pve1
02:11  49m 0s …     alert NodeRebootedUnexpectedly for pve2, pve10
`)
}

func TestAnEffectAfterAnotherEventStaysInTheGroupOfItsLoss(t *testing.T) {
	start := time.Date(2026, 3, 4, 2, 0, 0, 0, time.UTC)
	events := ordered([]Event{
		{Start: start, Kind: "node", Text: "lost", node: "pve3"},
		{Start: start.Add(-scrapeInterval), Kind: "ceph", Text: "down", node: "pve3"},
		{Start: start.Add(4 * time.Minute), Kind: "ha", Text: "fenced", node: "pve3", lostAt: start},
		{Start: start.Add(time.Minute), Kind: "task", Text: "failed"},
	})

	var list []string
	for _, e := range events {
		list = append(list, fmt.Sprint(e.Text, " ", e.Start.Sub(start), " ", e.Effect))
	}
	if d := cmp.Diff([]string{"lost 0s false", "down 0s true", "failed 1m0s false", "fenced 4m0s false"}, list); d != "" {
		t.Error(d)
	}
	if groups := Groups(events); len(groups) != 2 || len(groups[0]) != 3 || groups[1][0].Text != "failed" {
		t.Errorf("the groups are %+v", groups)
	}
}

// After a time without data, a fence is seen two steps later than the guests on their new nodes.
func TestTheFenceIsNoLaterThanAMoveInALongPeriod(t *testing.T) {
	moved := time.Date(2026, 3, 4, 2, 20, 0, 0, time.UTC)
	outage := span{labels: model.Metric{"node": "pve3"}, from: moved.Add(-10 * time.Minute)}
	b := &builder{reader: newReader(nil, moved.AddDate(0, 0, -30), moved), fences: []int{0}}
	b.events = []Event{newFailoverStep(outage, moved.Add(2*b.step), "HA fenced pve3")}

	b.placeFenceBefore(moved, outage)
	if fenced := b.events[0].Start; !fenced.Equal(moved) {
		t.Errorf("the fence is at %s, and the move at %s", fenced, moved)
	}
}
