package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

const (
	// cephDetectionTime is how long Ceph needs to mark the daemons of a dead node down.
	cephDetectionTime = time.Minute
	// maxCephReadDelay is how long a change in Ceph can take to appear in a Reading. Ceph usually has a scrape of its own, and only the
	// next scrape of the node uses that result.
	maxCephReadDelay = 2 * time.Minute
)

// noteSilence records since when each node has been dead according to Ceph or to the probes on Ceph's networks. If nothing is known about a
// node, its earlier time stays.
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

// noteFate records whether a node was dead or alive after it left the cluster. It does so only once for each departure. Dead is recorded at
// once. Alive is recorded only after a wait, because a dead node can look alive at first.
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

// lifeOnCephNetwork returns whether a node runs, from Ceph and from the probes on Ceph's networks. The probes notice a death within
// seconds. But a frozen kernel can still answer them, so a node that is down in Ceph counts as dead even if it answers. Lost probes count
// only if another node answers; otherwise the fault can be on this node.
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

// lifeOf returns whether a node that has left the cluster still runs, or "" if that is unknown. The node counts as dead only if corosync
// and Ceph's networks lost it at about the same time. If they lost it one after the other, it can be running with two broken networks.
func (t *Tracker) lifeOf(a cluster.Absence, r Reading) cluster.Life {
	life := r.lifeOnCephNetwork(a.Node)
	left := t.departureTime(a, r.State.At)
	// silentAfter is the time from the departure until the node fell silent on Ceph's networks. It can be slightly negative, because
	// corosync needs time to form the new ring. It can be some minutes, because Ceph and its scrape are slower.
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
		// The node still ran after it left. If it is silent now, it may have died, or a second network may have failed.
		return ""
	case life == cluster.Dead && fellSilentWithLoss:
		return cluster.Dead
	}
	return ""
}

// noteJoin records that this node has had quorum in its current boot.
func (t *Tracker) noteJoin(r Reading) {
	if r.State.HasQuorum() && !t.memory.JoinedBoot.Equal(t.memory.Boot) {
		t.memory.JoinedBoot = t.memory.Boot
		t.changes++
	}
}

// hasNotJoined reports whether this node has had no quorum since its boot. Guests start only with quorum. So if one has started since the
// boot, the node had quorum, even if the tracker did not see that.
func (t *Tracker) hasNotJoined(r Reading) bool {
	// If JoinedBoot is zero, the tracker has never seen quorum. It may have started only recently, so it cannot tell.
	if r.Own == nil || t.memory.JoinedBoot.IsZero() || t.memory.JoinedBoot.Equal(t.memory.Boot) {
		return false
	}
	for _, g := range r.Own.Guests {
		if g.Started.After(r.Own.Boot) {
			return false
		}
	}
	return len(r.State.Running(r.State.SourceNode)) == 0
}
