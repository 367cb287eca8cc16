package history

import (
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/text/human"
)

// overlapping returns the spans of the same cluster that overlap s.
func overlapping(spans []span, s span) (all []span) {
	for _, o := range spans {
		if o.label("cluster") == s.label("cluster") && o.overlaps(s) {
			all = append(all, o)
		}
	}
	return all
}

// sharedTime returns for how long two overlapping spans overlap.
func (s span) sharedTime(o span) time.Duration {
	return min(s.length(), o.length(), s.to.Sub(o.from), o.to.Sub(s.from))
}

// middle returns a span without up to two steps at each end. Near the ends, some nodes are already scraped in the new state and others not.
func (b *builder) middle(s span) span {
	margin := min(2*b.step, (s.to.Sub(s.from)-b.step)/2)
	s.from = s.from.Add(margin)
	s.to = s.to.Add(-margin)
	return s
}

func isBrief(s span) bool { return s.length() <= detectionDelay }

// bridgePauses merges two consecutive spans of a series if goesOn returns true for the pause between them. The spans must be sorted by
// their start.
func bridgePauses(spans []span, goesOn func(pause span) bool) (all []span) {
	last := map[model.Fingerprint]int{} // index in all
	for _, s := range spans {
		key := s.labels.Fingerprint()
		if i, known := last[key]; known && goesOn(span{labels: s.labels, from: all[i].to, to: s.from}) {
			all[i] = mergeSpans([]span{all[i], s})
			continue
		}
		last[key] = len(all)
		all = append(all, s)
	}
	return all
}

// startsDuring reports whether s starts within one of the spans of the same cluster. Each of the spans is widened by slack at both ends.
func startsDuring(spans []span, s span, slack time.Duration) bool {
	return slices.ContainsFunc(spans, func(o span) bool {
		return o.label("cluster") == s.label("cluster") && !s.from.Before(o.from.Add(-slack)) && s.from.Before(o.to.Add(slack))
	})
}

// groupSpans groups the spans that have the same cluster and the same value of a label, and that start at most within after the first of
// their group. The event of a group has the time of that first span.
func groupSpans(spans []span, label string, within time.Duration) (all [][]span) {
	for _, s := range spans {
		i := slices.IndexFunc(all, func(g []span) bool {
			return g[0].label(label) == s.label(label) && g[0].label("cluster") == s.label("cluster") && g[0].startsNear(s.from, within)
		})
		if i < 0 {
			all = append(all, []span{s})
		} else {
			all[i] = append(all[i], s)
		}
	}
	return all
}

// mergeSpans returns the first span of a group, extended to the latest end in the group.
func mergeSpans(group []span) span {
	s := group[0]
	for _, o := range group {
		s.lasts = s.lasts || o.lasts
		if o.to.After(s.to) {
			s.to = o.to
		}
	}
	return s
}

// labelList returns the distinct values of a label in a group of spans, sorted and separated by commas.
func labelList(group []span, label string) string {
	var all []string
	for _, s := range group {
		all = append(all, s.label(label))
	}
	slices.SortFunc(all, human.CompareNames)
	return strings.Join(slices.Compact(all), ", ")
}
