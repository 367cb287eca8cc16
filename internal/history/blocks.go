package history

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Guests have many series, which seldom change. A query for each step of all of them would take gigabytes of memory in Prometheus. So
// guests are read in two passes: first their states in each block of blockSteps steps, then the single steps of the blocks with a change.
const (
	blockSteps     = 120
	blocksPerQuery = 48
	guestsPerQuery = 200
)

// guestStates has the queries for one property of guests, such as their node. In each result, the label id names the guest.
type guestStates struct {
	inBlock string // query for all states within a block; BLOCK stands for the duration of a block
	metric  string // the metric that atStep reads
	atStep  string // query for the state at one step; %s stands for the series of metric

	// statesOf converts the runs of inBlock or atStep into spans whose labels describe exactly one state.
	statesOf func(runs []span) []span
}

// runs queries atStep for the guests that a label matcher selects, and returns the spans with a constant value. It ignores nodes without
// quorum, and outdated samples.
func (q guestStates) runs(ctx context.Context, r reader, matcher string) ([]span, error) {
	selector := q.metric + "{" + matcher + "}"
	// A series can be outdated only at a step at which it has no sample of the last scrape interval.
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

// A blockSpan is a state that a guest had in each of the blocks from oldest to newest. An older block has a higher number.
type blockSpan struct {
	state          span
	oldest, newest int
}

// readBlocks is the first pass. It returns the states of each guest by its ID, with the resolution of a block.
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

	// The query of all blocks has read each block from the pager that is chosen at the block's end. If the chosen pager changes within a
	// block, add the states that the earlier pager has for this block.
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

// readExactSpans is the second pass. It returns the states of the guests in ids with the resolution of a step. It reads only the blocks in
// which a state changes, and takes the rest from the result of the first pass.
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

// changingBlocks returns the blocks in which a state of a guest may begin or end, or in which the guest has several states. oldest is the
// first block of the period.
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

// steadyParts returns the spans of a state that remain if the blocks in except are cut out.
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

// readSteps queries an expression at each step of some blocks, and returns the spans with a constant value. guests has the IDs of the
// guests to read in each block. In expr, GUESTS stands for the label matcher that selects these guests.
func (r reader) readSteps(ctx context.Context, expr string, guests map[int][]string) ([]span, error) {
	return r.eachBlock(guests, func(block reader, matcher string) ([]span, error) {
		return block.runs(ctx, strings.ReplaceAll(expr, "GUESTS", matcher))
	})
}

// eachBlock calls read for each block, with a label matcher for at most guestsPerQuery of the block's guests at a time. It returns all
// runs.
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
