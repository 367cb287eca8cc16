package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
)

// extendOverUnknown extends faults over the times in which their state was unknown, and joins the parts of one fault. A time with the
// label node applies only to that node. A subject that is absent at any other time was removed, which ends its fault.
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

// readRuleGaps returns the times in which the cluster of a fault had no series of a rule. read is b.read or b.readNodes.
func (b *builder) readRuleGaps(rule string, faults []span, read func(expr string) ([]span, error)) ([]span, error) {
	// A gap matters only for a cluster with a fault that has ended. next has the start of the next possible gap of each such cluster.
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

// untilQuorum extends the outage of a node until the cluster has quorum, because no guest starts before that.
func (b *builder) untilQuorum(outage span) span {
	losses := slices.Clone(b.quorumLosses)
	if _, crashed := b.crashOf(outage); crashed { // it can end with the first scrape, which the rules have not read yet
		for i := range losses {
			losses[i].from = losses[i].from.Add(-2 * b.step)
		}
	}
	return b.extendOverUnknown([]span{outage}, losses)[0]
}

// untilNextStatus extends a time in which a guest did not run, if no node with quorum has answered at its end. It then lasts until the
// next status of the guest.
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
	if !listedNow { // else the guest was removed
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
