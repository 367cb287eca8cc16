package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// outagesQuery selects the nodes that are not in the cluster. While no node has quorum, it selects the nodes whose exporter does not
// answer.
const outagesQuery = `group by (cluster, node) (
	quorate:node_up == 0
	or (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0) and on (cluster) (quorate:cluster_quorate == 0))
)`

func sameNode(a, b span) bool {
	return a.label("cluster") == b.label("cluster") && a.label("node") == b.label("node")
}

// freshOnly returns a query for a recorded series that ignores samples older than 20 s. A plain selector would not do, because it repeats a
// series for 5 minutes if the series ended while Prometheus restarted.
func freshOnly(series string) string {
	return fmt.Sprintf("%s and present_over_time(%[1]s[20s])", series)
}

// addNodeOutages adds an event for each time in which a node was not in the cluster, with the reason, and fills b.outages.
func (b *builder) addNodeOutages() error {
	var err error
	b.online, err = b.readHealthy("quorate:node_up")
	if err != nil {
		return err
	}
	b.missedByCluster, err = b.readNodes("quorate:node_up == 0")
	if err != nil {
		return err
	}

	reasons, err := b.readOutageReasons()
	if err != nil {
		return err
	}
	outages, err := b.readNodes(outagesQuery)
	if err != nil {
		return err
	}
	losses, err := b.withExactStarts(outages, nodeLossStartQuery, b.online)
	if err != nil {
		return err
	}

	crashes := b.findCrashes()
	for _, l := range losses {
		if reset, found := b.resetAtStartOf(l, crashes); found {
			l.from = l.seen.from
			l.startedBefore = false
			b.addCrash(reset, l.span)
			continue
		}

		node := l.seen.label("node")
		if b.isJoining(l.seen) {
			b.add("node", l.seen, "%s was added to the cluster, and was not online yet", node)
			continue
		}
		b.add("node", l.span, b.outageFormat(l, reasons), node)
		b.lastEvent().IsCrash = hasCrashed(l.span, crashes, reasons)
		b.outages = append(b.outages, l.span)
	}
	return b.addUnseenCrashes(crashes)
}

// hasCrashed reports whether a node crashed in an outage. Without a journal, an orderly reboot is among the crashes
// too, so a node that has left the cluster in an orderly way does not count.
func hasCrashed(outage span, crashes []crash, reasons outageReasons) bool {
	isDuring := func(s span) bool { return sameNode(s, outage) && s.overlaps(outage) }
	return slices.ContainsFunc(crashes, func(c crash) bool { return isDuring(c.span) }) && !slices.ContainsFunc(reasons.left, isDuring)
}

// outageReasons has the times in which the recording rules gave a reason why a node was not in the cluster.
type outageReasons struct {
	maintenance  []span // the node was in maintenance mode
	corosyncDown []span // corosync did not run on the node
	left         []span // the node had left the cluster in an orderly way
}

func (b *builder) readOutageReasons() (reasons outageReasons, err error) {
	reasons.maintenance, err = b.read(freshOnly("quorate:node_maintenance"))
	if err != nil {
		return reasons, err
	}
	reasons.corosyncDown, err = b.read(freshOnly("quorate:node_corosync_down"))
	if err != nil {
		return reasons, err
	}
	reasons.left, err = b.read(freshOnly("quorate:node_left"))
	return reasons, err
}

// outageFormat returns the text of the event for the outage of a node, with %s in place of the node's name.
func (b *builder) outageFormat(l loss, reasons outageReasons) string {
	// In the first two steps of an outage, the rules can lack the reason or have a wrong one. So look for reasons only from the third step
	// on, or at the last step of a shorter outage.
	settled := l.seen
	settled.from = l.seen.from.Add(min(2*b.step, l.seen.length()-b.step))
	has := func(reason []span) bool {
		return slices.ContainsFunc(reason, func(s span) bool { return sameNode(s, settled) && s.overlaps(settled) })
	}
	seenWithoutQuorum := startsDuring(b.withoutQuorum, l.seen, 0)
	seenAtOnce := l.seen.startsNear(l.from, detectionDelay)

	switch {
	case startsDuring(b.switchedOff, l.seen, 0):
		return "%s was off after `quorate shutdown`"
	case has(reasons.maintenance) && has(reasons.left):
		return "%s was off for maintenance"
	case has(reasons.maintenance):
		return "%s went offline in maintenance mode"
	case has(reasons.corosyncDown):
		return "corosync did not run on %s"
	case has(reasons.left):
		return "%s was shut down or rebooted"
	case seenWithoutQuorum && seenAtOnce && b.hasAnsweredAnyPager(l.seen):
		return "%s ran, but not all nodes reached it"
	case seenWithoutQuorum && seenAtOnce:
		return "%s did not answer"
	case seenWithoutQuorum && startsDuring(b.quorumLosses, l.span, scrapeInterval):
		// Without quorum, it is unknown whether this node left the others or they left it.
		return "%s lost contact with other nodes, and later did not answer"
	case !b.hasKnownStart(l, b.online):
		return "%s was not in the cluster (it may have left earlier)"
	}
	return "%s lost contact with the cluster"
}

// wasMissedByCluster reports whether nodes with quorum reported the node as offline during any part of its outage.
func (b *builder) wasMissedByCluster(outage span) bool {
	return slices.ContainsFunc(b.missedByCluster, func(s span) bool { return sameNode(s, outage) && s.overlaps(outage) })
}

// hasAnsweredAnyPager reports whether the node answered some pager during its whole outage. That happens if the network is split: each side
// misses the nodes of the other side, although they run.
func (b *builder) hasAnsweredAnyPager(outage span) bool {
	if outage.to.Sub(outage.from) < detectionDelay { // a short outage can fall between two scrapes of the other pager
		return false
	}
	return slices.ContainsFunc(b.answered, func(s span) bool {
		return sameNode(s, outage) && !s.from.After(outage.from) && !s.to.Before(outage.to)
	})
}

// isJoining reports whether an outage is only the time in which a new node joins. That is so if the cluster was running just before, and
// the node has neither been online nor had an outage earlier in the period.
func (b *builder) isJoining(outage span) bool {
	justBefore := span{labels: outage.labels, from: outage.from.Add(-2 * b.step)}
	clusterWasRunning := startsDuring(b.online, justBefore, 0)
	wasOnline := slices.ContainsFunc(b.online, func(o span) bool { return sameNode(o, outage) && o.from.Before(outage.from) })
	hadOutage := slices.ContainsFunc(b.outages, func(o span) bool { return sameNode(o, outage) })
	return clusterWasRunning && !wasOnline && !hadOutage
}

// addMaintenance adds events for the times in which a node was in HA maintenance mode. It ignores the mode during `quorate shutdown`,
// because HA can set it by itself when a node shuts down.
func (b *builder) addMaintenance() error {
	spans, err := b.read(`cluster_node_state:pve_ha_state:max{state="maintenance"} == 1`)
	if err != nil {
		return err
	}

	for _, s := range spans {
		if !startsDuring(b.switchedOff, s, detectionDelay) {
			b.add("maintenance", s, "%s was in maintenance mode", s.label("node"))
		}
	}
	return nil
}

// addLinkFaults adds events for the corosync links of a node that most other nodes saw as down.
func (b *builder) addLinkFaults() error {
	down, err := b.readNodes("quorate:link_down:share > 0.5")
	if err != nil {
		return err
	}
	down = slices.DeleteFunc(down, func(link span) bool {
		return slices.ContainsFunc(b.outages, func(outage span) bool { return b.explainsLinkFault(outage, link) })
	})

	// Collect the times in which the state of a link is unknown: the gaps of the rule, and the times in which its node was not in the
	// cluster. The latter are taken to begin two steps early, because the rule for the links can notice a loss before the rule for the
	// nodes.
	unknown, err := b.readRuleGaps("quorate:link_down:share", down, b.readNodes)
	if err != nil {
		return err
	}
	for _, s := range b.missedByCluster {
		s.from = s.from.Add(-2 * b.step)
		unknown = append(unknown, s)
	}

	faults := bridgePauses(b.extendOverUnknown(down, unknown), isBrief) // a link that flaps is one fault
	for _, group := range groupSpans(faults, "link", accuracy) {
		s := mergeSpans(group)
		n, err := b.readLinkDownCount(s)
		if err != nil {
			return err
		}
		what := "was down"
		if n > 1 {
			what = fmt.Sprintf("went down %d times", n)
		}
		b.add("link", s, "corosync link %s of %s %s", s.label("link"), labelList(group, "node"), what)
	}
	return nil
}

// explainsLinkFault reports whether a short fault of a corosync link is only a side effect of the start or the end of a node's outage.
func (b *builder) explainsLinkFault(outage, link span) bool {
	// Right after the node is back, the last scrapes of some exporters still show its links as down.
	if sameNode(outage, link) && link.length() <= 2*b.step && link.startsNear(outage.to, 2*b.step) {
		return true
	}

	// Corosync reports the links of a node as down before it reports the loss of the node.
	isAtStart := link.length() < detectionDelay && link.startsNear(outage.from, detectionDelay)
	if sameNode(outage, link) {
		return isAtStart
	}

	// Until all exporters are scraped again after the loss, the rule can attribute the failed link to a healthy node.
	isOneStep := link.length() <= b.step
	isShortAfterLoss := link.length() <= time.Minute && !link.from.Before(outage.from)
	isTransient := isOneStep || isShortAfterLoss
	return isAtStart && isTransient && outage.label("cluster") == link.label("cluster")
}

// readLinkDownCount returns how often a link went down around a span, according to the counters of the other nodes. The counters also
// include drops between two scrapes.
func (b *builder) readLinkDownCount(s span) (int, error) {
	from := s.from.Add(-detectionDelay)
	to := s.to.Add(min(detectionDelay, b.to.Sub(s.to)))
	counter := fmt.Sprintf("%s{cluster=%q, peer=%q, link=%q}",
		metricname.CorosyncLinkDownTotal, s.label("cluster"), s.label("node"), s.label("link"))
	// Take the smallest increase among the counters. ">= 0" drops a counter that has become smaller through a reset.
	counts, err := b.vector(b.ctx, fmt.Sprintf("min(%s - %[1]s offset %ds >= 0)", counter, to.Sub(from)/time.Second), to)
	if err != nil {
		return 0, err
	}
	if len(counts) == 0 {
		return 0, nil
	}
	return int(counts[0].Value), nil
}
