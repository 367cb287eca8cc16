package collector

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
)

func TestANodeWithoutCopiesKeepsTheForecastsThatOnlyItCanMake(t *testing.T) {
	device := forecast.Issue{Code: cluster.LocalPath, Unless: forecast.NeededNodes{Nodes: []string{"pve2", "pve3"}, Needed: 2}}
	var m Metrics
	m.addForecast(forecast.Loss{Guests: []forecast.Guest{
		{Guest: cluster.Guest{ID: "ct:200"}, HA: true, Here: forecast.StaysOff, Reasons: []forecast.Issue{device}},
		{Guest: cluster.Guest{ID: "ct:201"}, HA: true, Here: forecast.Starts},
		{Guest: cluster.Guest{ID: "ct:202"}, HA: true, Here: forecast.OutcomeUnknown},
		{Guest: cluster.Guest{ID: "ct:203"}, HA: true, Reasons: []forecast.Issue{{Code: cluster.LocalDisk}}},
	}}, "pve6")
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	facts := NewMetricSet(families)
	for _, tt := range []struct {
		family      *Family
		label, want string
	}{
		{guestFailover, "id", "map[lxc/200:1 lxc/201:1]"},
		{guestFailoverIssue, "id", "map[lxc/200:1]"},
		{guestFailoverBlocked, "id", "map[lxc/200:1 lxc/201:0]"},
		{guestFailoverNeeded, "target", "map[pve2:2 pve3:2]"},
	} {
		omitCommonForecasts(facts, tt.family)
		if got := fmt.Sprint(facts.By(tt.family.Name, tt.label)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.family.Name, got, tt.want)
		}
	}
}
