package prom

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
)

func TestOnlyTheAlertThatPrometheusNoLongerEvaluatesIsStale(t *testing.T) {
	got := cluster.AlertState{Alerts: []cluster.Alert{{Code: "DiskHot", Node: "pve1"}, {Code: "DiskHot", Node: "pve2"}}}
	addSight(&got, model.Vector{
		{Metric: model.Metric{"part": "stale", "alertname": "DiskHot", "subject": "hardware", "node": "pve2"}},
		{Metric: model.Metric{"part": "answering", "node": "pve1"}},
		{Metric: model.Metric{"part": "missed node", "node": "pve2"}},
	})
	want := cluster.AlertState{
		Alerts: []cluster.Alert{{Code: "DiskHot", Node: "pve1", Topic: "hardware"}, {Code: "DiskHot", Node: "pve2", Topic: "hardware", Stale: true}},
		Sight:  cluster.Sight{Answering: []string{"pve1"}, MissedNodes: []string{"pve2"}},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestAPagerThatHasJustStartedIsTheSecondChoice(t *testing.T) {
	starting := &cluster.AlertState{}
	addSight(starting, model.Vector{{Metric: model.Metric{"part": "starting"}}})
	running, broken := &cluster.AlertState{}, &cluster.AlertState{Broken: "no Alertmanager"}
	if Best([]*cluster.AlertState{starting, running}) != running {
		t.Error("it comes before a pager that has run for long")
	}
	if Best([]*cluster.AlertState{nil, broken, starting}) != starting {
		t.Error("it comes after a broken pager")
	}
}
