package history

import (
	"fmt"
	"slices"
	"time"
)

// addDataGaps finds the times in which Prometheus scraped nothing, and adds events for the long ones.
func (b *builder) addDataGaps() error {
	// A plain selector would hide the first 5 minutes of a gap, because Prometheus repeats the last value for that long.
	scraped, err := b.readNodes(fmt.Sprintf(`group(present_over_time(up{job="proxmox"}[%ds]))`, int((2 * b.step).Seconds())))
	if err != nil {
		return err
	}

	b.addGapsBetween(scraped)
	return nil
}

// addGapsBetween fills b.dataGaps with the times before and between some spans, and adds events for the long gaps.
func (b *builder) addGapsBetween(withData []span) {
	for _, gap := range b.gapsBetween(withData) {
		shown := gap
		if gap.from.Equal(b.from) && !b.since.IsZero() {
			shown.from = earlier(b.from, b.since)
		}

		if gap.lasts {
			if b.to.Sub(shown.from) > detectionDelay {
				b.add("data", shown, "no data: Prometheus does not run, or has no targets")
			}
			continue
		}

		b.dataGaps = append(b.dataGaps, gap)
		if shown.length() > detectionDelay {
			b.add("data", shown, "%s", b.gapText(gap))
		}
	}
}

// gapsBetween returns the times before, between and after the sorted spans of one series. The first and the last one can be empty.
func (r reader) gapsBetween(withData []span) (gaps []span) {
	start := r.from
	for _, s := range withData {
		gaps = append(gaps, span{from: start, to: s.from})
		start = s.to
	}
	return append(gaps, span{from: start, to: r.to.Add(r.step), lasts: true})
}

// gapText returns the text of the event for a gap in the data that has ended.
func (b *builder) gapText(gap span) string {
	switch {
	case len(b.pagers) > 1:
		return fmt.Sprintf("no data: none of %d pagers has data of this time", len(b.pagers))
	case gap.from.Equal(b.from):
		return "no data: Prometheus did not run yet, or has deleted its data"
	}
	return "no data: Prometheus did not run, or had no targets"
}

// checkRules returns errNoRules if Quorate's recording rules have recorded nothing in the whole period.
func (b *builder) checkRules() error {
	// A node that belongs to no cluster has no series quorate:node_up, only quorate:instance_node.
	const query = "group(present_over_time(quorate:node_up[%ds]) or present_over_time(quorate:instance_node[%[1]ds]))"
	recorded, err := b.readNodes(fmt.Sprintf(query, int((2 * b.step).Seconds())))
	if err != nil {
		return err
	}
	if len(recorded) == 0 {
		return errNoRules
	}
	b.withRules = recorded
	return nil
}

// isDataGap reports whether the time between from and to lies within one gap of the data, with detectionDelay as tolerance at both ends.
func (b *builder) isDataGap(from, to time.Time) bool {
	return slices.ContainsFunc(b.dataGaps, func(gap span) bool {
		return from.After(gap.from.Add(-detectionDelay)) && from.Before(to) && to.Before(gap.to.Add(detectionDelay))
	})
}

// firstScrapedAfter returns the first time from t on for which Prometheus has fresh data of all nodes. That is usually t. If t is in a gap
// of the data or shortly before one, it is two steps after that gap.
func (b *builder) firstScrapedAfter(t time.Time) time.Time {
	for _, gap := range b.dataGaps {
		if t.After(gap.from.Add(-2*b.step)) && t.Before(gap.to) {
			return gap.to.Add(2 * b.step)
		}
	}
	return t
}
