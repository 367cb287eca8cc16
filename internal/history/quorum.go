package history

import (
	"fmt"
	"slices"
)

// addSilentClusters adds events for the times in which no exporter of a cluster answered.
func (b *builder) addSilentClusters() error {
	silent, err := b.readNodes(`max by (cluster) (up{job="proxmox"}) == 0`)
	if err != nil {
		return err
	}

	for _, s := range silent {
		if !s.lasts {
			if b.isAtPrometheusStart(s) {
				continue
			}

			twice, err := b.hasMissedTwoScrapes(s)
			if err != nil {
				return err
			}
			if !twice {
				continue
			}
		}
		b.add("quorum", s, "no node answered")
	}
	return nil
}

// isAtPrometheusStart reports whether a span lies right around a start of Prometheus after a gap in its data. Such a span is no evidence of
// an outage, because Prometheus has not scraped each node yet at that time.
func (b *builder) isAtPrometheusStart(s span) bool {
	return slices.ContainsFunc(b.dataGaps, func(gap span) bool {
		return gap.length() > detectionDelay && s.startsNear(gap.to, detectionDelay) && s.to.Sub(gap.to).Abs() < detectionDelay
	})
}

// addQuorumLosses adds events for the times in which no node that answered had quorum.
func (b *builder) addQuorumLosses() error {
	var err error
	b.withoutQuorum, err = b.readNodes("quorate:cluster_quorate == 0")
	if err != nil {
		return err
	}
	if len(b.withoutQuorum) == 0 {
		return nil
	}
	b.withQuorum, err = b.readHealthy("quorate:cluster_quorate")
	if err != nil {
		return err
	}

	// "No node had quorum" is certain only if most nodes answered. Otherwise the silent nodes can have had quorum among themselves.
	mostAnswered, err := b.readNodes(`avg by (cluster) (up{job="proxmox"}) > 0.5 unless on (cluster) (pve_cluster_quorum == 1 unless up == 0)`)
	if err != nil {
		return err
	}
	const answers = `quorate:instance_node and on (cluster, instance) up{job="proxmox"} == 1`
	b.answered, err = b.readEach(b.whileRunning(answers))
	if err != nil {
		return err
	}
	lacked, err := b.readEach(b.whileRunning(answers + " unless on (cluster, instance) pve_cluster_quorum == 1"))
	if err != nil {
		return err
	}
	losses, err := b.withExactStarts(b.withoutQuorum, quorumLossStartQuery, b.withQuorum)
	if err != nil {
		return err
	}

	for _, l := range losses {
		b.quorumLosses = append(b.quorumLosses, l.span)
		text := "no node that answered had quorum"
		if some := overlapping(lacked, b.middle(l.seen)); some != nil {
			text += ": " + labelList(some, "node")
		}
		if overlapping(mostAnswered, b.middle(l.seen)) != nil {
			text = "no node had quorum"
		}
		if !b.hasKnownStart(l, b.withQuorum) {
			text += " (it may have begun earlier)"
		}
		b.add("quorum", l.span, "%s", text)
	}
	return nil
}

// hasMissedTwoScrapes reports whether each exporter of a cluster had missed at least two scrapes in a row at the end of a span. A single
// missed scrape is no outage: it happens at each restart of an exporter.
func (b *builder) hasMissedTwoScrapes(s span) (bool, error) {
	// idelta is the difference of the last two samples. It is negative if up went from 1 to 0, so that only the last scrape has failed.
	once, err := b.vector(b.ctx, fmt.Sprintf(`idelta(up{job="proxmox", cluster=%q}[135s]) < 0`, s.label("cluster")), s.to.Add(-b.step))
	if err != nil {
		return false, err
	}
	return len(once) == 0, nil
}
