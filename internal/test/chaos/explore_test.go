package chaos

import (
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// findings are the results of many sequences. They are safe for concurrent use.
type findings struct {
	mu       sync.Mutex
	left     []plan
	played   int
	failed   []uint64
	seeds    map[string][]uint64 // by the sort of a violation that counts
	examples map[string]example
	coverage coverage
}

// An example is a violation in the shortest sequence that has its sort.
type example struct {
	violation
	plan plan
}

// next returns the next plan to play.
func (f *findings) next() (plan, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.left) == 0 || (*first && len(f.seeds) > 0) {
		return plan{}, false
	}
	p := f.left[0]
	f.left = f.left[1:]
	return p, true
}

func (f *findings) add(s *sequence, isWanted func(violation) bool) {
	counts := func(v violation) bool { return isWanted(v) && !slices.Contains(s.plan.fails, v.sort()) }
	f.mu.Lock()
	defer f.mu.Unlock()
	f.played++
	if slices.ContainsFunc(s.violations, counts) {
		f.failed = append(f.failed, s.plan.seed)
	}
	f.coverage.add(s.coverage)
	for _, v := range s.violations {
		if !counts(v) {
			continue
		}
		f.seeds[v.sort()] = append(f.seeds[v.sort()], s.plan.seed)
		if e, has := f.examples[v.sort()]; !has || len(s.plan.events) < len(e.plan.events) {
			f.examples[v.sort()] = example{v, s.plan}
		}
	}
}

// explore plays sequences on all cores, and reports each sort of violation once, with its shortest sequence.
func explore(t *testing.T, plans []plan, o options, counts func(violation) bool) *findings {
	f := &findings{left: plans, seeds: map[string][]uint64{}, examples: map[string]example{}, coverage: coverage{}}
	b := testBundle(t)
	t.Run("sequences", func(t *testing.T) {
		for range min(runtime.GOMAXPROCS(0), len(plans)) {
			t.Run("core", func(t *testing.T) {
				t.Parallel()
				own, err := loadChosenBundle()
				if err != nil {
					t.Fatal(err)
				}
				for p, has := f.next(); has; p, has = f.next() {
					s := play(t, own, p, o)
					f.add(s, counts)
					if *dumpDir == "" || (len(plans) > 1 && len(s.violations) == 0) {
						continue
					}
					if err := s.dump(*dumpDir); err != nil {
						t.Error(err)
					}
				}
			})
		}
	})
	for i, sort := range slices.Sorted(maps.Keys(f.seeds)) {
		e, seeds := f.examples[sort], slices.Sorted(slices.Values(f.seeds[sort]))
		story := fmt.Sprintf("    at %s: %s\n", e.at, e.text)
		if i < *shrinks {
			story = shortStory(t, b, e, o)
		}
		t.Errorf("VIOLATION seed %d: %s\n    in %d of %d sequences, first %v; make chaos SEED=%[1]d RUNS=1 ONLY='%[6]s'\n%[7]s",
			e.plan.seed, sort, len(seeds), f.played, seeds[:min(len(seeds), 5)], regexp.QuoteMeta(sort), story)
	}
	return f
}

// shortStory returns a sequence with a violation, from which no event can be removed.
func shortStory(t *testing.T, b *bundle, e example, o options) string {
	sort := e.sort()
	o.stopAt = sort
	o.skipViews = o.skipViews || e.check == silence || e.check == ends
	story := fmt.Sprintf("    at %s: %s\n    It does not happen in each run.\n", e.at, e.text)
	fails := func(p plan) bool {
		s := play(t, b, p, o)
		v, found := s.find(sort)
		if found {
			story = s.story(v)
		}
		return found
	}
	before := e.plan
	before.events = where(before.events, func(one event) bool { return one.at <= e.at })
	if fails(before) {
		shrink(before, fails)
	} else if fails(e.plan) {
		shrink(e.plan, fails)
	}
	return story
}

// summarise prints how many sequences have failed, and the alerts that did not fire and end.
func (f *findings) summarise(t *testing.T) {
	var b strings.Builder
	fmt.Fprintf(&b, "\n%d of %d sequences have a violation: %v\n", len(f.failed), f.played, slices.Sorted(slices.Values(f.failed)))
	required, others := f.coverage.missing(testBundle(t))
	fmt.Fprintf(&b, "Critical alerts, and alerts about quorum, HA, PGs, OSDs and migrations, that did not fire and end: %d %v\n", len(required), required)
	fmt.Fprintf(&b, "Other alerts that did not: %d %v", len(others), others)
	t.Log(b.String())
}
