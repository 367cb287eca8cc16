package chaos

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/test/testkit"
)

// timings is the number of timings of the rule groups with which each stored plan must pass.
const timings = 3

// sampledPlans is the number of stored plans that CI plays.
const sampledPlans = 6

// CI plays a sample, with one timing for each plan. The release check plays all plans with all timings.
func TestStoredPlansHaveNoNewViolation(t *testing.T) {
	plans, allTimings := storedPlans(t), testkit.InReleaseCheck()
	switch {
	case testkit.Quick(t):
		plans = plans[len(plans)-2:]
	case !allTimings:
		plans = testkit.Sample(t, plans, sampledPlans)
	}

	var timed []plan
	for _, p := range plans {
		for p.timing = range timings {
			if allTimings || p.seed%timings == uint64(p.timing) {
				timed = append(timed, p)
			}
		}
	}
	checkKnown(t, explorer{}.playAll(t, timed), allTimings)
}

// storedPlans returns the sequences that have found a fault. They are stored, because a new action changes the plan of each seed.
func storedPlans(t *testing.T) []plan {
	t.Helper()
	all, err := parsePlans(readLines(t, "testdata/plans.txt"))
	if err != nil {
		t.Fatalf("testdata/plans.txt: %v", err)
	}
	return all
}

func parsePlans(lines []string) (all []plan, err error) {
	for _, line := range lines {
		switch {
		case strings.HasPrefix(line, "plan "):
			all = append(all, plan{})
			all[len(all)-1], err = parsePlanLine(line)
		case all == nil:
			err = errors.New(`the first line must begin with "plan"`)
		default:
			var e event
			var at, lasts int // seconds
			_, err = fmt.Sscanf(line, "%d %d %d", &at, &lasts, &e.pick)
			e.at, e.lasts = time.Duration(at)*time.Second, time.Duration(lasts)*time.Second
			if fields := strings.SplitN(line, " ", 4); len(fields) == 4 {
				e.action = fields[3]
			}
			if err == nil && !slices.ContainsFunc(actions(), func(a action) bool { return a.name == e.action }) {
				err = fmt.Errorf("no action is named %q", e.action)
			}
			all[len(all)-1].events = append(all[len(all)-1].events, e)
		}
		if err != nil {
			return nil, fmt.Errorf("%q: %w", line, err)
		}
	}
	return all, nil
}

// numbersOfPlan is the number of fields before the words of a line "plan".
const numbersOfPlan = 9

func parsePlanLine(line string) (plan, error) {
	p := plan{aftermath: longAftermath}
	s := &p.shape
	var boot, ahead int // seconds
	_, err := fmt.Sscanf(line, "plan %d %d %d %d %d %d %d %d", &p.seed, &s.nodes, &s.guestsPerNode, &s.osdsPerNode, &s.links, &s.master, &boot, &ahead)
	if err != nil {
		return p, err
	}
	p.name = fmt.Sprint("plan ", p.seed)
	s.bootTime, s.clockAhead = time.Duration(boot)*time.Second, time.Duration(ahead)*time.Second

	for _, word := range strings.Fields(line)[numbersOfPlan:] {
		setup, isSetup := setupWords()[word]
		switch option := optionWords(s)[word]; {
		case isSetup:
			s.setup = setup
		case option != nil:
			*option = true
		default:
			return p, fmt.Errorf("unknown word %q", word)
		}
	}
	return p, nil
}

// setupWords lacks the setup with one pager outside, which is the default.
func setupWords() map[string]setup { return map[string]setup{"pagers": onNodes, "plain": outsidePlain} }

func optionWords(s *shape) map[string]*bool {
	return map[string]*bool{
		"ha":             &s.ha,
		"qdevice":        &s.qdevice,
		"second-way-out": &s.secondWayOut,
		"ports":          &s.watchesPorts,
		"probes":         &s.probesLinks,
		"latencies":      &s.cephDetails,
		"hardware":       &s.readsHardware,
	}
}

// formatPlan returns the lines of a plan for testdata/plans.txt.
func formatPlan(p plan) string {
	var text strings.Builder
	s := p.shape
	fmt.Fprint(&text, "plan ", p.seed, s.nodes, s.guestsPerNode, s.osdsPerNode, s.links, s.master, int(s.bootTime.Seconds()), int(s.clockAhead.Seconds()))
	for word, setup := range setupWords() {
		if setup == s.setup {
			fmt.Fprint(&text, " ", word)
		}
	}
	options := optionWords(&s)
	for _, word := range slices.Sorted(maps.Keys(options)) {
		if *options[word] {
			fmt.Fprint(&text, " ", word)
		}
	}

	fmt.Fprintln(&text)
	for _, e := range p.events {
		fmt.Fprintln(&text, int(e.at.Seconds()), int(e.lasts.Seconds()), e.pick, e.action)
	}
	return text.String()
}

func TestEachRandomPlanCanBeStored(t *testing.T) {
	for _, p := range plansFrom(1, 200) {
		got, err := parsePlans(linesOf(formatPlan(p)))
		if err != nil {
			t.Fatal(err)
		}

		p.name = fmt.Sprint("plan ", p.seed)
		if diff := cmp.Diff([]plan{p}, got, cmp.AllowUnexported(plan{}, shape{}, event{})); diff != "" {
			t.Fatalf("seed %d (-want +got):\n%s", p.seed, diff)
		}
	}
}

func TestEachStoredPlanHasItsOwnSeed(t *testing.T) {
	seen := map[uint64]bool{}
	for _, p := range storedPlans(t) {
		if seen[p.seed] {
			t.Errorf("two plans have the seed %d, so %s cannot tell them apart", p.seed, knownViolations)
		}
		seen[p.seed] = true
	}
}
