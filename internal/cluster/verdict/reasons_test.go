package verdict

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

func TestOnlyTheCurrentBootOfANodeIsShown(t *testing.T) {
	now := time.Unix(100000, 0)
	fence := cluster.Boot{Node: "pve1", At: now.Add(-time.Hour), Why: bootreason.SummaryOf("ha_watchdog", "", "read")}
	freeText := fence
	freeText.Why.Before = "a log line"
	for name, tt := range map[string]struct {
		boot cluster.Boot
		node cluster.Node
		want bool
	}{
		"it is current":             {fence, cluster.Node{Name: "pve1", Online: true, Uptime: 3590}, true},
		"the node has booted since": {fence, cluster.Node{Name: "pve1", Online: true, Uptime: 60}, false},
		"the node is offline":       {fence, cluster.Node{Name: "pve1", Uptime: 3590}, false},
		"another node":              {fence, cluster.Node{Name: "pve2", Online: true, Uptime: 3590}, false},
		"an unknown value":          {freeText, cluster.Node{Name: "pve1", Online: true, Uptime: 3590}, false},
	} {
		s := cluster.State{At: now, Nodes: []cluster.Node{tt.node}}
		s.SetAlertState(&cluster.AlertState{Boots: []cluster.Boot{tt.boot}})
		if text := nodeSection(s).Lines[0].Text; strings.Contains(text, "last boot: reset by the HA watchdog") != tt.want {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestAnEventIsARiskAndNoProblem(t *testing.T) {
	s := cluster.State{AlertState: &cluster.AlertState{Alerts: []cluster.Alert{
		{Code: cluster.NodeRebootedUnexpectedly, Severity: cluster.Warning, Node: "pve1", Summary: "reset", Firing: true},
		{Code: cluster.WatchdogNearlyExpired, Severity: cluster.Warning, Node: "pve1", Summary: "nearly", Firing: true},
	}}}
	if v := withAlerts(s, Health{}); !v.Healthy() || len(v.Risks) != 2 || !slices.Equal(v.Risks[0].Alerts, []cluster.Code{cluster.NodeRebootedUnexpectedly}) {
		t.Errorf("%+v", v)
	}
}

func TestAProblemOfAGuestHasItsLastFailure(t *testing.T) {
	kill := cluster.NewGuestFailure("qemu/100", "pve1", cluster.OutOfMemory, time.Unix(10, 0))
	start := cluster.NewGuestFailure("qemu/100", "pve1", "storage", time.Unix(20, 0))
	for want, failures := range map[string][]cluster.GuestFailure{
		"off (the kernel of pve1 killed it for lack of memory)":       {kill},
		"off (its start on pve1 failed, class of the error: storage)": {kill, start},
		"off (its start on pve1 failed)":                              {cluster.NewGuestFailure("qemu/100", "pve1", pve.OtherStartError, time.Unix(20, 0))},
		"off":                                                         {cluster.NewGuestFailure("qemu/100", "pve2", "storage", time.Unix(20, 0)), cluster.NewGuestFailure("qemu/101", "pve1", "lock", time.Unix(20, 0))},
	} {
		s := cluster.State{Guests: []pve.Guest{{VMID: 100, Kind: "qemu", Node: "pve1", Status: "stopped"}}, GuestFailures: failures}
		problems := []cluster.Problem{{Code: cluster.GuestDown, Subject: "vm:100", Text: "off"}}
		if addGuestReasons(s, problems); problems[0].Text != want {
			t.Errorf("%q, want %q", problems[0].Text, want)
		}
	}
}

func TestTheRiskOfAnEventHasItsTime(t *testing.T) {
	s := cluster.State{At: time.Unix(4000, 0).UTC(), AlertState: &cluster.AlertState{Alerts: []cluster.Alert{
		{Code: cluster.NodeRebootedUnexpectedly, Summary: "reset", EventAt: time.Unix(600, 0)},
		{Code: cluster.NodeRebootedUnexpectedly, Summary: "reset"},
		{Code: cluster.WatchdogNearlyExpired, Summary: "nearly", EventAt: time.Unix(3601, 0)},
	}}}
	got, _ := cluster.Sentences(withAlerts(s, Health{}).Risks)
	if want := []string{"reset; it booted at 00:10:00", "reset", "nearly; this last happened at 01:00:01"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
