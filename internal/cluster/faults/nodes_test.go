package faults

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyASeenShutdownCountsAsOne(t *testing.T) {
	agent := func(mode string, age time.Duration) func(*node) {
		return func(n *node) {
			n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: pve.LRMMode(mode), Updated: n.now.Add(-age)}}}
		}
	}
	waitForDevice := func(n *node) {
		n.ring.QDevice.Configured = true
		n.waitForToken()
		n.now = n.now.Add(30 * time.Second)
	}
	for name, tt := range map[string]struct {
		before func(*node)
		want   cluster.Departure
	}{
		"the token goes on":                  {func(*node) {}, cluster.ShutDown},
		"another node counts the lost token": {(*node).waitForToken, cluster.Failed},
		"this node counts it":                {func(n *node) { n.ring.Totem.TokenLost.V++ }, cluster.Failed},
		"corosync waits for a quorum device": {waitForDevice, cluster.Failed},
		"the token was lost 20 s ago":        {func(n *node) { n.waitForToken(); n.run(20 * time.Second) }, cluster.ShutDown},
		"the exporter restarts":              {(*node).restart, ""},
		"corosync does not answer":           {func(n *node) { n.now = n.now.Add(10 * time.Second) }, ""},
		"corosync has no statistics":         {func(n *node) { n.ring.Totem.SinceToken.Known = false }, ""},
		"only corosync is stopped":           {agent("active", 0), cluster.Failed},
		"the same without guests":            {func(n *node) { n.guests = n.guests[:1]; agent("active", 0)(n) }, cluster.Failed},
		"the HA agent announces a reboot":    {agent("restart", 0), cluster.ShutDown},
		"the HA agent has long been dead":    {agent("active", time.Hour), cluster.ShutDown},
	} {
		n := newNode(t)
		tt.before(n)
		n.setMembers("pve1", "pve2")
		n.run(time.Second)
		if got := n.facts.Absences; len(got) != 1 || got[0].How != tt.want {
			t.Errorf("%s: got %v, want %q", name, got, tt.want)
		}
	}
}

func TestALossKeepsItsTimeAndGuestsAcrossARestart(t *testing.T) {
	n := newNode(t)
	want := []cluster.Absence{{Node: "pve3", Since: n.now, How: cluster.Failed}}
	n.waitForToken()
	n.setMembers("pve1", "pve2")
	n.run(time.Minute)
	for i := 1; i < len(n.guests); i++ { // Proxmox VE forgets them
		n.guests[i].Name = ""
		n.guests[i].Status = "unknown"
	}
	n.restart()
	n.run(time.Second)
	lost := []LostGuest{{ID: pve.IDOfVM(300), Name: "web", Node: "pve3", Outlook: forecast.Outlook{Outcome: forecast.WithoutHA}}}
	if !slices.Equal(n.facts.Absences, want) || !slices.Equal(n.facts.Lost, lost) {
		t.Errorf("got %v with %v, want %v with %v", n.facts.Absences, n.facts.Lost, want, lost)
	}
	n.setMembers("pve1", "pve2", "pve3")
	n.run(time.Second)
	if n.facts.Absences != nil || n.facts.Lost != nil {
		t.Errorf("after its return: %v with %v", n.facts.Absences, n.facts.Lost)
	}
}

func TestANodeWithoutQuorumBlamesNoOther(t *testing.T) {
	n := newNode(t)
	cut := n.now
	n.waitForToken()
	n.setMembers("pve1")
	n.run(time.Minute)
	n.boot()
	n.run(time.Second)
	want := []cluster.Absence{{Node: "pve2", Since: cut}, {Node: "pve3", Since: cut}}
	if !slices.Equal(n.facts.Absences, want) || !n.facts.QuorumLost.Equal(cut) {
		t.Errorf("got %v since %v, want %v", n.facts.Absences, n.facts.QuorumLost, want)
	}
}

func TestProbesAndCephShowWhetherANodeRuns(t *testing.T) {
	type steps = []func(*node)
	osd := func(up bool) func(*node) {
		return func(n *node) { n.ceph = &cluster.Ceph{OSDs: []pve.OSD{{Node: "pve3", Up: up}}} }
	}
	probes := func(pve2, pve3 bool) func(*node) {
		return func(n *node) { n.probes = map[string]bool{"pve2": pve2, "pve3": pve3} }
	}
	leave := func(n *node) { n.setMembers("pve1", "pve2") }
	answer := func(n *node) { n.answered = map[string]time.Time{"pve3": n.now} }
	wait := func(n *node) { n.run(90 * time.Second) }
	for name, tt := range map[string]struct {
		steps
		want cluster.Life
	}{
		"its answer has no time":            {steps{probes(true, true), osd(true), leave}, ""},
		"it answered before its loss":       {steps{probes(true, true), osd(true), answer, leave}, ""},
		"it answered after its loss":        {steps{probes(true, true), leave, wait, answer}, cluster.Alive},
		"Ceph has not noticed its death":    {steps{probes(true, false), osd(true), leave}, cluster.Dead},
		"the same without probes":           {steps{osd(true), leave}, ""},
		"the same, and its loss was missed": {steps{osd(true), (*node).restart, leave}, ""},
		"only the probes are lost":          {steps{probes(true, false), osd(true), leave, wait}, cluster.Alive},
		"only its kernel answers":           {steps{probes(true, true), osd(false), leave}, cluster.Dead},
		"the exporter restarts later":       {steps{osd(false), leave, wait, (*node).restart}, cluster.Dead},
		"no node answers the probes":        {steps{probes(false, false), leave}, ""},
		"Ceph has lost it long before":      {steps{osd(false), wait, leave}, ""},
		"Ceph loses it much later":          {steps{osd(true), leave, wait, wait, wait, osd(false)}, ""},
		"Ceph is read late":                 {steps{osd(true), leave, wait, osd(false)}, cluster.Dead},
		"it answered probes in between":     {steps{probes(true, true), leave, wait, osd(false)}, ""},
		"the cluster has no Ceph":           {steps{leave, wait}, ""},
	} {
		n := newNode(t)
		for _, step := range tt.steps {
			step(n)
		}
		n.run(time.Second)
		if got := n.facts.Absences[0].Life; got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestWithoutCorosyncASignOfLifeMustBeNewerThanTheLoss(t *testing.T) {
	for _, sign := range []string{"probes", "Ceph"} {
		n := newNode(t)
		lifeAfter := func(d time.Duration) cluster.Life {
			now := n.now.Add(time.Hour + d)
			nodes := []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3"}}
			r := Reading{State: cluster.State{At: now, SourceNode: "pve1", Quorate: new(true), Nodes: nodes}}
			if sign == "Ceph" {
				r.State.Ceph = &cluster.Ceph{OSDs: []pve.OSD{{Node: "pve3", Up: true}}}
			} else {
				r.Probes = map[string]bool{"pve3": true}
				r.Answered = map[string]time.Time{"pve3": now.Add(-10 * time.Second)}
			}
			return n.tracker.Observe(r).Absences[0].Life
		}
		if first, later := lifeAfter(0), lifeAfter(90*time.Second); first != "" || later != cluster.Alive {
			t.Errorf("%s: got %q at the loss, and %q later", sign, first, later)
		}
	}
}

func TestATrackerWithADamagedMemoryGoesOn(t *testing.T) {
	saved, err := newNode(t).tracker.Memory()
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		damaged := slices.Clone(saved)
		damaged[r.IntN(len(damaged))] = byte(r.IntN(128))
		n := newNode(t)
		began := n.now
		n.tracker, err = New(damaged, began)
		n.run(time.Second)
		n.setMembers("pve1", "pve2")
		n.run(time.Second)
		if len(n.facts.Lost) != 1 || err != nil && !n.facts.Began.Equal(began) {
			t.Fatalf("after %q (%v): %+v", damaged, err, n.facts)
		}
	}
}

func TestNothingIsSavedWhileNothingChanges(t *testing.T) {
	n := newNode(t)
	n.guests[0].Status = "stopped"
	n.setMembers("pve1", "pve2")
	n.run(time.Minute)
	before := n.tracker.Changes()
	n.run(time.Hour)
	if after := n.tracker.Changes(); after != before {
		t.Errorf("%d changes", after-before)
	}
}

func TestAnOldShutdownDoesNotExcuseALaterLoss(t *testing.T) {
	n := newNode(t)
	n.setMembers("pve1", "pve2")
	n.run(time.Minute)
	n.now = n.now.Add(time.Hour)
	want := []cluster.Absence{{Node: "pve3", Since: n.now}}
	n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: "active", Updated: n.now}}}
	n.restart()
	n.run(time.Second)
	if !slices.Equal(n.facts.Absences, want) {
		t.Errorf("got %v, want %v", n.facts.Absences, want)
	}
}

func TestAStopOfCorosyncThatEndsTheQuorumIsNoShutdown(t *testing.T) {
	n := newNode(t)
	n.setMembers("pve1", "pve3")
	n.run(time.Minute)
	n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: "active", Updated: n.now}}}
	n.setMembers("pve1")
	n.run(2 * time.Second)
	if got := n.facts.Absences[1]; got.How != "" {
		t.Errorf("got %v", got)
	}
}

func TestANodeKnowsThatItHasNotJoinedSinceItsBoot(t *testing.T) {
	n := newNode(t)
	var got []bool
	for _, step := range []func(){
		func() { n.setMembers("pve1") },
		func() { n.guests = nil; n.mail = OwnGuest{}; n.own.Boot = n.own.Boot.Add(time.Minute) }, // the clock steps
		func() { n.own.Boot = n.now; n.restart() },
		n.restart,
		func() { n.setMembers("pve1", "pve2") },
		func() { n.setMembers("pve1") },
	} {
		step()
		n.run(time.Minute)

		var s cluster.State
		n.facts.AddTo(&s)
		got = append(got, s.NotJoined)
	}
	if want := []bool{false, false, true, true, false, false}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
