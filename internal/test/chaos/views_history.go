package chaos

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager/history"
)

// checkHistory compares the events of `quorate history` with all troubles of the sequence.
func (s *sequence) checkHistory(ctx context.Context) error {
	if s.world.monitor.prometheusOff || s.world.standalone() {
		return nil
	}
	events, err := history.Read(ctx, prometheusURL(), s.client, s.start.Add(warmUp/2), time.Now())
	if err != nil {
		return err
	}
	for _, t := range s.truth.all {
		visible := t.seenSince == t.since && t.until-t.since >= settleTime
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
	return nil
}

// lasted returns whether an event includes the time shortly after the start of a trouble.
func (s *sequence) lasted(e history.Event, t *trouble) bool {
	at := s.start.Add(t.since + settleTime)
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

// checkEvent checks that what an event says has happened.
func (s *sequence) checkEvent(e history.Event) {
	start := e.Start.Sub(s.start)
	// happened returns whether there was such a trouble at the start of the event, with a subject that the event names.
	happened := func(name string, kinds ...kind) bool {
		return slices.ContainsFunc(s.truth.all, func(t *trouble) bool {
			return t.kind.in(kinds...) && t.name() == name && t.since <= start+settleTime && start <= t.until+settleTime
		})
	}
	wrong := func(code string) { s.report(views, "history: "+code, "at %s: %q", start, e.Text) }
	for _, n := range s.world.nodes {
		lost := slices.ContainsFunc(s.truth.all, func(t *trouble) bool {
			return t.kind == nodeLost && t.node == n && (start-t.since).Abs() < 40*time.Second
		})
		switch {
		case strings.HasPrefix(e.Text, n.name+" lost contact") && !happened(n.name, nodeLost):
			wrong("a node was lost that was not" + s.afterUnseenShutdown(n.name, start))
		case lost && (e.Text == n.name+" was off for maintenance" || e.Text == n.name+" was shut down or rebooted"):
			if (start - n.failedAfterStopAt).Abs() < 2*time.Minute {
				wrong("a lost node was off on purpose, after its corosync was stopped")
			} else {
				wrong("a lost node was off on purpose")
			}
		}
	}
	for _, g := range where(s.world.guests, func(g *guest) bool { return strings.Contains(e.Text, g.name) }) {
		switch {
		case strings.Contains(e.Text, "no task had stopped it") && !happened(g.name, guestOff, guestLost):
			wrong("a guest crashed that did not")
		case strings.HasPrefix(e.Text, "HA restarted") && (!g.ha || !s.ranAgain(g, e)):
			wrong("HA restarted a guest that it did not")
		}
	}
}

// ranAgain returns whether a guest ran at the end of an event, or shortly after. What happens while Prometheus is off has the time of
// its start.
func (s *sequence) ranAgain(g *guest, e history.Event) bool {
	from := e.Start
	if slices.ContainsFunc(s.prometheusStarts, func(at time.Duration) bool { return from.Sub(s.start.Add(at)).Abs() < time.Minute }) {
		from = from.Add(-longestPagerReboot - time.Minute)
	}
	return e.End != nil && slices.ContainsFunc(g.runs, func(at time.Duration) bool {
		return s.start.Add(at).After(from) && s.start.Add(at).Before(e.End.Add(settleTime))
	})
}
