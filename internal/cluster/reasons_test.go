package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

func TestOnlyTheCurrentBootOfANodeIsShown(t *testing.T) {
	now := time.Unix(100000, 0)
	fence := Boot{Node: "pve1", At: now.Add(-time.Hour), Why: bootreason.SummaryOf("ha_watchdog", "", "read")}
	freeText := fence
	freeText.Why.Before = "a log line"
	for name, tt := range map[string]struct {
		boot Boot
		node Node
		want bool
	}{
		"it is current":             {fence, Node{Name: "pve1", Online: true, Uptime: 3590}, true},
		"the node has booted since": {fence, Node{Name: "pve1", Online: true, Uptime: 60}, false},
		"the node is offline":       {fence, Node{Name: "pve1", Uptime: 3590}, false},
		"another node":              {fence, Node{Name: "pve2", Online: true, Uptime: 3590}, false},
		"an unknown value":          {freeText, Node{Name: "pve1", Online: true, Uptime: 3590}, false},
	} {
		s := State{At: now, Pager: &Pager{Boots: []Boot{tt.boot}}, Nodes: []Node{tt.node}}
		if text := s.nodeSection().Lines[0].Text; strings.Contains(text, "last boot: reset by the HA watchdog") != tt.want {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestAnEventIsARiskAndNoProblem(t *testing.T) {
	s := State{Pager: &Pager{Alerts: []Alert{
		{Code: NodeRebootedUnexpectedly, Severity: Warning, Node: "pve1", Summary: "reset", Firing: true},
		{Code: WatchdogNearlyExpired, Severity: Warning, Node: "pve1", Summary: "nearly", Firing: true},
	}}}
	if v := s.withAlerts(Verdict{}); !v.Healthy() || len(v.Risks) != 2 || !slices.Equal(v.Risks[0].Alerts, []Code{NodeRebootedUnexpectedly}) {
		t.Errorf("%+v", v)
	}
}

func TestAProblemOfAGuestHasItsLastFailure(t *testing.T) {
	kill := NewGuestFailure("qemu/100", "pve1", OutOfMemory, time.Unix(10, 0))
	start := NewGuestFailure("qemu/100", "pve1", "storage", time.Unix(20, 0))
	for want, failures := range map[string][]GuestFailure{
		"off (the kernel of pve1 killed it for lack of memory)":       {kill},
		"off (its start on pve1 failed, class of the error: storage)": {kill, start},
		"off (its start on pve1 failed)":                              {NewGuestFailure("qemu/100", "pve1", pve.OtherStartError, time.Unix(20, 0))},
		"off":                                                         {NewGuestFailure("qemu/100", "pve2", "storage", time.Unix(20, 0)), NewGuestFailure("qemu/101", "pve1", "lock", time.Unix(20, 0))},
	} {
		s := State{Guests: []pve.Guest{{VMID: 100, Kind: "qemu", Node: "pve1", Status: "stopped"}}, GuestFailures: failures}
		problems := []Problem{{Code: GuestDown, Subject: "vm:100", Text: "off"}}
		if s.addGuestReasons(problems); problems[0].Text != want {
			t.Errorf("%q, want %q", problems[0].Text, want)
		}
	}
}
