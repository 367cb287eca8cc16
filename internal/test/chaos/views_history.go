package chaos

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/history"
)

// checkHistory runs `quorate history` beside each Prometheus. Nodes that reach the same pagers must show the same.
func (s *sequence) checkHistory(ctx context.Context) error {
	from, to := s.start.Add(warmUp/2), time.Now()
	shown := map[string][]history.Event{} // by the nodes that were not read
	for _, m := range where(s.monitors, (*monitor).prometheusRuns) {
		if s.world.standalone() || !m.hasRunFor(settleTime) {
			continue
		}
		report, err := history.ReadAll(ctx, m.historySources(), from, to)
		if err != nil {
			return err
		}
		v := viewer{reporter{s, "history", m.node, m}, true}
		if other, known := shown[report.Note()]; known && !reflect.DeepEqual(other, report.Events) {
			v.report(incompleteView, "history: depends on the node", "%v, and on another node %v", report.Events, other)
		}
		shown[report.Note()] = report.Events
		v.checkEvents(report)
	}
	return nil
}

// historySources returns this pager, and then the others.
func (m *monitor) historySources() []history.Source {
	all := []history.Source{{Node: m.String(), Pager: m.pager()}}
	for _, other := range where(m.monitors, func(o *monitor) bool { return o != m && o.prometheus != nil }) {
		source := history.Source{Node: other.String(), Pager: other.pager()}
		if !reaches(m.node, other.node) {
			source.Err = errNoAnswer
		}
		all = append(all, source)
	}
	return all
}

// checkEvents compares the events with all troubles of the sequence.
func (s viewer) checkEvents(report history.Report) {
	events := report.Events
	for _, t := range s.truth.all {
		visible := t.seenSince == t.since && t.until-t.since >= settleTime+s.slack()
		if !visible || !t.kind.in(quorumLost, nodeLost, guestLost, guestOff, guestHalted, dataBlocked, osdDown, monDown, linkDown, cephNetworkDown, cephSwitchDown, bondDegraded) {
			continue
		}
		if s.onlyUnreadHave(report, t.node, t.since) {
			continue
		}
		if !slices.ContainsFunc(events, func(e history.Event) bool { return s.lasted(e, t) && tells(e, t) }) {
			s.report(incompleteView, "history: lacks "+t.code(), "no event for: %s", t)
		}
	}
	s.checkBootsInHistory(report)
	for _, e := range events {
		s.checkEvent(e)
	}
}

// onlyUnreadHave returns whether a report says that events can be missing, and none of its pagers could see a node at a time.
func (s viewer) onlyUnreadHave(report history.Report, n *node, at time.Duration) bool {
	in := span{at, at + settleTime}
	wasApart := func(n *node) bool { return n != nil && s.truth.held(subject{kind: nodeApart, node: n}, in) }
	return report.Note() != "" && !slices.ContainsFunc(s.monitors, func(m *monitor) bool {
		sawIt := !m.missed(in.from, in.to) && (m.node == n || !wasApart(m.node))
		return sawIt && m.prometheusRuns() && reaches(s.node, m.node)
	})
}

// lasted returns whether an event includes the time shortly after the start of a trouble.
func (s *sequence) lasted(e history.Event, t *trouble) bool {
	at := s.start.Add(t.since + settleTime + s.slack())
	return !e.Start.After(at) && (e.End == nil || !e.End.Before(at.Add(-settleTime/2)))
}

func tells(e history.Event, t *trouble) bool {
	if e.Kind == "alert" && t.guest == nil { // it can name the node for another fault
		return false
	}

	switch t.kind {
	case quorumLost:
		return e.Kind == "quorum"
	case cephNetworkDown, cephSwitchDown, bondDegraded:
		return e.Kind == "network" && strings.Contains(e.Text, t.name())
	case dataBlocked:
		return e.Kind == "ceph" && strings.Contains(e.Text, "could not")
	}
	return strings.Contains(e.Text, t.name())
}

// checkEvent checks that what an event says has happened at its start.
func (s viewer) checkEvent(e history.Event) {
	start, lag := e.Start.Sub(s.start), settleTime+s.slack()
	about := &sentence{reporter: s.reporter, in: span{start - lag, start + lag}, event: &e}
	text, mayBeEarlier := strings.CutSuffix(e.Text, " (it may have happened earlier)")
	if mayBeEarlier {
		about.in.from = 0
	}
	about.check(text)
}
