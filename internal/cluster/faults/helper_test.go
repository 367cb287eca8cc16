package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
)

// A node is pve1 in a cluster of three. vm:100 runs on it, and vm:300 on pve3.
type node struct {
	t        *testing.T
	tracker  *Tracker
	now      time.Time
	ring     corosync.Snapshot
	guests   []pve.Guest
	own      OwnGuests
	mail     OwnGuest // vm:100
	ha       *pve.HA
	ceph     *cluster.Ceph
	probes   map[string]bool
	answered map[string]time.Time
	facts    TrackerResult

	signs     map[string]pve.ShutdownSigns // nil if the tasks cannot be read
	signReads int
}

func newNode(t *testing.T) *node {
	n := &node{t: t, now: time.Date(2026, time.March, 2, 8, 0, 0, 0, time.UTC)}
	n.tracker, _ = New(nil, n.now)
	n.ring = corosync.Snapshot{
		Quorate: true,
		Members: []corosync.Member{{Name: "pve1", Up: true}, {Name: "pve2", Up: true}, {Name: "pve3", Up: true}},
		Totem: corosync.Totem{
			TokenLost:        corosync.Some[uint64](0),
			SinceToken:       corosync.Some(100 * time.Millisecond),
			TokenTimeout:     corosync.Some(3650 * time.Millisecond),
			ConsensusTimeout: corosync.Some(4380 * time.Millisecond),
		},
	}
	n.guests = []pve.Guest{
		{Kind: pve.KindVM, VMID: 100, Name: "mail", Node: "pve1", Status: "running"},
		{Kind: pve.KindVM, VMID: 300, Name: "web", Node: "pve3", Status: "running"},
		{Kind: pve.KindVM, VMID: 301, Name: "old", Node: "pve3", Status: "stopped"},
	}
	n.own = OwnGuests{Boot: n.now.Add(-time.Hour), Guests: map[pve.GuestID]OwnGuest{}}
	n.mail.Started = n.now.Add(-time.Minute)
	n.run(time.Minute)
	return n
}

// run reads the ring and the cluster each second.
func (n *node) run(d time.Duration) {
	for range d / time.Second {
		n.now = n.now.Add(time.Second)
		n.tracker.ObserveRing(n.now, n.ring)
		s := cluster.State{At: n.now, SourceNode: "pve1", Quorate: new(n.ring.Quorate), Guests: n.guests, HA: n.ha, Ceph: n.ceph}
		for _, m := range n.ring.Members {
			s.Nodes = append(s.Nodes, cluster.Node{Name: m.Name, Online: m.Up})
		}
		n.own.Guests[pve.IDOfVM(100)] = n.mail
		r := Reading{State: s, Probes: n.probes, Answered: n.answered, Own: &n.own}
		if n.ha != nil {
			r.Agents = n.ha.LRMs
		}
		if n.ring.Quorate {
			r.HA = n.ha
		}
		if n.tracker.NeedsShutdownSigns() {
			r.ShutdownSigns = n.signs
			n.signReads++
		}
		n.facts = n.tracker.Observe(r)
	}
}

// setMembers forms a new ring.
func (n *node) setMembers(names ...string) {
	n.ring.Members = slices.Clone(n.ring.Members)
	for i, m := range n.ring.Members {
		n.ring.Members[i].Up = slices.Contains(names, m.Name)
	}
	n.ring.Quorate = len(names) > 1
	n.ring.Ring.V.Sequence += 4
}

// waitForToken lets the token stay away for 8 s. Another node counts its loss.
func (n *node) waitForToken() {
	for i := range 8 {
		n.ring.Totem.SinceToken.V = time.Duration(i+1) * time.Second
		n.run(time.Second)
	}
	n.ring.Totem.SinceToken.V = 0
}

func (n *node) restart() {
	n.t.Helper()
	saved, err := n.tracker.Memory()
	if err != nil {
		n.t.Fatal(err)
	}
	n.now = n.now.Add(20 * time.Second)
	if n.tracker, err = New(saved, n.now); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) boot() {
	n.now = n.now.Add(3 * time.Minute)
	n.own.Boot = n.now
	n.guests[0].Status = "stopped"
	n.restart()
}
