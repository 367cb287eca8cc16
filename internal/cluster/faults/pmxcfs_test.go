package faults

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

func TestGuestsOfANodeThatIsOnlyInCorosync(t *testing.T) {
	lose := func(n *node) {
		n.waitForToken()
		n.setMembers("pve1", "pve2")
		n.run(time.Minute)
		n.setMembers("pve1", "pve2", "pve3")
	}
	loseOnAllNetworks := func(n *node) {
		n.probes = map[string]bool{"pve2": true, "pve3": false}
		lose(n)
	}
	answers := &cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}}}
	hasBooted := &cluster.AlertState{Sight: cluster.Sight{Answering: []string{"pve3"}, Reset: []string{"pve3"}}}

	for _, c := range []struct {
		name   string
		before func(*node)
		pager  *cluster.AlertState
		want   string
	}{
		{"only the service has stopped", func(*node) {}, nil, "may still run"},
		{"the node was lost", lose, answers, "is probably off"},
		{"the node was dead", loseOnAllNetworks, nil, "is off"},
		{"its exporter reports the boot", lose, hasBooted, "is off"},
		{"this exporter has missed it", (*node).restart, answers, "is in an unknown state"},
	} {
		n := newNode(t)
		c.before(n)

		s := cluster.State{At: n.now, SourceNode: "pve1", Quorate: new(true), Guests: n.guests, HA: &pve.HA{}}
		s.Nodes = []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3"}}
		s.SetVotes(&pve.Votes{Present: 3, Expected: 3, Majority: 2, Members: map[string]int{"pve1": 0, "pve2": 0, "pve3": 0}})
		n.tracker.ObserveRing(n.now, n.ring)
		n.tracker.Observe(Reading{State: s}).AddTo(&s)
		s.SetAlertState(c.pager)

		problems, _ := cluster.Sentences(verdict.Problems(s))
		text := strings.Join(problems, "\n")
		for _, want := range []string{"systemctl status pve-cluster", "1 guest without HA " + c.want, "vm:300 (web)"} {
			if !strings.Contains(text, want) {
				t.Errorf("%s: %q is missing in:\n%s", c.name, want, text)
			}
		}
	}
}

func TestANodeThatBootsWithoutPmxcfsHasNotJoined(t *testing.T) {
	for _, c := range []struct {
		name   string
		before func(*node)
		want   bool
	}{
		{"a boot", (*node).boot, true},
		{"a restart of the exporter", (*node).restart, false},
		{"a step of the clock", func(n *node) { n.own.Boot = n.own.Boot.Add(time.Hour) }, false},
		{"a boot in which pmxcfs has worked", func(n *node) { n.boot(); n.run(time.Second); n.restart() }, false},
	} {
		n := newNode(t)
		c.before(n)

		s := cluster.State{At: n.now, SourceNode: "pve1", Quorate: new(true), Down: []string{"pve-cluster"}}
		if got := n.tracker.Observe(Reading{State: s, BootWithoutStarts: n.own.Boot}).NotJoined; got != c.want {
			t.Errorf("after %s: NotJoined is %t", c.name, got)
		}
	}
}
