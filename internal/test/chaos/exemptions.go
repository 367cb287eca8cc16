package chaos

import (
	"regexp"
	"slices"
	"time"
)

// An exemption is a case in which a check does not apply. It has either hides or a check with a code.
type exemption struct {
	reason string
	// hides returns whether nothing can show a trouble now. Its time limit begins again afterwards.
	hides func(*sequence, *trouble) bool
	check check
	code  string // a regular expression for the whole code of a violation
	by    string // the circumstance that it needs; "" for any
}

// exemptions returns all exemptions.
func exemptions() []exemption {
	return slices.Concat(clusterExemptions(), networkExemptions(), conditionExemptions())
}

func clusterExemptions() []exemption {
	return []exemption{
		{
			reason: "No pager runs that has a way out. Prometheus needs a minute after its start.",
			hides:  func(s *sequence, _ *trouble) bool { return s.unwatched() },
		},
		{
			reason: "Without quorum, nodes report old values of each other. Further messages are only about a halted VM and what failsLater has.",
			hides: func(s *sequence, t *trouble) bool {
				byDisk := t.kind == guestHalted && t.guest.halted == "io-error"
				return !t.kind.in(quorumLost, allOff) && !byDisk && s.truth.has(0, quorumLost, allOff)
			},
		},
		{
			reason: "No exporter runs that could see it. The message is about the exporters then.",
			hides:  func(s *sequence, t *trouble) bool { return !t.kind.in(allOff, noExporter) && !s.hasWitness(t) },
		},
		{
			reason: "With one node, a failure looks like a reboot. That takes up to 10 minutes, and guests that do not start at boot stay off.",
			hides: func(s *sequence, t *trouble) bool {
				return s.world.standalone() &&
					(t.kind.in(allOff, noExporter) && s.world.now-t.since < 10*time.Minute || t.how == "since the loss of its node")
			},
		},
		{
			reason: "After an outage of the whole cluster or of all exporters, the nodes get 10 minutes to boot. The message about its end names them.",
			hides: func(s *sequence, t *trouble) bool {
				waits := t.kind.in(nodeLost, guestLost) || t.kind == guestOff && t.guest.node.lost() == "off"
				return waits && slices.ContainsFunc(s.truth.all, func(outage *trouble) bool {
					notBack := min(t.since, t.home().inRingAt) <= outage.until+90*time.Second
					return outage.kind.in(quorumLost, allOff, noExporter) && notBack && s.world.now-outage.until < 11*time.Minute
				})
			},
		},
		{
			reason: "A node in maintenance mode on which no guest runs may be switched off in any way.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == nodeLost && t.node.haState == "maintenance" && !slices.ContainsFunc(s.truth.all, func(guest *trouble) bool {
					return guest.kind == guestLost && guest.node == t.node && guest.since >= t.since
				})
			},
		},
		{
			reason: "A link needs a second node that has been in the cluster for 2 minutes.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(linkDown, linkFlaps) && !slices.ContainsFunc(s.world.ring(), func(n *node) bool {
					return n != t.node && n.exporterRuns && s.world.now-n.joinedAt >= 2*time.Minute
				})
			},
		},
		{
			reason: "When a node leaves the cluster, its links go down too. The rule about flapping counts over 10 minutes.",
			hides: func(s *sequence, t *trouble) bool {
				const counted = 10 * time.Minute
				steady := where(s.world.ring(), func(n *node) bool { return n.exporterRuns && s.world.now-n.joinedAt > counted })
				return t.kind == linkFlaps && (s.world.now-t.node.joinedAt < counted || s.truth.has(counted, quorumLost, allOff) ||
					!slices.ContainsFunc(steady, func(n *node) bool { return n != t.node }))
			},
		},
		{
			reason: "One alert is about an OSD, another one about all OSDs of a node. If one takes the place of the other, its time begins again.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == osdDown && slices.ContainsFunc(s.truth.all, func(o *trouble) bool {
					return o != t && o.kind == osdDown && o.node == t.node && (o.since == s.world.now || o.until == s.world.now-tick)
				})
			},
		},
		{
			reason: "If only nodes outside of the cluster answer, an exporter that is down or not yet started looks like a lost node.",
			check:  noise,
			code:   "ClusterQuorumLost without its fault, while no exporter in the cluster answers",
		},
		{
			reason: "Without quorum, the loss of an exporter looks like the loss of its node, if no other node reaches it.",
			check:  noise,
			code:   "NodeDown (without its fault|after \\w+), while its exporter is down during a loss of quorum",
		},
		{
			reason: "A failover that was late or has failed gets a warning afterwards, also if a message has said that it is slow.",
			check:  noise,
			code:   "HAFailoverFailed after (NodeDown|HAFailoverSlow|ClusterQuorumLost)",
		},
		{
			reason: "An OSD that came back again and again, and now stays down, is news.",
			check:  noise,
			code:   "CephOSD(Host)?Down after CephOSDFlapping",
		},
		{
			reason: "Slow operations that last for 10 minutes become critical. Migrations that fail again and again are another fault than one.",
			check:  noise,
			code:   "CephClientsBlocked after CephSlowOps|MigrationFailing after HAMigrationFailed",
		},
		{
			reason: "After an outage of the whole cluster, the monitors get 2 minutes to start.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == monsLost && s.truth.has(time.Minute, quorumLost, allOff)
			},
		},
		{
			reason: "Ceph needs 20 s to notice that an OSD is gone.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == dataBlocked && s.world.ceph.fewestCopies(s.world.ceph.osdsThat(isUp)) >= poolMinSize
			},
		},
		{
			reason: "A fault of a part of a node shows only while the node is in the cluster, and 2 minutes after its start.",
			hides: func(s *sequence, t *trouble) bool {
				n := t.node
				return t.kind.in(osdDown, monDown, mgrDown, linkDown, linkFlaps, exporterDown, apiDown) && !s.world.standalone() &&
					(!n.reachable() || s.world.now-n.joinedAt < 2*time.Minute)
			},
		},
		{
			reason: "Without a majority of its monitors Ceph reports nothing else, and without a manager nothing about its data.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(osdDown, monDown, mgrDown, noManager, dataBlocked) && !s.world.ceph.answers ||
					t.kind == dataBlocked && !s.world.ceph.mgrRuns
			},
		},
		{
			reason: "A guest without HA that does not start at boot may be shut down from inside. Only a kill in the journal shows a crash.",
			hides: func(_ *sequence, t *trouble) bool {
				return t.how == "was started by hand" && t.guest.killedAt < t.since-tick
			},
		},
		{
			reason: "A guest that has run for less than 30 s was not yet seen running. The message about its node comes after 2 minutes.",
			hides: func(_ *sequence, t *trouble) bool {
				return t.kind == guestLost && t.node.reachableAt-t.guest.startedAt < 30*time.Second
			},
		},
		{
			reason: "A guest that stays off after its node is back is a warning, which can wait for the next message of its group.",
			hides: func(s *sequence, t *trouble) bool {
				const pending = 2 * time.Minute
				return t.how == "since the loss of its node" &&
					(s.world.now-max(t.since, t.home().joinedAt) < pending || s.truth.has(pending, quorumLost))
			},
		},
		{
			reason: "The status of a guest is unknown while its node is outside of the cluster. Its time begins again when the node is back.",
			hides:  func(s *sequence, t *trouble) bool { return t.kind == guestOff && t.home().joinedAt == s.world.now },
		},
		{
			reason: "If at most one node in the cluster has a good link, all nodes report each other, and nothing shows which end is broken.",
			check:  noise,
			code:   "CorosyncLink\\w+ with fewer than two good links",
		},
		{
			reason: "An alert about a link stays while one of its ends is outside of the cluster. After an outage it is sent late.",
			check:  noise,
			code:   "CorosyncLinkDown without its fault, from before an outage",
		},
		{
			reason: "The record of a message about a boot outlives the relay only if Prometheus has scraped it.",
			check:  noise,
			code:   "NodeRebootedUnexpectedly is sent twice, because the pager stopped right after the message",
		},
		{
			reason: "If a source fails when Prometheus stops and when it starts, Prometheus counts the time between as well.",
			check:  noise,
			code:   "QuorateSourceDown without its fault, at the start of Prometheus",
		},
		{
			reason: "A shutdown shows only in the moment in which the node leaves. If that was not seen, the node counts as failed.",
			check:  noise,
			code:   "NodeDown without its fault, after a shutdown that was not seen",
		},
		{
			reason: "As above.",
			check:  truthful,
			code:   "(history: a node was lost that was not|dashboard: (NodeDown without its fault|Nodes down is too high)), after a shutdown that was not seen",
		},
		{
			reason: "Each pager sends the message about quorum at once, because its node is about to be reset.",
			check:  noise,
			code:   "ClusterQuorumLost is repeated by another pager",
		},
		{
			reason: "Alertmanager itself lists the end of an alert that was suppressed, that it has listed before, or that is an event.",
			check:  ends,
			code:   ".* (ends without a start|ends twice)|an event is solved",
			by:     byPlain,
		},
		{
			reason: "A fault that takes the last reserve and lasts for 15 minutes gets one more message, which says what the next one does.",
			check:  noise,
			code:   "(ClusterQuorumAtRisk|CephMonQuorumAtRisk|CephNextHostLossInactive) after its cause",
		},
	}
}

func matchesWhole(pattern, text string) bool {
	return regexp.MustCompile("^(?:" + pattern + ")$").MatchString(text)
}

func (s *sequence) hidden(t *trouble) bool {
	return slices.ContainsFunc(s.exemptions, func(e exemption) bool { return e.hides != nil && e.hides(s, t) })
}

func (s *sequence) exempt(v violation) bool {
	return slices.ContainsFunc(s.exemptions, func(e exemption) bool {
		return e.check == v.check && (e.by == "" || e.by == v.by) && matchesWhole(e.code, v.code)
	})
}
