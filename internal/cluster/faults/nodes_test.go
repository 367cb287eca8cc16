package faults

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyASeenShutdownCountsAsOne(t *testing.T) {
	agent := func(mode string, age time.Duration) func(*node) {
		return func(n *node) { n.ha = &pve.HA{LRMs: []pve.HALRM{{Node: "pve3", Mode: mode, Updated: n.now.Add(-age)}}} }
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
	lost := []LostGuest{{ID: pve.IDOfVM(300), Name: "web", Node: "pve3", Outlook: cluster.Outlook{Outcome: cluster.WithoutHA}}}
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
	withOSD := func(up bool) *cluster.Ceph { return &cluster.Ceph{OSDs: []pve.OSD{{Node: "pve3", Up: up}}} }
	answers, silent := map[string]bool{"pve3": true}, map[string]bool{"pve3": false}
	for name, tt := range map[string]struct {
		probes map[string]bool
		ceph   *cluster.Ceph
		after  time.Duration
		want   cluster.Life
	}{
		"it is cut off":                  {answers, withOSD(true), 0, cluster.Alive},
		"Ceph has not noticed its death": {silent, withOSD(true), 0, cluster.Dead},
		"the same without probes":        {nil, withOSD(true), 0, ""},
		"only the probes are lost":       {silent, withOSD(true), 2 * time.Minute, cluster.Alive},
		"only its kernel answers":        {answers, withOSD(false), 0, cluster.Dead},
		"there is no Ceph":               {nil, nil, time.Hour, ""},
	} {
		since := time.Unix(1000, 0)
		r := Reading{State: cluster.State{At: since.Add(tt.after), Ceph: tt.ceph}, Probes: tt.probes}
		if got := r.lifeOf(cluster.Absence{Node: "pve3", Since: since}); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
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
