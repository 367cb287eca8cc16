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
	steadyFrom = 9*time.Minute + 30*time.Second
	steadyTo   = 5*time.Minute + 30*time.Second
	steadyStep = 2 * time.Minute
	// leastSkipped is the shortest period that is worth a further query.
	leastSkipped = time.Hour
)

// readSteady returns the periods in which a part (guests or nodes) did not change in any cluster. Where the rule has no data,
// there is no such period.
func (r reader) readSteady(ctx context.Context, part string) ([]period, error) {
	if r.to.Sub(r.from) < leastSkipped || r.to.Sub(r.from) > maxSteps*steadyStep {
		return nil, nil
	}
	r.step = steadyStep
	marks, err := r.runs(ctx, fmt.Sprintf(`group(%[1]s)
		unless on () (group by (cluster) (present_over_time(up{job="proxmox"}[15m])) unless on (cluster) %[1]s)`, "quorate:history_steady:"+part))
	var all []period
	for _, m := range marks {
		all = append(all, period{from: m.from.Add(-steadyFrom), to: m.to.Add(-steadyStep - steadyTo)})
	}
	return all, err
}

// sameSteps returns runs of steps at which an expression has the same result. An expression may look back for two steps.
func (r reader) sameSteps() (all []period) {
	stepAtOrBefore := func(t time.Time) time.Time { return r.from.Add(t.Sub(r.from) / r.step * r.step) }
	next := r.from // the first step that is in no run yet
	for _, p := range r.steady {
		same := period{from: stepAtOrBefore(p.from).Add(3 * r.step), to: stepAtOrBefore(p.to)}
		if same.from.Before(next) {
			same.from = next
		}
		if same.to.Sub(same.from) >= leastSkipped {
			all = append(all, same)
			next = same.to.Add(r.step)
		}
	}
	return all
}
