package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

const (
	// cephDetectionTime is the time in which Ceph marks the daemons of a dead node down.
	cephDetectionTime = time.Minute
	// maxCephReadDelay is the longest time from then until a reading has it: one scrape reads Ceph, and the next one uses that.
	maxCephReadDelay = 2 * time.Minute
)

// noteSilence notes since when each node has not answered in Ceph or on its networks.
func (t *Tracker) noteSilence(r Reading) {
	since := map[string]time.Time{}
	for _, n := range r.State.Nodes {
		before := t.memory.Silent[n.Name]
		life := r.lifeOnCephNetwork(n.Name)
		t.noteFate(n.Name, life, r)
		switch {
		case life == cluster.Dead:
			since[n.Name] = cmp.Or(before, r.State.At)
		case life == "" && !before.IsZero():
			since[n.Name] = before
		}
	}
	if r.State.Nodes != nil && !maps.Equal(since, t.memory.Silent) {
		t.memory.Silent = since
		t.changes++
	}
}

// noteFate notes what is first known about a node after its departure.
func (t *Tracker) noteFate(node string, life cluster.Life, r Reading) {
	d, isAbsent := t.memory.Absent[node]
	if !isAbsent || d.Fate != "" || life == "" {
		return
	}
	wait := cephDetectionTime + maxCephReadDelay
	if r.Probes[node] {
		wait = cephDetectionTime
	}
	if life == cluster.Dead || r.State.At.Sub(d.At) > wait {
		d.Fate = life
		t.memory.Absent[node] = d
		t.changes++
	}
}

// lifeOnCephNetwork combines the probes, which notice a death within seconds, with Ceph. A frozen kernel can answer probes. If no node
// answers them, the fault can be on this one.
func (r Reading) lifeOnCephNetwork(node string) cluster.Life {
	answers, probed := r.Probes[node]
	anyNodeAnswers := slices.Contains(slices.Collect(maps.Values(r.Probes)), true)
	inCeph := r.State.Ceph.LifeOf(node)
	switch {
	case inCeph == cluster.Dead:
		return cluster.Dead
	case answers:
		return cluster.Alive
	case probed && anyNodeAnswers:
		return cluster.Dead
	}
	return inCeph
}

// noteOffline notes when each node was first read as offline.
func (t *Tracker) noteOffline(s cluster.State) {
	if s.Nodes == nil {
		return
	}
	at := map[string]time.Time{}
	for _, n := range s.Nodes {
		if !n.Online {
			at[n.Name] = cmp.Or(t.offlineAt[n.Name], s.At)
		}
	}
	t.offlineAt = at
}

// departureTime returns when a node has left the cluster. If that was not seen, it returns a time at which the node was already gone.
func (t *Tracker) departureTime(a cluster.Absence, now time.Time) time.Time {
	if !t.isRingCurrent(now) { // the last known change of the ring can be older than the loss
		return t.offlineAt[a.Node]
	}
	return cmp.Or(a.Since, t.memory.RingChanged, t.offlineAt[a.Node])
}

// lifeOf returns whether a node outside of the cluster still runs. It counts as dead only if it fell silent on all networks together.
// One that has lost them one after the other can have two broken networks.
func (t *Tracker) lifeOf(a cluster.Absence, r Reading) cluster.Life {
	life := r.lifeOnCephNetwork(a.Node)
	left := t.departureTime(a, r.State.At)
	silentAfter := t.memory.Silent[a.Node].Sub(a.Since)
	fellSilentWithLoss := -ringFormationTimeout <= silentAfter && silentAfter <= cephDetectionTime+maxCephReadDelay

	switch {
	case life == cluster.Alive && r.Probes[a.Node] && !cluster.PrecedesLoss(r.Answered[a.Node], left):
		// The node has answered a probe since it left.
		return cluster.Alive
	case r.State.Ceph.LifeOf(a.Node) == cluster.Alive && r.State.At.Sub(left) > cephDetectionTime:
		// Ceph would have marked the daemons of a dead node down by now.
		return cluster.Alive
	case t.memory.Absent[a.Node].Fate == cluster.Alive:
		// The node still ran after it left, so its silence since then can be a second network fault.
		return ""
	case life == cluster.Dead && fellSilentWithLoss:
		return cluster.Dead
	}
	return ""
}

// noteJoin notes that this node has had quorum since its boot.
func (t *Tracker) noteJoin(r Reading) {
	if r.State.HasQuorum() && !t.memory.JoinedBoot.Equal(t.memory.Boot) {
		t.memory.JoinedBoot = t.memory.Boot
		t.changes++
	}
}

// hasNotJoined reports whether this node has had no quorum since its boot. A guest that has started shows a quorum that was not seen.
func (t *Tracker) hasNotJoined(r Reading) bool {
	if r.Own == nil || t.memory.JoinedBoot.IsZero() || t.memory.JoinedBoot.Equal(t.memory.Boot) {
		return false
	}
	for _, g := range r.Own.Guests {
		if g.Started.After(r.Own.Boot) {
			return false
		}
	}
	return len(r.State.Running(r.State.Reader)) == 0
}
