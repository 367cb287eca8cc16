package faults

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
)

// A departure is when and how another node has left the corosync ring of this node. A field is zero if the tracker did not see its value.
type departure struct {
	At     time.Time         `json:"at,omitzero"`
	How    cluster.Departure `json:"how,omitempty"`
	Why    Reason            `json:"why,omitempty"`    // saved, because a user restarts the exporter to get the debug log
	Guests int               `json:"guests,omitempty"` // how many guests ran on the node
	Fate   cluster.Life      `json:"fate,omitempty"`   // whether the node still answered on Ceph's networks after it left

	// RanOutside is set by a remote exporter if the node has answered without quorum since.
	RanOutside bool `json:"ranOutside,omitempty"`
}

func (d departure) judged(how cluster.Departure, why Reason) departure {
	d.How = how
	d.Why = why
	return d
}

const (
	// maxPause is the longest gap between two snapshots of the ring in which a lost token is sure to be noticed.
	maxPause = 6 * time.Second
	// ringFormationTimeout is how long corosync needs to form a new ring after the last sign of a lost token. A node that leaves the ring
	// within this time has failed.
	ringFormationTimeout = 10 * time.Second
	// qdeviceVoteTimeout replaces ringFormationTimeout for the first new ring after a lost token, if the cluster has a quorum device.
	// Corosync can wait 30 s for the vote of the device before it shows the new ring, and does not answer during that time.
	qdeviceVoteTimeout = time.Minute
)

// ObserveRing records which nodes have left the corosync ring, when and how, and when this node lost quorum. The snapshot must have the
// members, the quorum, the ring ID and the token statistics.
func (t *Tracker) ObserveRing(now time.Time, s corosync.Snapshot) {
	t.mu.Lock()
	defer t.mu.Unlock()

	// After a long pause or a restart of corosync, the last snapshot cannot be compared with the new one.
	before := t.ring
	restarted := s.Totem.MembershipChanges.V < before.Totem.MembershipChanges.V
	paused := now.Sub(t.ringAt) > maxPause
	if !t.isRingCurrent(now) || restarted {
		before = corosync.Snapshot{}
		clear(t.continuity)
	}
	t.noteToken(now, before.Totem, s.Totem)
	t.ring = s
	t.ringAt = now

	absent := t.departuresFromRing(now, before, paused)
	t.noteLeftRing(absent)
	maps.DeleteFunc(t.leftByTasks, func(node string, _ Departure) bool { return isMember(s, node) })
	if (paused || restarted) && s.Ring.V.Sequence != t.memory.Ring { // an absent node can have been back in between
		clear(t.leftByTasks)
	}

	quorumLost := t.memory.QuorumLost
	switch {
	case s.Quorate || s.Standalone:
		quorumLost = time.Time{}
	case before.Quorate:
		quorumLost = t.departureAt(now).At
	}

	if !maps.Equal(absent, t.memory.Absent) || !quorumLost.Equal(t.memory.QuorumLost) {
		t.changes++
	}
	if s.Ring.V.Sequence != t.memory.Ring {
		t.memory.RingChanged = t.departureAt(now).At
		t.newRingAt = now
		t.changes++
	}
	t.memory.Absent = absent
	t.memory.QuorumLost = quorumLost
	t.memory.Ring = s.Ring.V.Sequence
	t.noteReboot(now)
}

// departuresFromRing returns the departure of each node that is not in the current ring. before is the previous snapshot, or zero if
// there is no recent one. paused is true if more than maxPause has passed between the two.
func (t *Tracker) departuresFromRing(now time.Time, before corosync.Snapshot, paused bool) map[string]departure {
	// A recorded failure is uncertain if the ring has changed unobserved: the failed node can have come back and been shut down since.
	missedChange := before.Members == nil && t.ring.Ring.V.Sequence != t.memory.Ring

	absent := map[string]departure{}
	for _, m := range t.ring.Members {
		if m.Up {
			continue
		}

		d := t.memory.Absent[m.Name]
		if isMember(before, m.Name) { // the node has just left
			d = t.departureAt(now)
			d.Guests = t.runningOn(m.Name)
			// A shutdown is assumed if no token was lost. But a token can have been lost unnoticed during the pause, so the kind of the
			// departure is unknown.
			if paused && d.How == cluster.ShutDown {
				d = d.judged("", reasonRingUnwatched)
			}
		}

		switch {
		case d.How != cluster.Failed:
		case missedChange:
			d = d.judged("", reasonRingUnwatched)
		case !t.ring.Quorate:
			d = d.judged("", reasonOwnQuorumLost)
		}
		absent[m.Name] = d
	}
	return absent
}

// isRingCurrent reports whether the last snapshot of the ring is recent enough to use. The limit allows for the time in which corosync does
// not answer because it waits for the quorum device.
func (t *Tracker) isRingCurrent(now time.Time) bool { return now.Sub(t.ringAt) <= qdeviceVoteTimeout }

func isMember(s corosync.Snapshot, node string) bool {
	return slices.ContainsFunc(s.Members, func(m corosync.Member) bool { return m.Name == node && m.Up })
}

// noteToken records the signs of a lost token, which distinguish the failure of a node from its shutdown. The first sign is a change in
// corosync's counters, but these often rise on only one survivor. The second sign is a wait for the token of more than half its timeout.
// Every survivor sees that, because it waits until the new ring exists. A healthy ring never waits that long: even when idle, it holds the
// token for only a fifth of the timeout.
func (t *Tracker) noteToken(now time.Time, before, s corosync.Totem) {
	countersChanged := s.TokenLost != before.TokenLost || s.ConsensusTimeouts != before.ConsensusTimeouts
	counted := before.TokenLost.Known && countersChanged
	waits := s.SinceToken.V > s.TokenTimeout.V/2
	if !counted && !waits {
		return
	}
	// If this is the first sign of a new loss, record when the last token arrived.
	if now.Sub(t.tokenLostAt) > ringFormationTimeout {
		t.stalledAt = now.Add(-s.SinceToken.V)
	}
	t.tokenLostAt = now
}

// departureAt returns the time and kind of the departure of a node that has just left the ring. The node has failed if the token was lost
// shortly before. Otherwise it has left in order, as in a shutdown.
func (t *Tracker) departureAt(now time.Time) departure {
	totem := t.ring.Totem
	sinceLoss := now.Sub(t.tokenLostAt)
	isFirstRingAfterLoss := t.tokenLostAt.After(t.newRingAt)
	mayHaveWaitedForQDevice := t.ring.QDevice.Configured && sinceLoss <= qdeviceVoteTimeout && isFirstRingAfterLoss

	switch {
	case sinceLoss <= ringFormationTimeout, mayHaveWaitedForQDevice:
		// The node failed when the token stalled. But on a bad network the token can have been late for minutes before that, so go back at
		// most as long as corosync needs to drop a node.
		earliest := t.tokenLostAt.Add(-totem.TokenTimeout.V - totem.ConsensusTimeout.V - ringFormationTimeout)
		return departure{At: latest(t.stalledAt, earliest), How: cluster.Failed, Why: reasonTokenLost}
	case totem.SinceToken.Known:
		return departure{At: now, How: cluster.ShutDown, Why: reasonNoTokenLost}
	}
	return departure{At: now, Why: reasonNoTokenData}
}

func latest(all ...time.Time) time.Time { return slices.MaxFunc(all, time.Time.Compare) }

// correctDepartures corrects the recorded departures with the last status of each HA agent. A node that shuts down first changes the mode
// of its agent, even in a cluster without HA guests (shutdown_request in LRM.pm). So if a node left the ring in order but its agent is
// still "active", only its corosync was stopped. That departure counts as a failure.
//
// The agent of a node in maintenance mode is never "active". So if corosync is stopped there, and the node crashes within 30 s, the
// departure can pass for a planned shutdown, and no message is sent.
func (t *Tracker) correctDepartures(agents []pve.HALRM, now time.Time) {
	for _, lrm := range agents {
		d := t.memory.Absent[lrm.Node]
		if d.At.IsZero() || isAhead(lrm.Updated, now) {
			continue
		}

		// A status from well after the departure shows that the node was back in the cluster while this exporter did not watch.
		const margin = 2 * time.Minute
		if lrm.Updated.Sub(d.At) > margin {
			t.memory.Absent[lrm.Node] = departure{At: lrm.Updated, Why: reasonWasBack}
			t.changes++
			continue
		}

		// The mode proves something only if the agent could have changed it, and that needs quorum. So the node must have left before
		// quorum was lost.
		couldWrite := t.memory.QuorumLost.IsZero() || !d.At.After(t.memory.QuorumLost)
		wasActiveUntilDeparture := lrm.Mode == pve.LRMModeActive && d.At.Sub(lrm.Updated) < pve.HADeadAfter
		if d.How == cluster.ShutDown && couldWrite && wasActiveUntilDeparture {
			t.memory.Absent[lrm.Node] = d.judged(cluster.Failed, reasonAgentActive)
			t.changes++
		}
	}
}

// absences returns the nodes that Proxmox VE shows as offline, and that are not in the corosync ring. If corosync cannot be read, it
// returns all offline nodes, without the time and kind of their departure.
func (t *Tracker) absences(r Reading) (all []cluster.Absence) {
	watches := t.isRingCurrent(r.State.At)
	for _, n := range r.State.Nodes {
		isInRing := watches && isMember(t.ring, n.Name)
		if n.Online || isInRing {
			continue
		}
		a := cluster.Absence{Node: n.Name}
		if watches || r.State.Remote {
			a.Since = t.memory.Absent[n.Name].At
			a.How = t.departureOf(n.Name).How
		}
		a.Life = t.lifeOf(a, r)
		all = append(all, a)
	}
	return all
}

// noteOnline records since when each node has been online without interruption, while this node had quorum.
func (t *Tracker) noteOnline(s cluster.State) {
	if s.Quorate == nil {
		return
	}
	since := map[string]time.Time{}
	for _, n := range s.Nodes {
		if !n.Online || !s.HasQuorum() {
			continue
		}
		since[n.Name] = s.At
		if earlier, was := t.onlineSince[n.Name]; was {
			since[n.Name] = earlier
		}
	}
	t.onlineSince = since
}
