package history

import (
	"context"
	"fmt"
	"time"
)

// A period has its first and its last moment.
type period struct{ from, to time.Time }

// The rules quorate:history_steady:* exist if nothing has changed for 10 minutes. A sample that Prometheus returns for a time can be
// 5 minutes older, and a scrape is stored up to 10 s after its time. So such a sample proves the period between these two times
// before it.
const (
	steadyStartAge = 9*time.Minute + 30*time.Second
	steadyEndAge   = 5*time.Minute + 30*time.Second
	steadyStep     = steadyStartAge - steadyEndAge
)

// The shortest periods that are worth a further query. Guests have many more series.
const (
	minSteadyOfNodes  = time.Hour
	minSteadyOfGuests = 10 * time.Minute
)

// readSteady returns the periods in which a part (guests or nodes) did not change in any cluster. Where the rule has no data,
// there is no such period.
func (r reader) readSteady(ctx context.Context, part string, least time.Duration) (all []period, err error) {
	for i, s := range r.segments {
		one := r
		if i > 0 {
			one.from = s.from.Add(steadyStartAge) // a mark proves nothing about the data of another pager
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

	// The query has a result if the rule has marked each cluster that is scraped.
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

// sameSteps returns runs of steps at which an expression has the same result. An expression may look back for two steps.
func (r reader) sameSteps() (all []period) {
	stepAtOrBefore := func(t time.Time) time.Time { return r.from.Add(t.Sub(r.from) / r.step * r.step) }
	next := r.from // the first step that is in no run yet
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
