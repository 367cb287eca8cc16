package chaos

import (
	"slices"
	"time"
)

// An exemption is a time in which the product cannot report a trouble. The time limit of the message begins again afterwards.
type exemption struct {
	reason string
	hides  func(*sequence, *trouble) bool
	// limit is the longest time for which it applies to one trouble, unless a message explains the silence.
	limit time.Duration
	// causes are the troubles that explain it. While a message about one of them stands, the reader knows that the cluster needs help.
	causes []kind
}

// causeLimit is the limit of an exemption that lasts as long as another trouble. The message about that trouble is due by then.
const causeLimit = 15 * time.Minute

// restarts returns the limit of an exemption that applies for one tick at a time.
func restarts(n int) time.Duration { return time.Duration(n) * tick }

// missingNodes returns the causes for which a node does not report, and some more.
func missingNodes(more ...kind) []kind {
	return append([]kind{allOff, quorumLost, nodeLost, nodeOverdue, unplugged, exporterDown, noExporter, plannedAbsence}, more...)
}

// silentCeph returns the causes for which Ceph or its manager does not answer, and some more.
func silentCeph(more ...kind) []kind {
	return append([]kind{monsLost, noManager, cephSwitchDown}, more...)
}

// exemptions returns all exemptions.
func exemptions() []exemption {
	return slices.Concat(clusterExemptions(), networkExemptions(), conditionExemptions())
}

func clusterExemptions() []exemption {
	return []exemption{
		{
			reason: "Without quorum, nodes report old values of each other. Further messages are only about a halted VM and what failsLater has.",
			limit:  causeLimit,
			causes: []kind{quorumLost, allOff},
			hides: func(s *sequence, t *trouble) bool {
				byDisk := t.kind == guestHalted && t.guest.halted == "io-error"
				return !t.kind.in(quorumLost, allOff) && !byDisk && s.truth.has(0, quorumLost, allOff)
			},
		},
		{
			reason: "No exporter runs that could see it. The message is about the exporters then.",
			limit:  causeLimit,
			causes: missingNodes(apiDown),
			hides:  func(s *sequence, t *trouble) bool { return !t.kind.in(allOff, noExporter) && !s.hasWitness(t) },
		},
		{
			reason: "With one node, a failure looks like a reboot. That takes up to 10 minutes.",
			limit:  10 * time.Minute,
			hides: func(s *sequence, t *trouble) bool {
				return s.world.standalone() && t.kind.in(allOff, noExporter)
			},
		},
		{
			reason: "After an outage of the whole cluster or of all exporters, the nodes get 10 minutes to boot. The message about its end names them.",
			limit:  causeLimit,
			causes: []kind{quorumLost, allOff, noExporter},
			hides: func(s *sequence, t *trouble) bool {
				waits := t.kind.in(nodeLost, guestLost) || t.kind == guestOff && t.guest.node.lost() == "off"
				return waits && slices.ContainsFunc(s.truth.all, func(outage *trouble) bool {
					notBack := min(t.since, t.home().inRingAt) <= outage.until+90*time.Second
					return outage.kind.in(quorumLost, allOff, noExporter) && notBack && s.world.now-outage.until < 11*time.Minute
				})
			},
		},
		{
			reason: "A link needs a second node that has been in the cluster for 2 minutes.",
			limit:  causeLimit,
			causes: missingNodes(),
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(linkDown, linkFlaps) && !slices.ContainsFunc(s.world.ring(), func(n *node) bool {
					return n != t.node && n.exporterRuns && s.world.now-n.joinedAt >= 2*time.Minute
				})
			},
		},
		{
			reason: "When a node leaves the cluster, its links go down too. The rule about flapping counts over 10 minutes.",
			limit:  2 * causeLimit,
			causes: missingNodes(),
			hides: func(s *sequence, t *trouble) bool {
				const counted = 10 * time.Minute
				steady := where(s.world.ring(), func(n *node) bool { return n.exporterRuns && s.world.now-n.joinedAt > counted })
				return t.kind == linkFlaps && (s.world.now-t.node.joinedAt < counted || s.truth.has(counted, quorumLost, allOff) ||
					!slices.ContainsFunc(steady, func(n *node) bool { return n != t.node }))
			},
		},
		{
			reason: "One alert is about an OSD, another one about all OSDs of a node. If one takes the place of the other, its time begins again.",
			limit:  restarts(4),
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == osdDown && slices.ContainsFunc(s.truth.all, func(o *trouble) bool {
					return o != t && o.kind == osdDown && o.node == t.node && (o.since == s.world.now || o.until == s.world.now-tick)
				})
			},
		},
		{
			reason: "After an outage of the whole cluster, the monitors get 2 minutes to start.",
			limit:  5 * time.Minute,
			causes: []kind{quorumLost, allOff},
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == monsLost && s.truth.has(time.Minute, quorumLost, allOff)
			},
		},
		{
			reason: "Ceph needs 20 s to notice that an OSD is gone.",
			limit:  time.Minute,
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == dataBlocked && s.world.ceph.fewestCopies(s.world.ceph.osdsThat(isUp)) >= poolMinSize
			},
		},
		{
			reason: "A fault of a part of a node shows only while the node is in the cluster, and 2 minutes after its start.",
			limit:  causeLimit,
			causes: missingNodes(),
			hides: func(s *sequence, t *trouble) bool {
				n := t.node
				return t.kind.in(osdDown, monDown, mgrDown, linkDown, linkFlaps, exporterDown, apiDown) && !s.world.standalone() &&
					(!n.reachable() || s.world.now-n.joinedAt < 2*time.Minute)
			},
		},
		{
			reason: "Without a majority of its monitors Ceph reports nothing else, and without a manager nothing about its data.",
			limit:  causeLimit,
			causes: silentCeph(),
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(osdDown, monDown, mgrDown, noManager, dataBlocked) && !s.world.ceph.answers ||
					t.kind == dataBlocked && !s.world.ceph.mgrRuns
			},
		},
		{
			reason: "A guest that stays off after its node is back is a warning, which can wait for the next message of its group.",
			limit:  10 * time.Minute,
			causes: []kind{quorumLost, allOff},
			hides: func(s *sequence, t *trouble) bool {
				const pending = 2 * time.Minute
				return t.how == "since the loss of its node" &&
					(s.world.now-max(t.since, t.home().joinedAt) < pending || s.truth.has(pending, quorumLost))
			},
		},
		{
			reason: "The status of a guest is unknown while its node is outside of the cluster. Its time begins again when the node is back.",
			limit:  restarts(4),
			hides:  func(s *sequence, t *trouble) bool { return t.kind == guestOff && t.home().joinedAt == s.world.now },
		},
	}
}

// hidden returns whether a trouble needs no message in this tick. It must be called once in each tick.
func (r *reader) hidden(t *trouble) bool {
	// No message is due while no running pager reaches the receiver. Only the heartbeat reports that state.
	if r.unwatched() || r.needsNoMessage(t) {
		return true
	}

	applying := where(r.exemptions, func(e exemption) bool { return e.hides(r.sequence, t) })
	if slices.ContainsFunc(applying, func(e exemption) bool { return r.knowsCauseOf(e, t) }) {
		clear(t.excusedFor)
		return true
	}

	hidden := false
	for _, e := range applying {
		t.excusedFor[e.reason] += tick
		hidden = hidden || t.excusedFor[e.reason] <= e.limit+r.slack()
	}
	return hidden
}

// knowsCauseOf returns whether the reader has a message about a cause of an exemption, or has caused it. Only another outage explains
// the silence about an outage, because the reader may sleep through a warning.
func (r *reader) knowsCauseOf(e exemption, t *trouble) bool {
	explains := func(cause kind) bool { return cause.in(e.causes...) && (cause.isOutage() || !t.kind.isOutage()) }
	if explains(plannedAbsence) && r.truth.held(subject{kind: plannedAbsence}, r.truth.last(0)) {
		return true
	}
	return slices.ContainsFunc(r.truth.open, func(cause *trouble) bool { return explains(cause.kind) && r.knows(cause) })
}
