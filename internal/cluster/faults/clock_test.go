package faults

import (
	"encoding/json"
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// setClockBack moves the clock, and the time of the boot with it, a year back.
func (n *node) setClockBack() {
	n.now = n.now.AddDate(-1, 0, 0)
	n.own.Boot = n.own.Boot.AddDate(-1, 0, 0)
}

func (n *node) wantNoFutureFacts() {
	n.t.Helper()
	text, err := json.Marshal([]any{n.facts.Began, n.facts.QuorumLost, n.facts.RingChanged, n.facts.Absences, n.facts.Lost, n.facts.Off, n.facts.Failures})
	if err != nil {
		n.t.Fatal(err)
	}
	for _, found := range regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`).FindAllString(string(text), -1) {
		if at, err := time.Parse(time.RFC3339Nano, found); err != nil || at.After(n.now) {
			n.t.Errorf("%s is in the future: %s", found, text)
		}
	}
}

func TestFaultsStayWithoutTheTimesOfAClockThatWasAhead(t *testing.T) {
	for name, after := range map[string]func(*node){"while it runs": func(*node) {}, "at a restart": (*node).restart} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			port := n.failEvery20Minutes(2, PartState{Part: Part{Kind: Port, Name: "eno2"}, Up: true})
			n.guests[0].Status = "stopped"
			n.waitForToken()
			n.setMembers("pve1", "pve2")
			n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: "active", Updated: n.now}}}
			n.run(2 * time.Minute)

			n.setClockBack()
			after(n)
			n.run(time.Second)
			n.wantNoFutureFacts()
			n.wantPeriods(port.Part, 2)
			if a := n.facts.Absences; len(a) != 1 || a[0].How != cluster.Failed || !a[0].Since.IsZero() {
				t.Errorf("absences %+v, want a failure at an unknown time", a)
			}
			if lost := n.facts.Lost; len(lost) != 1 || lost[0].Name != "web" {
				t.Errorf("lost guests %+v, want web", lost)
			}
			if off := n.facts.Off; len(off) != 1 || off[0].Cause != Ended || off[0].Since.IsZero() {
				t.Errorf("guests that are off: %+v, want mail with a time", off)
			}

			n.guests[0].Status = "running"
			n.run(2 * time.Minute)
			if off := n.facts.Off; len(off) != 1 || !off[0].Since.IsZero() {
				t.Errorf("guests that are off: %+v, want the end for mail", off)
			}
		})
	}
}

func TestALossOfQuorumInTheFutureHasNoTime(t *testing.T) {
	n := newNode(t)
	n.waitForToken()
	n.setMembers("pve1")
	n.run(time.Minute)
	n.setClockBack()
	n.run(time.Second)
	n.wantNoFutureFacts()
	if !n.facts.QuorumLost.IsZero() || len(n.facts.Absences) != 2 {
		t.Errorf("quorum lost at %v, absences %+v", n.facts.QuorumLost, n.facts.Absences)
	}
}

// With only a token, the boots and tasks of the nodes have the times of our clock.
func TestAStepOfTheClockOfARemoteExporterIsNoRebootAndNoTask(t *testing.T) {
	for _, step := range []time.Duration{8 * time.Hour, -8 * time.Hour} {
		now := time.Now()
		tracker, _ := New(nil, now)
		boot := now.Add(-5 * time.Hour).Round(0)
		guests := []pve.Guest{
			{Kind: pve.KindVM, VMID: 100, Name: "crashes", Node: "pve1", Status: "running"},
			{Kind: pve.KindVM, VMID: 101, Name: "stopped", Node: "pve1", Status: "stopped"},
		}

		run := func() (facts TrackerResult) {
			own := &OwnGuests{Boot: boot, StartedAll: true, Guests: map[pve.GuestID]OwnGuest{
				pve.IDOfVM(100): {Stopped: boot.Add(time.Hour), Started: boot.Add(2 * time.Hour)},
				pve.IDOfVM(101): {OnBoot: true, Stopped: boot.Add(time.Hour)},
			}}
			for range 20 {
				now = now.Add(15 * time.Second)
				s := cluster.State{At: now, Remote: true, Quorate: new(true), Guests: guests, Nodes: []cluster.Node{{Name: "pve1", Online: true}}}
				facts = tracker.Observe(Reading{State: s, Nodes: map[string]RemoteNode{"pve1": {Own: own}}})
			}
			return facts
		}

		run()
		guests[0].Status = "stopped"
		run()
		now = testkit.ClockSet(now, step)
		boot = boot.Add(step)
		if off := run().Off; len(off) != 1 || off[0].Name != "crashes" || off[0].Cause != Ended || off[0].Since.IsZero() {
			t.Errorf("after a step of %s, off are %+v", step, off)
		}
	}
}
