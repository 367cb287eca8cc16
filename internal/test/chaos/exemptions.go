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
}

// exemptions returns all exemptions.
func exemptions() []exemption {
	return []exemption{
		{
			reason: "Prometheus does not run. It needs a scrape and three evaluations before its rules see their own alerts again.",
			hides:  func(s *sequence, _ *trouble) bool { return s.restarts() },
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
			reason: "A node that fails before it was seen for a minute with a stopped corosync looks shut down. NodeNotBack reports it.",
			hides: func(_ *sequence, t *trouble) bool {
				n := t.home()
				return t.kind.in(nodeLost, guestLost, guestOff) && n.failedAfterStopAt > n.inRingAt
			},
		},
		{
			reason: "As above.",
			check:  views,
			code:   "history: a lost node was off on purpose, after its corosync was stopped",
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
			code:   "HAFailoverFailed after (NodeDown|HAFailoverSlow|ClusterQuorumLost)(, after a restart of Prometheus)?",
		},
		{
			reason: "An OSD that came back again and again, and now stays down, is news.",
			check:  noise,
			code:   "CephOSD(Host)?Down after CephOSDFlapping",
		},
		{
			reason: "The state error needs another action than a guest that HA still tries to start.",
			check:  noise,
			code:   "HAServiceError after GuestDown",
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
			reason: "A guest without HA that does not start at boot may be shut down from inside. That looks the same as a crash.",
			hides:  func(_ *sequence, t *trouble) bool { return t.kind == guestOff && t.how == "was started by hand" },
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
			code:   "CorosyncLink(Down|Flapping) with fewer than two good links",
		},
		{
			reason: "An alert about a link stays while one of its ends is outside of the cluster. After an outage it is sent late.",
			check:  noise,
			code:   "CorosyncLinkDown without its fault, from before an outage",
		},
		{
			reason: "After a restart of the whole pager, alerts that still fire are sent once more, and ends from the time before are lost.",
			check:  noise,
			code:   ".* is repeated, after a restart of the pager",
		},
		{
			reason: "As above. A relay that has restarted also sends an end if it cannot know whether the start was sent.",
			check:  ends,
			code:   ".* (never ends|ends without a start), after a restart of the pager",
		},
		{
			reason: "The record of a message about a boot outlives the relay only if Prometheus has scraped it.",
			check:  noise,
			code:   "NodeRebootedUnexpectedly is sent twice, because the pager stopped right after the message",
		},
		{
			reason: "An alert that ends while Prometheus restarts stays in Alertmanager for 4 more minutes.",
			check:  noise,
			code:   "(page|status): blames a good node, after a restart of Prometheus",
		},
		{
			reason: "If a source fails when Prometheus stops and when it starts, Prometheus counts the time between as well.",
			check:  noise,
			code:   "QuorateSourceDown without its fault, at the start of Prometheus",
		},
		{
			reason: "A guest that moves while Prometheus restarts is on both nodes for 5 minutes.",
			check:  noise,
			code:   "GuestDown after GuestDown, after a restart of Prometheus",
		},
		{
			reason: "A shutdown shows only in the moment in which the node leaves. If that was not seen, the node counts as failed.",
			check:  noise,
			code:   "NodeDown without its fault, after a shutdown that was not seen",
		},
		{
			reason: "As above.",
			check:  views,
			code:   "history: a node was lost that was not, after a shutdown that was not seen",
		},
		{
			reason: "Alertmanager drops the end of an alert that is suppressed at that time, and does not send it later.",
			check:  ends,
			code:   ".* never ends, because its end was suppressed",
		},
		{
			reason: "An alert that still fires after a worse problem has suppressed it can be sent once more.",
			check:  noise,
			code:   ".* is repeated, after it was suppressed",
		},
		{
			reason: "A fault that takes the last reserve and lasts for 15 minutes gets one more message, which says what the next one does.",
			check:  noise,
			code:   "(ClusterQuorumAtRisk|CephMonQuorumAtRisk|CephNextHostLossInactive) after its cause",
		},
		{
			reason: "The rule compares with the last day. A sequence has no such past, so a missing manager soon counts as normal.",
			check:  ends,
			code:   "CephMgrStandbyLost ends too early",
		},
		{
			reason: "These faults harm no guest. A view shows them when their alert fires, which takes up to 15 minutes.",
			check:  allClear,
			code:   "(page|status): healthy with (exporter down|no exporter answers|API down|manager down)",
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
	return slices.ContainsFunc(s.exemptions, func(e exemption) bool { return e.check == v.check && matchesWhole(e.code, v.code) })
}

// hasWitness returns whether an exporter runs that can see a trouble.
func (s *sequence) hasWitness(t *trouble) bool {
	w := s.world
	return slices.ContainsFunc(w.nodes, func(n *node) bool {
		switch t.kind {
		case guestHalted:
			return n.exporterRuns && n == t.guest.node
		case apiDown:
			return n.exporterRuns && n == t.node
		case guestOff, guestLost:
			// Only the exporter on its node knows the tasks and the options of a guest.
			known := t.kind == guestLost || t.guest == nil || t.guest.ha || t.guest.node.exporterRuns
			return known && n.exporterRuns && w.writes(n) && !n.apiOff
		case quorumLost:
			return n.exporterRuns && w.now-n.exporterStartedAt > 90*time.Second
		}
		return n.exporterRuns && w.writes(n)
	})
}

// blind returns whether the end of an alert cannot be seen now.
func (s *sequence) blind() bool {
	w := s.world
	return !s.hasWitness(&trouble{subject: subject{kind: guestOff}}) || w.ceph != nil && !(w.ceph.answers && w.ceph.mgrRuns) ||
		slices.ContainsFunc(w.members(), func(n *node) bool { return !n.exporterRuns || !n.reachable() })
}

// failsLater returns whether a trouble has begun minutes after the loss of quorum, and needs a message of its own even without
// quorum: guests that are lost with their node, or data that was available.
func (s *sequence) failsLater(t *trouble) bool {
	const settled = 4 * time.Minute
	before := t.since - settled
	wasQuiet := !slices.ContainsFunc(s.truth.all, func(o *trouble) bool {
		blinds := o.kind.in(noExporter, allOff) || o.kind.in(exporterDown, apiDown) && o.node == t.node
		if t.kind != guestLost {
			blinds = o.kind.in(noExporter, allOff, dataBlocked, monsLost, noManager)
		}
		return o != t && blinds && o.until >= before && (o.since < t.since || t.kind != guestLost)
	})
	inOutage := slices.ContainsFunc(s.truth.open, func(o *trouble) bool { return o.kind == quorumLost && o.since <= before })
	wasWatched := s.prometheusOffAt < before && (t.kind != guestLost || t.guest.startedAt < before)
	hasWitness := slices.ContainsFunc(s.world.nodes, func(n *node) bool { return n.exporterRuns && n.exporterStartedAt < t.since-time.Minute })
	return t.kind.in(guestLost, dataBlocked, monsLost) && inOutage && wasQuiet && wasWatched && hasWitness
}

// blindSpot returns a part of the code of a violation if an alert fires because something could not be seen.
func (s *sequence) blindSpot(labels map[string]string) string {
	w := s.world
	isDown := func(n *node) bool {
		return slices.ContainsFunc(s.truth.all, func(t *trouble) bool {
			return t.kind == exporterDown && t.node == n && w.now-t.until < time.Minute && t.until-t.since+tick > scrapeInterval
		})
	}
	answers := func(n *node) bool { return n.exporterRuns && w.now-n.bootedAt > time.Minute && !isDown(n) }
	switch {
	case labels["quorum"] == "lost" && isDown(w.nodeNamed(labels["node"])):
		return ", while its exporter is down during a loss of quorum"
	case labels["alertname"] == "ClusterQuorumLost" && len(w.ring()) > 0 && !slices.ContainsFunc(w.ring(), answers):
		return ", while no exporter in the cluster answers"
	case labels["alertname"] == "QuorateSourceDown" && s.prometheusOffAt > 0 && w.now-s.prometheusOffAt < 90*time.Second:
		return ", at the start of Prometheus"
	case labels["alertname"] == "CorosyncLinkDown" && len(w.ring()) < len(w.members()) && s.linkFailedBeforeOutage():
		return ", from before an outage"
	}
	return ""
}

// linkFailedBeforeOutage returns whether a link was down at the start of an outage that has just ended.
func (s *sequence) linkFailedBeforeOutage() bool {
	const groupInterval = 5 * time.Minute
	return slices.ContainsFunc(s.truth.all, func(outage *trouble) bool {
		return outage.kind == quorumLost && s.world.now-outage.until < groupInterval && slices.ContainsFunc(s.truth.all, func(link *trouble) bool {
			return link.kind == linkDown && link.since < outage.since && link.until >= outage.since
		})
	})
}
