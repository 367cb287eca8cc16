package chaos

import (
	"slices"
	"time"
)

// These functions say what the product can see at all.

// hasWitness returns whether a pager reads an exporter that can see a trouble.
func (s *sequence) hasWitness(t *trouble) bool {
	w := s.world
	return slices.ContainsFunc(where(w.nodes, s.watches), func(n *node) bool {
		switch t.kind {
		case guestHalted, migrationStalls, migrationPaused:
			return n == t.guest.node
		case apiDown, oldConfig, starved, migrationFailed, firewalled, zfsSuspended, thinPoolFull, overheated:
			return n == t.node
		case votesForced, twoQuorums:
			return n.forced
		case guestOff, guestLost, storageAway, storageFull, pinned:
			// Only the exporter on its node knows the tasks and the options of a guest.
			known := t.kind != guestOff || t.guest == nil || t.guest.ha || s.watches(t.guest.node)
			return known && w.writes(n) && n.apiAnswers()
		case quorumLost:
			return w.now-n.exporterStartedAt > 90*time.Second
		}
		return w.writes(n)
	})
}

// blind returns whether the end of an alert cannot be seen now.
func (s *sequence) blind() bool {
	w := s.world
	return !s.hasWitness(&trouble{subject: subject{kind: guestOff}}) || w.ceph != nil && !(w.ceph.answers && w.ceph.mgrRuns) ||
		slices.ContainsFunc(w.members(), func(n *node) bool { return !s.watches(n) || !n.reachable() || n.unplugged })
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
	wasWatched := slices.ContainsFunc(s.monitors, func(m *monitor) bool { return m.works() && m.offAt() < before && onManagementNetwork(m.node) }) &&
		(t.kind != guestLost || t.guest.startedAt < before)
	hasWitness := slices.ContainsFunc(s.world.nodes, func(n *node) bool {
		return s.watches(n) && n.exporterStartedAt < t.since-time.Minute
	})
	return t.kind.in(guestLost, dataBlocked, monsLost) && inOutage && wasQuiet && wasWatched && hasWitness
}

// noteUnseenShutdowns notes the nodes that were shut down without corosync, while all pagers, the quorum or the exporter of a
// survivor were missing, or beside a failure.
func (s *sequence) noteUnseenShutdowns() {
	const seenAfter = 45 * time.Second
	w := s.world
	for _, n := range where(w.nodes, func(n *node) bool { return !n.on && n.planned }) {
		failure := slices.ContainsFunc(s.truth.all, func(t *trouble) bool { return t.kind == nodeLost && w.now-t.since < 2*time.Minute })
		unread := func(o *node) bool {
			return !s.watches(o) || w.now-max(o.exporterStartedAt, o.joinedAt) <= 2*s.scrape
		}
		blind := !(n.leaving || n.forcedOff) || !w.quorate || failure || slices.ContainsFunc(w.ring(), unread)
		if n.haState == "maintenance" { // each node with quorum reads that in the status file of HA, unless it was deleted
			blind = !w.quorate
			if w.has(noMaster) {
				s.leftUnseen[n.name] = w.now
			}
		}
		if at, is := s.leftUnseen[n.name]; (is && at == w.now-tick) || (blind && w.now-n.reachableAt < seenAfter) {
			s.leftUnseen[n.name] = w.now
		}
	}
}

// leftUnseenSince returns whether a node was off after such a shutdown at a time, or later.
func (s *sequence) leftUnseenSince(node string, at time.Duration) bool {
	last, is := s.leftUnseen[node]
	return is && last+noticeLag >= at
}

const unseenShutdown = ", after a shutdown that was not seen"

// afterUnseenShutdown returns a part of the code of a violation.
func (s *sequence) afterUnseenShutdown(node string, at time.Duration) string {
	if s.leftUnseenSince(node, at) {
		return unseenShutdown
	}
	return ""
}

// blindSpot returns a part of the code of a violation if an alert fires because something could not be seen.
func (s reporter) blindSpot(labels map[string]string) string {
	w := s.world
	isDown := func(n *node) bool {
		return slices.ContainsFunc(s.truth.all, func(t *trouble) bool {
			return t.kind == exporterDown && t.node == n && w.now-t.until < time.Minute && t.until-t.since+tick > s.scrape
		})
	}
	answers := func(n *node) bool { return n.exporterRuns && w.now-n.bootedAt > time.Minute && !isDown(n) }
	switch {
	case labels["quorum"] == "lost" && isDown(w.nodeNamed(labels["node"])):
		return ", while its exporter is down during a loss of quorum"
	case labels["alertname"] == "ClusterQuorumLost" && len(w.ring()) > 0 && !slices.ContainsFunc(w.ring(), answers):
		return ", while no exporter in the cluster answers"
	case labels["alertname"] == "QuorateSourceDown" && s.monitor.offAt() > 0 && !s.monitor.hasRunFor(90*time.Second):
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
