package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
)

// extendOverUnknown extends faults over times without data, because missing data is not the end of a fault. unknown has these times. A
// fault is extended if it ends within one of them, or where one begins. The parts of one fault are then joined. If a span of unknown has
// the label node, it applies only to that node.
//
// If the series of a fault ends outside of these times, the fault is really over: it was repaired, or its subject (such as an OSD) was
// removed.
func (b *builder) extendOverUnknown(faults, unknown []span) []span {
	unknown = slices.SortedFunc(slices.Values(unknown), func(x, y span) int { return x.from.Compare(y.from) })

	extended := slices.Clone(faults)
	for i, s := range extended {
		for _, u := range unknown {
			isClusterWide := u.label("node") == "" && u.label("cluster") == s.label("cluster")
			applies := isClusterWide || sameNode(u, s)
			if applies && !u.from.After(s.to) && u.to.After(s.to) {
				s.to = u.to
			}
		}
		extended[i] = s
	}
	return b.join(extended)
}

// readRuleGaps returns the times in which a recording rule had no series at all for a cluster. It looks only at the clusters in which one
// of the faults has ended. read runs the query, and is b.read or b.readNodes.
func (b *builder) readRuleGaps(rule string, faults []span, read func(expr string) ([]span, error)) ([]span, error) {
	// next has an entry for each cluster with an ended fault. Its value is where the next gap can begin: at first the start of the period,
	// and later the end of the last span with data.
	next := map[string]time.Time{}
	for _, s := range faults {
		if !s.lasts {
			next[s.label("cluster")] = b.from
		}
	}
	if len(next) == 0 {
		return nil, nil
	}
	withData, err := read("group by (cluster) (" + rule + ")")
	if err != nil {
		return nil, err
	}

	var gaps []span
	add := func(cluster string, to time.Time) {
		if from, isWanted := next[cluster]; isWanted && from.Before(to) {
			gaps = append(gaps, span{labels: model.Metric{"cluster": model.LabelValue(cluster)}, from: from, to: to})
		}
	}
	for _, s := range withData {
		if cluster := s.label("cluster"); !next[cluster].IsZero() {
			add(cluster, s.from)
			next[cluster] = s.to
		}
	}
	for cluster := range next {
		add(cluster, b.to.Add(b.step))
	}
	return gaps, nil
}

// untilQuorum extends the outage of a node until the cluster has quorum again, because the node's guests cannot start before that.
func (b *builder) untilQuorum(outage span) span {
	losses := slices.Clone(b.quorumLosses)
	// The outage after a crash ends at the node's first scrape, but the rules can take two more steps to report that quorum is missing. So
	// let the losses of quorum begin two steps earlier, so that they touch the outage.
	if _, crashed := b.crashOf(outage); crashed {
		for i := range losses {
			losses[i].from = losses[i].from.Add(-2 * b.step)
		}
	}
	return b.extendOverUnknown([]span{outage}, losses)[0]
}

// whileExportersReportOff extends an absence at whose end the guest has no status. After a boot, the API can fail for
// longer than the quorum. An exporter repeats that a guest is off until it sees it run. So its report counts only while
// it has the guest in its list, and the guest has no process.
func (b *builder) whileExportersReportOff(a absence, facts *guestFacts) (span, error) {
	next, found := facts.nextStatus(a.id, a.to)
	if !found {
		next = b.to.Add(b.step)
	}
	if a.lasts || !next.After(a.to) {
		return a.span, nil
	}

	series := func(metric string) string { return fmt.Sprintf(`%s{cluster=%q, id=%q}`, metric, b.cluster, a.id) }
	expr := fmt.Sprintf(`group((%s) > 0 and on (instance) %s unless on (id) %s == 1)`,
		freshOnly(series("quorate_guest_off_timestamp_seconds")), series("pve_up"), series("quorate_guest_process_up"))
	runs, err := b.between(a.to.Truncate(b.step), next).runs(b.ctx, expr)
	if err != nil {
		return span{}, err
	}

	if len(runs) > 0 && runs[0].startsNear(a.to, skewSteps*b.step) {
		a.to = runs[0].to
		a.lasts = a.to.After(b.to)
	}
	return a.span, nil
}

// untilNextStatus takes a span s in which a guest was off. If s ends only because no node with quorum answered any more, it is extended
// until the guest's next known status. Otherwise it is returned unchanged.
func (b *builder) untilNextStatus(s span, facts *guestFacts) (span, error) {
	if s.lasts {
		return s, nil
	}
	next, found := facts.nextStatus(s.label("id"), s.to)
	if found && next.Equal(s.to) {
		return s, nil
	}

	listedAtEnd, err := b.hasStatusAt(s.to, facts)
	if err != nil {
		return span{}, err
	}
	if listedAtEnd {
		return s, nil
	}
	if found {
		s.to = next
		return s, nil
	}

	listedNow, err := b.hasStatusAt(b.to, facts)
	if err != nil {
		return span{}, err
	}
	if !listedNow { // still no data, so the guest counts as off; with data, its missing status would mean that it was removed
		s.to = b.to.Add(b.step)
		s.lasts = true
	}
	return s, nil
}

// hasStatusAt reports whether a node with quorum has listed the nodes and guests of the cluster at a time.
func (b *builder) hasStatusAt(at time.Time, facts *guestFacts) (bool, error) {
	if listed, known := facts.listed[at.Unix()]; known {
		return listed, nil
	}

	found, err := b.vector(b.ctx, "group("+fromQuorum(inLastScrape(fmt.Sprintf("pve_up{cluster=%q}", b.cluster)))+")", at)
	if err != nil {
		return false, err
	}
	facts.listed[at.Unix()] = len(found) > 0
	return len(found) > 0, nil
}
