package chaos

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager/history"
)

// checkHistory reads `quorate history` from each Prometheus.
func (s *sequence) checkHistory(ctx context.Context) error {
	for _, m := range where(s.monitors, (*monitor).prometheusRuns) {
		if s.world.standalone() || !m.hasRunFor(settleTime) {
			continue
		}
		events, err := history.Read(ctx, m.pager(), s.start.Add(warmUp/2), time.Now())
		if err != nil {
			return err
		}
		viewer{reporter{s, "history", m.node, m}, true}.checkEvents(events)
	}
	return nil
}

// checkEvents compares the events with all troubles of the sequence.
func (s viewer) checkEvents(events []history.Event) {
	for _, t := range s.truth.all {
		visible := t.seenSince == t.since && t.until-t.since >= settleTime+s.slack()
		if !visible || !t.kind.in(quorumLost, nodeLost, guestLost, guestOff, guestHalted, dataBlocked, osdDown, monDown, linkDown, cephNetworkDown, cephSwitchDown, bondDegraded) {
			continue
		}
		if !slices.ContainsFunc(events, func(e history.Event) bool { return s.lasted(e, t) && tells(e, t) }) {
			s.report(views, "history: lacks "+t.code(), "no event for: %s", t)
		}
	}
	s.checkBootsInHistory(events)
	for _, e := range events {
		s.checkEvent(e)
	}
}

// lasted returns whether an event includes the time shortly after the start of a trouble.
func (s *sequence) lasted(e history.Event, t *trouble) bool {
	at := s.start.Add(t.since + settleTime + s.slack())
	return !e.Start.After(at) && (e.End == nil || !e.End.Before(at.Add(-settleTime/2)))
}

func tells(e history.Event, t *trouble) bool {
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
	about.check(e.Text)
}
