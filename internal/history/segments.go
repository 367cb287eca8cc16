package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
)

// A segment is a part of the period that is read from one pager. It ends where the next one begins.
type segment struct {
	api  v1.API
	from time.Time
}

// segmentAt returns the pager for a time, and the last moment of its segment.
func (r reader) segmentAt(at time.Time) (api v1.API, until time.Time) {
	api = r.segments[0].api
	for _, next := range r.segments[1:] {
		if next.from.After(at) {
			return api, earlier(next.from.Add(-time.Millisecond), r.to)
		}
		api = next.api
	}
	return api, r.to
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// whileRunning limits an expression to the times in which Prometheus ran. Without it, a query repeats the last values for the first 5
// minutes in which Prometheus was off.
func (r reader) whileRunning(expr string) string {
	return ifEvaluatedWithin(2*r.step, expr)
}

// ifEvaluatedWithin limits an expression to the times at which Prometheus had evaluated its rules no longer than age ago.
func ifEvaluatedWithin(age time.Duration, expr string) string {
	return fmt.Sprintf("(%s) and on () present_over_time(quorate:instance_node[%ds])", expr, age/time.Second)
}

// viewScore is the query that rates how much of the cluster a pager sees: one point for running, one for each exporter that answers, and
// quorumScore points if a node that answers has quorum.
const (
	viewScore   = `1 + sum(up{job="proxmox"}) + %d * (sum(quorate:cluster_quorate) or vector(0))`
	quorumScore = 1000
)

// skewSteps is the largest number of steps between the times at which two pagers see the same change. The times differ because the pagers
// scrape and evaluate at different moments.
const skewSteps = 3

// readSegments divides the period into segments, and chooses a pager for each. The result depends only on the pagers' data, so each node
// gets the same one.
func readSegments(ctx context.Context, pagers []reader) ([]segment, error) {
	scores, err := parallel.Map(pagers, func(r reader) ([]int, error) { return r.readScores(ctx) })
	if err != nil {
		return nil, prom.OneLine(err)
	}
	var all []segment
	chosen := choosePagers(scores)
	for step, i := range chosen {
		if r := pagers[i]; step == 0 || i != chosen[step-1] {
			all = append(all, segment{api: r.segments[0].api, from: r.from.Add(time.Duration(step) * r.step)})
		}
	}
	return all, nil
}

// readScores returns the pager's viewScore at each step. The score is 0 where the pager has missed even one rule evaluation, so that
// another pager is chosen there. The missed evaluation can be the only sign that the pager's node has rebooted quickly, and only the other
// pagers have recorded that outage.
func (r reader) readScores(ctx context.Context) ([]int, error) {
	runs, err := r.runs(ctx, ifEvaluatedWithin(r.step, fmt.Sprintf(viewScore, quorumScore)))
	scores := make([]int, r.to.Sub(r.from)/r.step+1)
	for _, run := range runs {
		first := max(int(run.from.Sub(r.from)/r.step), 0)
		end := min(int(run.to.Sub(r.from)/r.step), len(scores))
		for step := first; step < end; step++ {
			scores[step] = int(run.value)
		}
	}
	return scores, err
}

// choosePagers returns the index of the pager to read at each step. scores has the viewScore by pager and step.
//
// It prefers the pager that has had the best view for the longest time, because rules and queries also read earlier samples. It avoids a
// pager that is about to lose its view, because the values of such a pager are already outdated.
func choosePagers(scores [][]int) []int {
	best := make([]int, len(scores[0]))
	for _, own := range scores {
		for step, score := range own {
			best[step] = max(best[step], score)
		}
	}

	chosen := make([]int, len(best))
	highestRank := make([]int, len(best))
	for i, own := range scores {
		for step, rank := range rankPager(own, best) {
			if rank > highestRank[step] {
				highestRank[step] = rank
				chosen[step] = i
			}
		}
	}

	// Stay with the previous pager if no pager has data, or if it is just restarting and is the only one that sees a node with quorum. In
	// both cases, it has the newest values.
	for step := 1; step < len(best); step++ {
		if best[step] == 0 || isOnlyRestarting(scores, chosen[step-1], step) {
			chosen[step] = chosen[step-1]
		}
	}
	return chosen
}

// rankPager returns the rank of a pager at each step, from its own scores and the best scores of all pagers. The rank is the number of
// steps for which the pager has had the best view, plus a bonus if it is not about to lose that view. A pager with rank 0 is no candidate.
func rankPager(own, best []int) []int {
	isBest := hasBestView(own, best)
	bonus := len(isBest) // outweighs any number of steps

	ranks := make([]int, len(isBest))
	stepsAsBest := 0
	for step := range isBest {
		if !isBest[step] {
			stepsAsBest = 0
			continue
		}
		stepsAsBest++

		// If another pager sees a node with quorum and this one does not, this one is cut off. Skip it even if that lasts only a moment,
		// because its data would show a false outage.
		if own[step] < quorumScore && best[step] >= quorumScore {
			continue
		}

		ranks[step] = stepsAsBest
		nextSteps := isBest[step:min(step+skewSteps, len(isBest))]
		if !slices.Contains(nextSteps, false) {
			ranks[step] += bonus
		}
	}
	return ranks
}

// isOnlyRestarting reports whether a pager has a short gap in its data at a step, and is the only pager that sees a node with quorum. The
// other pagers are then cut off from the cluster. Their data must not fill the gap, because it would show a false outage.
func isOnlyRestarting(scores [][]int, pager, step int) bool {
	const maxGapSteps = 5 // a longer gap is reported as a time without data
	own := scores[pager]
	if own[step] > 0 {
		return false
	}

	// Find the steps with data on both sides of the gap. The pager must have read a node with quorum at both.
	before, after := step, step
	for before > 0 && own[before] == 0 && step-before < maxGapSteps {
		before--
	}
	for after < len(own)-1 && own[after] == 0 && after-before <= maxGapSteps {
		after++
	}
	if own[before] < quorumScore || own[after] < quorumScore {
		return false
	}

	// No other pager may have read a node with quorum in the gap, or shortly before it.
	for i, other := range scores {
		if i != pager && slices.Max(other[max(before-skewSteps, 0):after]) >= quorumScore {
			return false
		}
	}
	return true
}

// hasBestView returns for each step whether a pager has data and the best score of all pagers. If its score is lower for at most skewSteps
// steps in a row, it still counts as the best, because the pagers see the same change at slightly different times.
func hasBestView(own, best []int) []bool {
	isBest := make([]bool, len(own))
	for step := 0; step < len(own); {
		if own[step] >= best[step] {
			isBest[step] = own[step] > 0
			step++
			continue
		}

		// The pager is behind from step until right before end.
		end := step
		for end < len(own) && own[end] < best[end] {
			end++
		}
		isShort := end-step <= skewSteps
		for ; step < end; step++ {
			isBest[step] = isShort && own[step] > 0
		}
	}
	return isBest
}

// queryEach is like queryNodes, but returns the results of all pagers, and not only those of the chosen one. It is for metrics whose value
// is a time, such as that of a boot. If a node is cut off, only the pager on that node has these values.
func (b *builder) queryEach(expr string) ([]span, error) {
	found, err := parallel.Map(b.pagers, func(r reader) ([]span, error) { return r.runs(b.ctx, expr) })
	if err != nil {
		return nil, prom.OneLine(err)
	}

	var runs []span
	for i, own := range found {
		for _, run := range own {
			run.pager = i
			runs = append(runs, run)
		}
	}
	slices.SortStableFunc(runs, func(a, b span) int { return a.from.Compare(b.from) })
	return runs, nil
}

// readEach returns the spans in which an expression had a value on any pager. The restriction of queryNodes applies to the expression.
func (b *builder) readEach(expr string) ([]span, error) {
	runs, err := b.queryEach(expr)
	if err != nil {
		return nil, err
	}
	return b.join(runs), nil
}
