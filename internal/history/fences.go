package history

import "time"

// addFences adds events for the times in which the HA state of a node was "fence". In that state, HA only waits for the lock of the node.
// So the node is fenced at its end.
func (b *builder) addFences() error {
	waits, err := b.read("(" + freshOnly(`cluster_node_state:pve_ha_state:max{state="fence"}`) + ") == 1")
	if err != nil {
		return err
	}

	for _, s := range bridgePauses(waits, isBrief) {
		end := span{labels: s.labels, from: s.to}
		switch node := s.label("node"); {
		case s.lasts:
			b.add("ha", s, "HA waits until %s is fenced", node)
		case startsDuring(b.withoutQuorum, end, 2*b.step):
			b.add("ha", s, "HA waited to fence %s until quorum was lost", node)
		default:
			seen := earlier(b.firstScrapedAfter(s.to), b.to) // a gap in the data is not the end of the wait
			b.fences = append(b.fences, len(b.events))
			b.events = append(b.events, newFailoverStep(s, seen, "HA fenced "+node))
			b.lastEvent().lostAt = b.startOfOutageDuring(s)
		}
	}
	return nil
}

// startOfOutageDuring returns the start of the last outage of a node that overlaps a span, or zero.
func (b *builder) startOfOutageDuring(s span) (start time.Time) {
	for _, outage := range b.outages {
		if sameNode(outage, s) && outage.overlaps(s) {
			start = later(start, outage.from)
		}
	}
	return start
}

// placeFenceBefore corrects the time of a fence that Prometheus saw only after HA had moved a guest of that node. HA moves no guest before
// the fence, but the state of the node comes from a recording rule, which lags behind the places of the guests.
func (b *builder) placeFenceBefore(moved time.Time, outage span) {
	for _, i := range b.fences {
		e := &b.events[i]
		isOfNode := e.Cluster == outage.label("cluster") && e.node == outage.label("node")
		if lag := e.Start.Sub(moved); isOfNode && lag >= 0 && lag <= max(detectionDelay, 2*b.step) {
			e.Start = moved
			e.lostAt = outage.from
		}
	}
}
