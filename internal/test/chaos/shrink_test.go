package chaos

import (
	"slices"
	"testing"
	"time"
)

// promisedFaults is the number of faults at once for which no harm may occur. Harm that needs more is only counted.
const promisedFaults = 2

// An example is a violation in a sequence from which no event can be removed.
type example struct {
	violation
	plan  plan
	story string
}

// recently is the time before a violation in which the events are that most violations need.
const recently = 5 * time.Minute

// shrinkHarm shortens the sequence for each harmful violation of a result, until one breaks the promise. It begins with the simplest.
func (e explorer) shrinkHarm(t *testing.T, b *bundle, r result) (all []example) {
	recentEvents := func(v violation) int {
		recent, _ := eventsBefore(r.plan, v.at, recently)
		return len(recent.events)
	}
	harmful := where(r.violations, func(v violation) bool { return v.class() == harm })
	slices.SortStableFunc(harmful, func(a, b violation) int { return recentEvents(a) - recentEvents(b) })

	for _, v := range harmful {
		x := e.shortest(t, b, r.plan, v)
		all = append(all, x)
		if x.faults <= promisedFaults {
			break
		}
	}
	return all
}

// shortest shortens the plan of a violation. If the violation does not occur again, it needs no fault, so that it fails the run.
func (e explorer) shortest(t *testing.T, b *bundle, p plan, v violation) example {
	found := example{violation: v, plan: p, story: "    It does not happen in each run: " + v.text + "\n"}
	found.faults = 0

	lacking := map[string]bool{} // plans that were played without the violation
	occurs := func(p plan, at time.Duration) bool {
		if len(p.events) == 0 || lacking[formatPlan(p)] {
			return false
		}

		o := e.options
		o.stopAt = v
		o.skipViews = o.skipViews || !v.onView
		if at < p.end()-p.aftermath/2 { // the history is checked at the end
			o.until = at + 3*time.Minute
		}

		s := play(t, b, p, o)
		i := slices.IndexFunc(s.violations, v.isLike)
		if i >= 0 {
			found = example{s.violations[i], p, s.story(s.violations[i])}
		}
		lacking[formatPlan(p)] = i < 0
		return i >= 0
	}

	// Most violations need only the last events, and a sequence that begins with them is played in a fraction of the time.
	for _, last := range []time.Duration{recently, 30 * time.Minute, v.at} {
		if recent, at := eventsBefore(p, v.at, last); occurs(recent, at) {
			shrink(recent, func(p plan) bool { return occurs(p, found.at) })
			return found
		}
	}
	if occurs(p, v.at) {
		shrink(p, func(p plan) bool { return occurs(p, found.at) })
	}
	return found
}

// eventsBefore returns a plan with only the events that have lasted in the last time before a moment. They begin as early as possible,
// so it also returns the new time of that moment.
func eventsBefore(p plan, at, last time.Duration) (plan, time.Duration) {
	p.events = where(p.events, func(e event) bool { return e.at <= at && e.at+e.lasts+p.shape.bootTime >= at-last })
	if p.events == nil {
		return p, at
	}

	// After this time, each scrape and each rule group has the same phase again.
	const cycle = 10 * time.Minute
	earlier := max(p.events[0].at-warmUp, 0).Truncate(cycle)
	for i := range p.events {
		p.events[i].at -= earlier
	}
	return p, at - earlier
}

func TestShrinkKeepsOnlyTheEventsThatAreNeeded(t *testing.T) {
	p := storedPlans(t)[0]
	if len(p.events) < 5 {
		t.Fatalf("the plan has only %d events", len(p.events))
	}

	needed := []event{p.events[1], p.events[4]}
	got := shrink(p, func(p plan) bool { return slices.Contains(p.events, needed[0]) && slices.Contains(p.events, needed[1]) })
	if !slices.Equal(got.events, needed) {
		t.Errorf("the events are %v, want %v", got.events, needed)
	}
}
