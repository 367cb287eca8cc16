package ruletests_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// haCounts is what has to be counted in a scenario. A step shows the state at its end, so that
//
//   - a fence that was confirmed at a step is counted at the next one;
//   - a failover is counted after its recovery, and at most two steps after the guest runs;
//   - its duration is that of the index, up to two steps less or one more.
type haCounts struct {
	*scenario
	fences    map[string][]int64 // by node: when they were confirmed
	failovers []failover
	failed    []int64 // when each failed failover is first seen
}

type failover struct {
	recovery
	runs    int64 // when the guest runs on another node, 0: never
	visible bool  // in the answers
}

func (s *scenario) expectCounts() *haCounts {
	c := &haCounts{scenario: s, fences: map[string][]int64{}}
	first := s.steps[max(0, slices.IndexFunc(s.steps, haStep.Answered))].T // what happened before is not counted
	for _, f := range s.Fenced {
		if f.From >= first && !s.fencedBefore(f) {
			c.fences[f.Value] = append(c.fences[f.Value], f.From)
		}
	}
	for _, r := range s.Recoveries {
		c.failovers = append(c.failovers, failover{r, s.runsElsewhere(r), s.managed(r.SID, r.Recovered)})
	}
	for _, t := range s.failures() {
		if t != first {
			c.failed = append(c.failed, t)
		}
	}
	return c
}

// managed reports whether the answer at t shows that the manager recovers the guest. It does not if the guest was ignored or
// stopped, or if people may have moved it because HA was disarmed.
func (s *scenario) managed(sid string, t int64) bool {
	i := slices.IndexFunc(s.steps, func(step haStep) bool { return step.T > t })
	if i < 0 {
		i = len(s.steps)
	}
	return i > 0 && slices.ContainsFunc(s.steps[i-1].rows, func(r haRow) bool {
		switch r.CRMState {
		case "", string(pve.HAServiceStopped):
			return false
		case string(pve.HAServiceFreeze):
			return r.SID == sid && r.Requested == string(pve.HARequestStarted)
		case string(pve.HAServiceStarted):
			armed := at(s.Armed, s.steps[i-1].T)
			return r.SID == sid && armed != pve.HADisarming && armed != pve.HADisarmed
		}
		return r.SID == sid
	})
}

// fencedBefore reports whether a node was fenced long before the manager confirmed it, because it ignored all guests until then.
func (s *scenario) fencedBefore(f interval) bool {
	ignored := false
	for _, r := range s.Recoveries {
		if r.From == f.Value && r.Recovered == f.From {
			if s.managed(r.SID, f.From) {
				return false
			}
			ignored = true
		}
	}
	return ignored && at(s.Nodes[f.Value], f.From) != pve.HANodeFence
}

// runsElsewhere returns when the guest runs on another node, 0 if it never does or was stopped before.
func (s *scenario) runsElsewhere(r recovery) (runs int64) {
	if r.Running != nil {
		runs = *r.Running
	} else if i := slices.IndexFunc(s.Running[r.SID], func(i interval) bool { return i.From >= r.Recovered && i.Value != "" && i.Value != r.From }); i >= 0 {
		runs = s.Running[r.SID][i].From
	}
	if slices.ContainsFunc(s.Services[r.SID], func(i interval) bool {
		return i.Value == string(pve.HAServiceStopped) && r.Recovered < i.From && i.From < runs
	}) {
		return 0
	}
	return runs
}

// failures returns when each failed failover is first seen, as hawatch.Counts.Failed defines it: a guest of a lost node comes to error, is for
// more than 60 s in recovery, for more than 180 s in fence, or for more than 180 s on a node that is unknown and had no order
// to go.
func (s *scenario) failures() (all []int64) {
	longer := func(limit int64, list []interval) {
		for _, i := range overlap(list, s.quorate()) {
			if i.To-i.From > limit {
				all = append(all, i.From+(limit/resolution+1)*resolution)
			}
		}
	}
	for _, list := range s.Recovering {
		longer(60, list)
	}
	for _, list := range s.Fencing {
		longer(180, list)
	}
	for sid, states := range s.Services {
		longer(180, s.deserted(sid, pve.HANodeUnknown))
		before := ""
		for _, i := range states {
			if i.Value == string(pve.HAServiceError) && before != string(pve.HAServiceError) && s.awaitsFailover(sid, i.From) {
				all = append(all, i.From)
			}
			if i.Value != string(pve.HAServiceFreeze) { // a frozen guest in error is still in error
				before = i.Value
			}
		}
	}
	return all
}

// awaitsFailover reports whether a guest was recovered from a lost node before t, and has not run since.
func (s *scenario) awaitsFailover(sid string, t int64) bool {
	return slices.ContainsFunc(s.Recoveries, func(r recovery) bool {
		runs := s.runsElsewhere(r)
		return r.SID == sid && r.Recovered <= t && (runs == 0 || runs > t)
	})
}

func (c *haCounts) compare(t int64, now hawatch.Counts, differ func(string, ...any)) {
	for node, n := range now.Fences {
		if want := count(c.fences[node], func(at int64) bool { return at < t }); n != want {
			differ("fences of %s: %d, want %d", node, n, want)
		}
	}
	for node, n := range now.Failovers {
		from := func(runs func(failover) bool) uint64 {
			return count(c.failovers, func(f failover) bool { return f.From == node && f.runs != 0 && runs(f) })
		}
		least := from(func(f failover) bool { return f.visible && f.runs+2*resolution <= t })
		most := from(func(f failover) bool { return f.Recovered < t })
		if n < least || n > most {
			differ("failovers from %s: %d, want %d to %d", node, n, least, most)
		}
	}
	if got, want := total(now.Failed), count(c.failed, func(at int64) bool { return at <= t }); got != want {
		differ("failed failovers: %d, want %d", got, want)
	}
	for _, sid := range slices.Sorted(maps.Keys(c.Services)) {
		duration, running := now.InProgress[pve.HAService{SID: sid}.ID()]
		switch state := at(c.Services[sid], t); state {
		case string(pve.HAServiceFence), string(pve.HAServiceRecovery):
			if duration <= 0 {
				differ("%s is in %s and has no failover in progress", sid, state)
			}
		case string(pve.HAServiceStopped), string(pve.HAServiceError):
			if running {
				differ("%s is in %s and has a failover in progress", sid, state)
			}
		}
	}
}

// compareDurations expects one duration for each failover, in the order in which they ended.
func (c *haCounts) compareDurations(now hawatch.Counts, differ func(string, ...any)) {
	want := slices.DeleteFunc(slices.Clone(c.failovers), func(f failover) bool { return !f.visible || f.runs == 0 })
	slices.SortStableFunc(want, func(a, b failover) int { return cmp.Compare(a.runs, b.runs) })
	quorate := func(t int64) bool { return at(c.Quorate, t) == "1" }
	if len(now.Durations) != len(want) { // a failover that ended without quorum has no known end
		want = slices.DeleteFunc(want, func(f failover) bool { return !quorate(f.runs - resolution) })
	}
	if len(now.Durations) != len(want) {
		differ("%d durations, want %d", len(now.Durations), len(want))
		return
	}
	for i, f := range want {
		took := int64(now.Durations[i].Seconds())
		if f.Seconds != nil && quorate(f.runs-*f.Seconds) && (took < *f.Seconds-2*resolution || took > *f.Seconds+resolution) {
			differ("the failover of %s took %d s, want %d", f.SID, took, *f.Seconds)
		}
	}
}

func count[T any](list []T, match func(T) bool) (n uint64) {
	for _, v := range list {
		if match(v) {
			n++
		}
	}
	return n
}

// quorate returns the time with quorum.
func (s *scenario) quorate() []interval { return in(s.Quorate, "1") }

// deserted returns the time in which a guest has to run, or is frozen, on a lost node: one in one of states without an order to
// reboot or shut down. If HA was disarmed when the node was lost, the time begins when HA is armed again.
func (s *scenario) deserted(sid string, states ...string) (all []interval) {
	runs := s.Running[sid]
	for _, off := range in(runs, "") {
		home := lastNode(runs, off.From)
		for _, a := range in(s.Armed, pve.HADisarming, pve.HADisarmed) {
			if a.From <= off.From && off.From <= a.To {
				off.From = a.To + resolution
			}
		}
		lost := overlap(in(s.Nodes[home], states...), []interval{off})
		for _, i := range overlap(lost, in(s.Services[sid], string(pve.HAServiceStarted), string(pve.HAServiceFreeze))) {
			if !slices.ContainsFunc(s.Commands, func(c interval) bool {
				return c.From <= i.From && (strings.HasPrefix(c.Value, "reboot "+home) || strings.HasPrefix(c.Value, "shutdown "+home))
			}) {
				all = append(all, i)
			}
		}
	}
	return all
}

// lastNode returns the node on which a guest ran at t, or last before.
func lastNode(runs []interval, t int64) (node string) {
	for _, r := range runs {
		if r.From <= t && r.Value != "" {
			node = r.Value
		}
	}
	return node
}

// in returns the time in which one of values holds, joined where one follows another.
func in(list []interval, values ...string) (found []interval) {
	for _, i := range list {
		switch last := len(found) - 1; {
		case !slices.Contains(values, i.Value):
		case last >= 0 && found[last].To+resolution == i.From:
			found[last].To = i.To
		default:
			found = append(found, interval{From: i.From, To: i.To})
		}
	}
	return found
}

// overlap returns the time that is in both a and b.
func overlap(a, b []interval) (all []interval) {
	for _, x := range a {
		for _, y := range b {
			if from, to := max(x.From, y.From), min(x.To, y.To); from <= to {
				all = append(all, interval{From: from, To: to})
			}
		}
	}
	return all
}
