package chaos

import (
	"slices"
	"time"
)

// A sighting is the time at which an alert became pending.
type sighting struct {
	labels map[string]string
	at     time.Duration
}

// seenAgo asserts that the trouble of the text has been seen for a period.
func seenAgo(s *sentence) {
	d, precision := s.period()
	s.checkSeen(s.troubles, s.world.now-d, precision, s.text)
}

// seenAt asserts that the trouble of the text has been seen since the first time of the sentence.
func seenAt(s *sentence) {
	at, precision := s.clock(0)
	s.checkSeen(s.troubles, at, precision, s.text)
}

// checkSeen checks the time since which a reporter has seen one of some troubles: it existed then, and the reporter's alert is not older.
func (v reporter) checkSeen(troubles []*trouble, at, precision time.Duration, text string) {
	if len(troubles) == 0 {
		return
	}
	last := troubles[len(troubles)-1]
	precision += v.plan.shape.clockAhead
	existing := where(v.withEarlierForms(troubles), func(t *trouble) bool {
		return min(t.since, t.origin)-roughStart <= at+precision && at-precision <= t.until+noticeLag+v.slack()+countedFor(t.kind)
	})
	isFirstSight := func(t *trouble) bool { return at-precision <= v.sightOf(t) }
	switch code := v.view + ": the sight of " + string(last.kind); {
	case existing == nil:
		v.report(v.ofFalseText(), code+" is at a time without it", "%q names %s, but: %s", text, at, troubles)
	case !slices.ContainsFunc(existing, isFirstSight):
		v.report(v.ofFalseText(), code+" is too late", "%q names %s, but it was seen at %s: %s", text, at, v.sightOf(existing[0]), existing[0])
	}
}

// sightOf returns when the last alert about a trouble became pending on a pager of the reporter, or the present if there is none.
// Only the dashboard never has the time of another pager.
func (v reporter) sightOf(t *trouble) time.Duration {
	var all []time.Duration
	for _, m := range v.monitors {
		if m.prometheus == nil || (v.view == "dashboard" && m != v.monitor) {
			continue
		}
		for _, s := range m.prometheus.sightings {
			if s.at >= t.since && aboutRow(s.labels, t) {
				all = append(all, s.at)
			}
		}
	}
	if all == nil {
		return v.world.now
	}
	return slices.Max(all) + tick
}

// countedFor returns for how long an alert can count a trouble that is over.
func countedFor(k kind) (longest time.Duration) {
	for _, c := range claims {
		if k.in(c.kinds...) {
			longest = max(longest, c.past)
		}
	}
	return longest
}

// withEarlierForms adds the troubles that some troubles continue. The network of a node stays down if its switch fails before its port works.
func (v reporter) withEarlierForms(troubles []*trouble) []*trouble {
	all := slices.Clone(troubles)
	for _, earlier := range slices.Backward(v.truth.all) {
		if slices.ContainsFunc(all, func(next *trouble) bool { return earlier.goesOnAs(next, v.scrape) }) {
			all = append(all, earlier)
		}
	}
	return all
}

// goesOnAs returns whether a trouble has lasted until the start of one that the same alert reports. A break between two scrapes is not seen.
func (t *trouble) goesOnAs(next *trouble, scrape time.Duration) bool {
	isSameSubject := t.isOfCluster() || next.isOfCluster() || t.home() == next.home()
	if !isSameSubject || t.guest != next.guest || t.since >= next.since || t.until+tick+scrape < next.since {
		return false
	}
	for _, c := range claims {
		if kinds := slices.Concat(c.kinds, c.causes); t.kind.in(kinds...) && next.kind.in(kinds...) {
			return true
		}
	}
	return false
}
