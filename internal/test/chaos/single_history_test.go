package chaos

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
)

// historyLag is how late the history can date an event: Proxmox VE or Ceph report it, an exporter is scraped, and a rule records it.
const historyLag = 45 * time.Second

// readHistory runs `quorate history` beside the first Prometheus, whose node has no fault.
func (r *rowResult) readHistory(ctx context.Context) error {
	report, err := history.ReadAll(ctx, r.monitors[0].historySources(), r.start.Add(warmUp/2), time.Now())
	r.events = report.Events
	return err
}

// A timedEvent is an event of the history, with its time there and in the model.
type timedEvent struct {
	history.Event
	shown, happened time.Duration
}

// checkHistoryOrder checks that each event has its own time, and that the list is in the order in which things have happened.
func (r *rowResult) checkHistoryOrder(t *testing.T) {
	var timed []timedEvent
	for i, e := range r.events {
		shown := e.Start.Sub(r.start)
		t.Logf("history at %s: %s", shown, e.Text)
		if i > 0 && e.Start.Before(r.events[i-1].Start) {
			t.Errorf("history: %q stands below the later %q", e.Text, r.events[i-1].Text)
		}

		for _, candidates := range r.trueTimes(e) {
			if candidates == nil {
				t.Errorf("history: %q has not happened", e.Text)
				continue
			}
			nearest := slices.MinFunc(candidates, func(a, b time.Duration) int { return int((a - shown).Abs() - (b - shown).Abs()) })
			if (nearest - shown).Abs() > historyLag {
				t.Errorf("history: %q is at %s, but has happened at %s", e.Text, shown, nearest)
			}
			timed = append(timed, timedEvent{e, shown, nearest})
		}
	}

	for i, above := range timed {
		for _, below := range timed[i+1:] {
			slack := historyLag
			if mustPrecede(below.Event, above.Event) {
				slack = 0
			}
			if below.happened < above.happened-slack {
				t.Errorf("history: %q (%s) stands above %q (%s)", above.Text, above.happened, below.Text, below.happened)
			}
		}
	}
	r.checkFencesInHistory(t)
}

func isFence(e history.Event) bool { return strings.HasPrefix(e.Text, "HA fenced ") }

func isRecovery(e history.Event) bool {
	return strings.HasPrefix(e.Text, "HA restarted ") || strings.HasPrefix(e.Text, "HA moved ")
}

// mustPrecede reports whether a reader takes one event for the condition of another. Their order must be right even if they are close.
func mustPrecede(first, second history.Event) bool {
	switch {
	case first.Kind == "node":
		return second.Kind == "boot" || isFence(second) || isRecovery(second)
	case first.Kind == "boot":
		return strings.HasPrefix(second.Text, "alert NodeRebootedUnexpectedly")
	}
	return isFence(first) && isRecovery(second)
}

// checkFencesInHistory checks that a fence that HA has waited for is listed.
func (r *rowResult) checkFencesInHistory(t *testing.T) {
	for _, n := range r.world.nodes {
		waits := r.truth.states[subject{kind: haStateIs("fence"), node: n}]
		wasSeen := slices.ContainsFunc(waits, func(s span) bool { return s.to-s.from > 2*usualInterval })
		if wasSeen && !slices.ContainsFunc(r.events, func(e history.Event) bool { return e.Text == "HA fenced "+n.name }) {
			t.Errorf("history: the fence of %s is missing", n.name)
		}
	}
}

// trueTimes returns, for each subject of an event, all times at which such a thing has happened to it. It returns nothing for an event
// that is no single change in the model.
func (r *rowResult) trueTimes(e history.Event) (all [][]time.Duration) {
	named := &sentence{reporter: reporter{sequence: r.sequence}}
	named.read(e.Text)

	switch {
	case e.Before:
	case e.Kind == "alert":
		return r.firingTimes(e, named.nodes)
	case named.guests != nil && e.Kind != "task":
		for _, g := range named.guests {
			all = append(all, r.trueTimesOfGuest(e, g))
		}
	case named.daemons != nil:
		for _, d := range named.daemons {
			all = append(all, r.ends(subject{kind: daemonRuns, daemon: d}))
		}
	case e.Kind != "link" && e.Kind != "network":
		for _, n := range named.nodes {
			all = append(all, r.trueTimesOfNode(e, n))
		}
	}
	return all
}

func (r *rowResult) trueTimesOfNode(e history.Event, n *node) (all []time.Duration) {
	fence := subject{kind: haStateIs("fence"), node: n}
	switch {
	case isFence(e):
		return r.ends(fence)
	case e.Kind == "ha":
		return r.starts(fence)
	case e.Kind == "boot":
		return r.ends(subject{kind: nodeIsOff, node: n})
	case e.Kind == "maintenance":
		return r.starts(subject{kind: inMaintenance, node: n})
	case e.Kind == "task":
		for _, task := range where(n.tasks, func(t task) bool { return t.status != "OK" }) {
			all = append(all, task.end)
		}
		return all
	}
	return r.losses(n)
}

func (r *rowResult) trueTimesOfGuest(e history.Event, g *guest) (all []time.Duration) {
	switch {
	case strings.HasPrefix(e.Text, "HA restarted "), strings.Contains(e.Text, " ran again on "):
		return g.runs
	case isRecovery(e), e.Kind == "migration":
		for _, n := range r.world.nodes {
			all = append(all, r.starts(subject{kind: guestIsOn, guest: g, node: n})...)
		}
		return all
	case strings.HasPrefix(e.Text, "guests "): // they can run on a lost node until its reset
		return r.losses(r.world.faultyNode())
	}
	return r.ends(subject{kind: guestRuns, guest: g})
}

// firingTimes returns when an alert was sent to Alertmanager, for each of its nodes.
func (r *rowResult) firingTimes(e history.Event, nodes []*node) (all [][]time.Duration) {
	name := alertName.FindStringSubmatch(e.Text)[1]
	timesOf := func(n *node) (times []time.Duration) {
		for _, m := range r.monitors {
			for _, f := range m.prometheus.firings {
				if f.labels["alertname"] == name && (n == nil || f.labels["node"] == n.name) {
					times = append(times, f.at)
				}
			}
		}
		return times
	}

	if nodes == nil {
		return append(all, timesOf(nil))
	}
	for _, n := range nodes {
		all = append(all, timesOf(n))
	}
	return all
}

// losses returns when a node left the cluster, or went off.
func (r *rowResult) losses(n *node) []time.Duration {
	return slices.Concat(r.ends(subject{kind: nodeInCluster, node: n}), r.starts(subject{kind: nodeIsOff, node: n}))
}

func (r *rowResult) starts(s subject) (all []time.Duration) {
	for _, held := range r.truth.states[s] {
		all = append(all, held.from)
	}
	return all
}

// ends returns the first ticks at which something was no longer true.
func (r *rowResult) ends(s subject) (all []time.Duration) {
	for _, held := range r.truth.states[s] {
		all = append(all, held.to+tick)
	}
	return all
}
