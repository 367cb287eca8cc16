package history

import (
	"context"
	"fmt"
	"time"
)

// A period is a range of time that includes both from and to.
type period struct{ from, to time.Time }

// The rules quorate:history_steady:* record a sample (a mark) if nothing has changed for 10 minutes. A query for the time t can return a
// mark that is up to 5 minutes old, and a scrape is stored up to 10 s after its timestamp. So a mark that is returned for t proves only
// that nothing changed from t-steadyStartAge until t-steadyEndAge. steadyStep is the length of that range, so the ranges of marks that are
// read every steadyStep leave no gaps.
const (
	steadyStartAge = 9*time.Minute + 30*time.Second
	steadyEndAge   = 5*time.Minute + 30*time.Second
	steadyStep     = steadyStartAge - steadyEndAge
)

// These are the shortest steady periods that are skipped. A shorter one is read in full, because skipping costs a further query. Guests
// have many more series than nodes, so skipping pays off sooner for them.
const (
	minSteadyOfNodes  = time.Hour
	minSteadyOfGuests = 10 * time.Minute
)

// readSteady returns the periods in which the metrics of a part ("guests" or "nodes") did not change in any cluster. It leaves out periods
// shorter than least, and times for which the rule quorate:history_steady:PART has no data.
func (r reader) readSteady(ctx context.Context, part string, least time.Duration) (all []period, err error) {
	for i, s := range r.segments {
		one := r
		if i > 0 {
			one.from = s.from.Add(steadyStartAge) // an earlier mark would cover a time that is read from another pager
		}
		_, one.to = r.segmentAt(s.from)
		found, err := one.readSteadyOfSegment(ctx, part, least)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func (r reader) readSteadyOfSegment(ctx context.Context, part string, least time.Duration) ([]period, error) {
	if r.to.Sub(r.from) < least || r.to.Sub(r.from) > maxSteps*steadyStep {
		return nil, nil
	}
	r.step = steadyStep

	// The query has a result only while all scraped clusters have a mark. The inner "unless" selects the clusters without one.
	marks, err := r.runs(ctx, fmt.Sprintf(`group(%[1]s)
		unless on () (group by (cluster) (present_over_time(up{job="proxmox"}[15m])) unless on (cluster) %[1]s)`, "quorate:history_steady:"+part))
	var all []period
	for _, m := range marks {
		if m.to.Sub(m.from) >= least {
			lastMark := m.to.Add(-steadyStep)
			all = append(all, period{from: m.from.Add(-steadyStartAge), to: lastMark.Add(-steadyEndAge)})
		}
	}
	return all, err
}

// sameSteps converts r.steady into ranges of steps. Within such a range, an expression has the same result at each step, provided that it
// looks back at most two steps.
func (r reader) sameSteps() (all []period) {
	stepAtOrBefore := func(t time.Time) time.Time { return r.from.Add(t.Sub(r.from) / r.step * r.step) }
	next := r.from // the first step that is in no range yet
	for _, p := range r.steady {
		if p.to.Before(r.from) {
			continue
		}

		// Skip one step because the start is rounded down, and two more because an expression may look back that far.
		same := period{from: stepAtOrBefore(p.from).Add(3 * r.step), to: stepAtOrBefore(p.to)}
		if same.from.Before(next) {
			same.from = next
		}
		if same.to.After(r.to) {
			same.to = r.to
		}
		if same.to.After(same.from) {
			all = append(all, same)
			next = same.to.Add(r.step)
		}
	}
	return all
}
