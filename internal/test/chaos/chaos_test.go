package chaos

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/internal/bundle/mimir"
	"github.com/quorate/quorate/internal/test/testkit"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first sequence of TestChaos")
	runs      = flag.Int("runs", 0, "number of sequences of TestChaos")
	only      = flag.String("only", "", `report only violations whose "CLASS: EFFECT: CODE" matches this regular expression`)
	shrinks   = flag.Int("shrink", 3, "number of sorts of violations whose shortest sequence is printed; 0 shortens no sequence")
	skipViews = flag.Bool("skip-views", false, "check only the messages")
	scrape    = flag.Duration("scrape", usualInterval, "interval of the scrapes, a multiple of 5s")
	forMimir  = flag.Bool("mimir", false, "evaluate the rules in the smaller groups for Mimir")
	first     = flag.Bool("first", false, "end and fail at the first sequence with a violation of any class")
	dumpDir   = flag.String("dump", "", "write the story and all series of each sequence with a violation into this directory")
	listFile  = flag.String("list", "", "write each violation into this file")
	knownFile = flag.String("known", "", "leave out the violations that an earlier run has written into this file")
	timing    = flag.Int("timing", 0, "evaluate the rule groups at other times: 0, 1, 2 and so on")
	update    = flag.Bool("update", false, "write the violations of the fixed seeds, if none is new, and the page about single faults")
	stored    = flag.Bool("stored", false, "play the sequence of testdata/plans.txt that has this seed")
	until     = flag.Duration("until", 0, "end each sequence at this time")
	show      = flag.String("show", "", "print the changes of the series that match this selector, and the whole messages")
)

// loadChosenBundle returns the bundle with the groups that -mimir selects.
func loadChosenBundle() (*bundle, error) {
	b, err := loadBundle()
	if err != nil || !*forMimir {
		return b, err
	}
	return b, b.setGroups(mimir.Split(b.rules))
}

func testBundle(t *testing.T) *bundle {
	t.Helper()
	b, err := loadChosenBundle()
	if err != nil {
		t.Fatal(err)
	}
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
		s.violations = append(s.violations, violation{effect: unplayable, code: "the sequence ends with an error", at: s.world.now, text: err.Error()})
	}
	return s
}

// readChanges adds the changes of some series and the whole messages to the diary.
func (s *sequence) readChanges(t *testing.T, selector string) error {
	for _, m := range where(s.monitors, func(m *monitor) bool { return m.prometheus != nil }) {
		results, err := m.prometheus.steps(t.Context(), selector, epoch().Add(2*time.Second), tick, int(s.world.now/tick))
		if err != nil {
			return err
		}
		s.noteChanges(m, results)
	}
	for _, m := range s.messages {
		s.world.diary = append(s.world.diary, entry{m.at, "  | " + strings.ReplaceAll(m.text, "\n", "\n                 | ")})
	}
	slices.SortStableFunc(s.world.diary, func(a, b entry) int { return int(a.at - b.at) })
	return nil
}

func (s *sequence) noteChanges(m *monitor, results []promql.Vector) {
	var last promql.Vector
	for i, result := range results {
		note := func(sign string, these, others promql.Vector) {
			for _, one := range these {
				if !slices.ContainsFunc(others, func(o promql.Sample) bool { return o.F == one.F && o.Metric.Hash() == one.Metric.Hash() }) {
					s.world.diary = append(s.world.diary, entry{time.Duration(i) * tick, fmt.Sprint("  ", m, " ", sign, one.Metric, " ", one.F)})
				}
			}
		}
		note("- ", last, result)
		note("+ ", result, last)
		last = result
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
	if *scrape < tick || *scrape%tick != 0 {
		t.Fatalf("-scrape: %s is no multiple of %s", *scrape, tick)
	}

	plans := plansFrom(*firstSeed, *runs)
	if *stored {
		plans = where(storedPlans(t), func(p plan) bool { return p.seed == *firstSeed })
	}
	if plans == nil {
		t.Fatalf("testdata/plans.txt has no plan with the seed %d", *firstSeed)
	}
	for i := range plans {
		plans[i].timing = *timing
	}

	var known []string
	if *knownFile != "" {
		known = readLines(t, *knownFile)
	}
	e := explorer{
		options: options{skipViews: *skipViews, scrape: *scrape, until: *until},
		counts: func(p plan, v violation) bool {
			return wanted.MatchString(v.sort()) && !slices.Contains(known, listLine(p, v))
		},
		shrinksHarm: *shrinks > 0,
	}
	e.report(t, e.playAll(t, plans))
}

func plansFrom(first uint64, n int) (all []plan) {
	for _, seed := range seedsFrom(first, n) {
		all = append(all, newPlan(seed))
	}
	return all
}

func seedsFrom(first uint64, n int) (all []uint64) {
	for i := range uint64(n) {
		all = append(all, first+i)
	}
	return all
}

// Scrapes and evaluations are left out if their result is known. That must change no alert and no message.
func TestShortcutsChangeNothing(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	b := testBundle(t)
	p := plan{seed: 2, aftermath: longAftermath, shape: shape{nodes: 3, guestsPerNode: 2, osdsPerNode: 1, links: 2, ha: true, master: 1, bootTime: time.Minute}}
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
	for i, m := range plain.monitors {
		if m.prometheus == nil {
			continue
		}
		got, want := fast.monitors[i].prometheus.store.byLabels, m.prometheus.store.byLabels
		for key, one := range want {
			if got[key] == nil || !slices.Equal(samples(got[key], plain.world.now), samples(one, plain.world.now)) {
				t.Errorf("%s: %s differs", m, one.labels)
			}
		}
		if len(got) != len(want) {
			t.Errorf("%s: %d series, want %d", m, len(got), len(want))
		}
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
