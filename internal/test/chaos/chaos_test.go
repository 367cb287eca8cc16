package chaos

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/prometheus/promql"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first sequence of TestChaos")
	runs      = flag.Int("runs", 0, "number of sequences of TestChaos")
	only      = flag.String("only", "", `report only violations whose "CHECK: CODE" matches this regular expression`)
	shrinks   = flag.Int("shrink", 3, "number of sorts of violations whose sequence is shortened")
	skipViews = flag.Bool("skip-views", false, "check only the messages")
	show      = flag.String("show", "", "print the changes of the series that match this selector, and the whole messages")
)

func testBundle(t *testing.T) *bundle {
	t.Helper()
	b, err := loadBundle()
	if err != nil {
		t.Fatal(err)
	}
	// A sequence keeps little memory, so the collector would run all the time.
	before := debug.SetGCPercent(1000)
	t.Cleanup(func() { debug.SetGCPercent(before) })
	return b
}

func play(t *testing.T, b *bundle, p plan, o options) *sequence {
	t.Helper()
	return playThen(t, b, p, o, func(t *testing.T, s *sequence) error {
		if *show == "" {
			return nil
		}
		return s.readChanges(t, *show)
	})
}

// playThen plays a plan in simulated time, and calls then at its end.
func playThen(t *testing.T, b *bundle, p plan, o options, then func(*testing.T, *sequence) error) (s *sequence) {
	t.Helper()
	var err error
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch())) // before the engine exists, whose own metrics would catch up on these years
		s = newSequence(b, p, o)
		if err = s.run(t.Context()); err == nil {
			err = then(t, s)
		}
	})
	if err != nil {
		s.violations = append(s.violations, violation{check: "error", code: "a part of the product fails", at: s.world.now, text: err.Error()})
	}
	return s
}

// readChanges adds the changes of some series and the whole messages to the diary.
func (s *sequence) readChanges(t *testing.T, selector string) error {
	results, err := s.prometheus.steps(t.Context(), selector, epoch().Add(2*time.Second), tick, int(s.world.now/tick))
	var last promql.Vector
	for i, result := range results {
		note := func(sign string, these, others promql.Vector) {
			for _, one := range these {
				if !slices.ContainsFunc(others, func(o promql.Sample) bool { return o.F == one.F && o.Metric.Hash() == one.Metric.Hash() }) {
					s.world.diary = append(s.world.diary, entry{time.Duration(i) * tick, fmt.Sprint("  ", sign, one.Metric, " ", one.F)})
				}
			}
		}
		note("- ", last, result)
		note("+ ", result, last)
		last = result
	}
	for _, m := range s.messages {
		s.world.diary = append(s.world.diary, entry{m.at, "  | " + strings.ReplaceAll(m.text, "\n", "\n                 | ")})
	}
	slices.SortStableFunc(s.world.diary, func(a, b entry) int { return int(a.at - b.at) })
	return err
}

func (s *sequence) find(sort string) (violation, bool) {
	i := slices.IndexFunc(s.violations, func(v violation) bool { return v.sort() == sort })
	if i < 0 {
		return violation{}, false
	}
	return s.violations[i], true
}

// explore plays sequences, and reports each sort of violation once, with its shortest sequence.
func explore(t *testing.T, all []uint64, o options, counts func(violation) bool) {
	b := testBundle(t)
	seeds := map[string][]uint64{}
	examples := map[string]*sequence{}
	for _, seed := range all {
		s := play(t, b, newPlan(seed), o)
		for _, v := range where(s.violations, counts) {
			seeds[v.sort()] = append(seeds[v.sort()], seed)
			if e := examples[v.sort()]; e == nil || len(s.plan.events) < len(e.plan.events) {
				examples[v.sort()] = s
			}
		}
	}
	for i, sort := range slices.Sorted(maps.Keys(seeds)) {
		s := examples[sort]
		v, _ := s.find(sort)
		story := fmt.Sprintf("    at %s: %s\n", v.at, v.text)
		if i < *shrinks {
			quick, before := o, s.plan
			quick.stopAt = sort
			quick.skipViews = o.skipViews || v.check == silence || v.check == ends
			before.events = where(before.events, func(e event) bool { return e.at <= v.at })
			if !strings.Contains(sort, "history") && before.end() > v.at {
				s.plan = before
			}
			shrink(s.plan, func(p plan) bool {
				shorter := play(t, b, p, quick)
				_, fails := shorter.find(sort)
				if fails {
					s = shorter
				}
				return fails
			})
			v, _ = s.find(sort)
			story = s.story(v)
		}
		t.Errorf("%s\n    in %d of %d sequences, first %v; make chaos SEED=%d RUNS=1 ONLY='%s'\n%s",
			sort, len(seeds[sort]), len(all), seeds[sort][:min(len(seeds[sort]), 5)], s.plan.seed, regexp.QuoteMeta(sort), story)
	}
}

// TestChaos is `make chaos`.
func TestChaos(t *testing.T) {
	if *runs == 0 {
		t.Skip("run it with: make chaos SEED=1 RUNS=100")
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("-only: %v", err)
	}
	explore(t, seedsFrom(*firstSeed, *runs), options{skipViews: *skipViews}, func(v violation) bool { return wanted.MatchString(v.sort()) })
}

func TestASampleOfSequencesHasNoViolation(t *testing.T) {
	haveFoundFaults := []uint64{
		17, 22, 48, 52, 80, 81, 104, 134, 140, 227, 229, 241, 244, 256, 273, 276, 370, 406, 439, 450, 472, 485, 549, 655, 656, 659, 683,
		921, 959, 967, 1031, 1069, 1078, 1091, 1114, 1132, 1186, 1198, 1218, 1254, 1325, 1471, 1549, 1665, 1742, 1880,
		3010, 5062, 5073, 5125, 5248, 5364, 5659, 10442, 10458, 10479, 10504, 20030, 20111, 20262, 20365, 30011, 30086, 30157,
	}
	seeds := append(seedsFrom(1, 10), haveFoundFaults...)
	if testing.Short() {
		seeds = seeds[:4]
	}
	explore(t, seeds, options{}, func(violation) bool { return true })
}

func seedsFrom(first uint64, n int) (all []uint64) {
	for i := range uint64(n) {
		all = append(all, first+i)
	}
	return all
}

// Scrapes and evaluations are left out if their result is known. That must change no alert and no message.
func TestShortcutsChangeNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("the plain evaluation takes some seconds")
	}
	b := testBundle(t)
	p := plan{seed: 1, aftermath: longAftermath, shape: shape{nodes: 3, guestsPerNode: 2, osdsPerNode: 1, links: 2, ha: true, master: 1, bootTime: time.Minute}}
	for i, name := range []string{"master-power-loss", "prometheus-restart", "link-flaps", "osd-fails", "guest-crash", "blackout", "reboot"} {
		p.events = append(p.events, event{at: warmUp + time.Duration(i*i)*40*time.Second, lasts: 6 * time.Minute, action: name, pick: i + 1})
	}
	if *runs > 0 {
		p = newPlan(*firstSeed)
	}
	fast, plain := play(t, b, p, options{skipViews: true}), play(t, b, p, options{skipViews: true, plain: true})
	if len(plain.messages) < 4 && *runs == 0 {
		t.Errorf("only %d messages are compared", len(plain.messages))
	}
	if diff := cmp.Diff(plain.messages, fast.messages, cmp.AllowUnexported(entry{})); diff != "" {
		t.Errorf("the messages differ (-plain +fast):\n%s", diff)
	}
	for key, want := range plain.store.byLabels {
		got := fast.store.byLabels[key]
		if got == nil || !slices.Equal(samples(got, plain.world.now), samples(want, plain.world.now)) {
			t.Errorf("%s differs", want.labels)
		}
	}
	if got, want := len(fast.store.byLabels), len(plain.store.byLabels); got != want {
		t.Errorf("%d series, want %d", got, want)
	}
}

func samples(s *series, until time.Duration) (all []string) {
	w := window{series: s, to: epoch().Add(until - time.Minute).UnixMilli()}
	for w.Next() != 0 {
		t, v := w.At()
		all = append(all, fmt.Sprintf("%d %.6g", t, v))
	}
	return all
}

func TestShrinkKeepsOnlyTheEventsThatAreNeeded(t *testing.T) {
	p := newPlan(1)
	if len(p.events) < 5 {
		t.Fatalf("the plan has only %d events", len(p.events))
	}
	needed := []event{p.events[1], p.events[4]}
	got := shrink(p, func(p plan) bool { return slices.Contains(p.events, needed[0]) && slices.Contains(p.events, needed[1]) })
	if !slices.Equal(got.events, needed) {
		t.Errorf("the events are %v, want %v", got.events, needed)
	}
}
