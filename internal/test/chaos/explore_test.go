package chaos

import (
	"runtime"
	"slices"
	"sync"
	"testing"
)

// An explorer plays many sequences.
type explorer struct {
	options
	counts      func(plan, violation) bool // nil counts each violation
	shrinksHarm bool
}

// A result is what remains of a sequence.
type result struct {
	plan       plan
	violations []violation
	stories    map[string]string // by the sort of a violation
	shortest   []example         // of harmful violations
	coverage   coverage
}

func (r result) has(is func(violation) bool) bool { return slices.ContainsFunc(r.violations, is) }

func resultOf(s *sequence) result {
	r := result{plan: s.plan, violations: s.violations, stories: map[string]string{}, coverage: s.coverage}
	for _, v := range slices.Backward(s.violations) {
		r.stories[v.sort()] = s.story(v)
	}
	return r
}

func coverageOf(results []result) coverage {
	all := coverage{}
	for _, r := range results {
		all.add(r.coverage)
	}
	return all
}

// A queue has the plans that are left, and the results of the others. It is safe for concurrent use.
type queue struct {
	mu      sync.Mutex
	plans   []plan
	results []result // in the order of the plans
	closed  bool
}

// next returns the index of the next plan to play.
func (q *queue) next() (int, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.closed || len(q.results) == len(q.plans) {
		return 0, false
	}
	q.results = append(q.results, result{})
	return len(q.results) - 1, true
}

func (q *queue) finish(i int, r result) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.results[i] = r
	q.closed = q.closed || (*first && r.violations != nil)
}

// playAll plays sequences on all cores.
func (e explorer) playAll(t *testing.T, plans []plan) []result {
	t.Helper()
	q := &queue{plans: plans}

	t.Run("sequences", func(t *testing.T) {
		for range min(runtime.GOMAXPROCS(0), len(plans)) {
			t.Run("core", func(t *testing.T) {
				t.Parallel()
				b, err := loadChosenBundle()
				if err != nil {
					t.Fatal(err)
				}
				for i, has := q.next(); has; i, has = q.next() {
					q.finish(i, e.playOne(t, b, plans[i], len(plans) == 1))
				}
			})
		}
	})
	return q.results
}

func (e explorer) playOne(t *testing.T, b *bundle, p plan, isOnly bool) result {
	s := play(t, b, p, e.options)
	r := resultOf(s)
	if e.counts != nil {
		r.violations = where(r.violations, func(v violation) bool { return e.counts(p, v) })
	}

	if *dumpDir != "" && (isOnly || r.violations != nil) {
		if err := s.dump(*dumpDir); err != nil {
			t.Error(err)
		}
	}
	if e.shrinksHarm {
		r.shortest = e.shrinkHarm(t, b, r)
	}
	return r
}
