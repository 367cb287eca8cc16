package history

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Guests have many series, which seldom change. To read each step of all of them would take gigabytes in Prometheus. So they
// are read twice: first the states of each guest in each block of steps, and then the steps of the blocks with a change.
const (
	blockSteps     = 120
	blocksPerQuery = 48
	guestsPerQuery = 200
)

// guestStates is a question about guests. Each series of an answer is about the guest in its label id.
type guestStates struct {
	inBlock string // expression for the states in a block; BLOCK stands for its duration
	metric  string
	atStep  string // expression for the state at one step; %s stands for the current series of the metric

	// statesOf turns the runs of both expressions into spans whose labels are one state.
	statesOf func(runs []span) []span
}

// runs returns the runs of the states of the guests that a matcher selects.
func (q guestStates) runs(ctx context.Context, r reader, matcher string) ([]span, error) {
	selector := q.metric + "{" + matcher + "}"
	mayBeOld := fmt.Sprintf("%s unless present_over_time(%[1]s[%dms])", selector, scrapeInterval.Milliseconds()-1)
	return r.runsInLastScrape(ctx, selector, mayBeOld, func(series string) string { return fmt.Sprintf(q.atStep, fromQuorum(series)) })
}

// blockEnd returns the time of the last step of a block. Blocks are counted back from the end of the period, from 0.
func (r reader) blockEnd(block int) time.Time {
	return r.to.Add(-time.Duration(block) * blockSteps * r.step)
}

// blockOf returns the block that contains a step.
func (r reader) blockOf(at time.Time) int { return int(r.to.Sub(at) / (blockSteps * r.step)) }

// block returns a reader for the steps of one block.
func (r reader) block(block int) reader {
	part := r
	part.to = r.blockEnd(block)
	if from := r.blockEnd(block + 1).Add(r.step); from.After(r.from) {
		part.from = from
	}
	return part
}

// A blockSpan is a state that a guest had in each block from oldest to newest.
type blockSpan struct {
	state          span
	oldest, newest int
}

// readBlocks returns the states of each guest in whole blocks.
func (r reader) readBlocks(ctx context.Context, q guestStates) (map[string][]blockSpan, error) {
	coarse := r
	coarse.step = blockSteps * r.step
	coarse.from = r.blockEnd(r.blockOf(r.from))
	coarse.stepsPerQuery = blocksPerQuery
	expr := strings.ReplaceAll(q.inBlock, "BLOCK", fmt.Sprintf("%ds", int(coarse.step.Seconds())))
	runs, err := coarse.runs(ctx, expr)
	if err != nil {
		return nil, err
	}

	// A block in which a segment ends also has the states of that pager.
	for i, next := range r.segments[1:] {
		one := coarse
		one.segments = r.segments[i : i+1]
		one.steady = nil
		one.from = r.blockEnd(r.blockOf(next.from.Add(-r.step)))
		one.to = one.from
		more, err := one.runs(ctx, expr)
		if err != nil {
			return nil, err
		}
		runs = append(runs, more...)
	}

	guests := map[string][]blockSpan{}
	for _, s := range coarse.join(q.statesOf(runs)) {
		id := s.label("id")
		guests[id] = append(guests[id], blockSpan{state: s, oldest: r.blockOf(s.from), newest: r.blockOf(s.to.Add(-coarse.step))})
	}
	return guests, nil
}

// hasSeveralValues reports whether states have several values of a label.
func hasSeveralValues(states []blockSpan, label string) bool {
	return slices.ContainsFunc(states, func(s blockSpan) bool { return s.state.label(label) != states[0].state.label(label) })
}

// readExactSpans returns the exact spans of the states of some guests.
func (r reader) readExactSpans(ctx context.Context, q guestStates, blocks map[string][]blockSpan, ids []string) ([]span, error) {
	var parts []span
	changed := map[int][]string{} // guests by block
	for _, id := range ids {
		exact := changingBlocks(blocks[id], r.blockOf(r.from))
		for block := range exact {
			changed[block] = append(changed[block], id)
		}
		for _, s := range blocks[id] {
			parts = append(parts, r.steadyParts(s, exact)...)
		}
	}
	read, err := r.eachBlock(changed, func(block reader, matcher string) ([]span, error) { return q.runs(ctx, block, matcher) })
	if err != nil {
		return nil, err
	}
	return r.join(append(parts, q.statesOf(read)...)), nil
}

// changingBlocks returns the blocks in which a state of a guest begins or ends, or in which it has several.
func changingBlocks(states []blockSpan, oldest int) map[int]bool {
	changing := map[int]bool{}
	seen := map[int]bool{}
	for _, s := range states {
		changing[s.newest] = true
		if s.oldest != oldest {
			changing[s.oldest] = true
		}
		for block := s.newest; block <= s.oldest; block++ {
			if seen[block] {
				changing[block] = true
			}
			seen[block] = true
		}
	}
	return changing
}

// steadyParts returns the times of a state that are not in the blocks of except.
func (r reader) steadyParts(s blockSpan, except map[int]bool) []span {
	var parts []span
	for block := s.oldest; block >= s.newest; block-- {
		if except[block] {
			continue
		}
		steps := r.block(block)
		if len(parts) == 0 || except[block+1] {
			parts = append(parts, span{labels: s.state.labels, from: steps.from})
		}
		parts[len(parts)-1].to = steps.to.Add(r.step)
	}
	return parts
}

// readSteps returns the runs of an expression for some guests in some blocks. GUESTS stands for their matcher.
func (r reader) readSteps(ctx context.Context, expr string, guests map[int][]string) ([]span, error) {
	return r.eachBlock(guests, func(block reader, matcher string) ([]span, error) {
		return block.runs(ctx, strings.ReplaceAll(expr, "GUESTS", matcher))
	})
}

// eachBlock calls read for the guests of each block, and returns all runs.
func (r reader) eachBlock(guests map[int][]string, read func(block reader, matcher string) ([]span, error)) ([]span, error) {
	var all []span
	for _, block := range slices.Sorted(maps.Keys(guests)) {
		ids := slices.Compact(slices.Sorted(slices.Values(guests[block])))
		for some := range slices.Chunk(ids, guestsPerQuery) {
			matcher := fmt.Sprintf("cluster=%q, id=~%q", r.cluster, strings.Join(some, "|"))
			runs, err := read(r.block(block), matcher)
			if err != nil {
				return nil, err
			}
			all = append(all, runs...)
		}
	}
	return all, nil
}
