package chaos

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	firstFixedSeed = 900001
	fixedSeeds     = 100
	fixedSeedsFile = "testdata/fixed-seeds.txt"
	updateCommand  = "go test ./internal/test/chaos -timeout 0 -run TestFixedSeeds -update"
)

// A tally is what is stored of the fixed seeds.
type tally struct {
	counts map[effect]int // of the sequences that have an effect
	harm   []string       // each harmful violation, as listLine writes it
}

func tallyOf(results []result) tally {
	all := tally{counts: map[effect]int{}}
	for _, r := range results {
		counted := map[effect]bool{}
		for _, v := range r.violations {
			if !counted[v.effect] {
				all.counts[v.effect]++
			}
			counted[v.effect] = true

			v.by = ""
			if line := listLine(r.plan, v); v.class() == harm && !slices.Contains(all.harm, line) {
				all.harm = append(all.harm, line)
			}
		}
	}
	return all
}

func parseTally(lines []string) (tally, error) {
	all := tally{counts: map[effect]int{}}
	for _, line := range lines {
		if strings.HasPrefix(line, "seed ") {
			all.harm = append(all.harm, line)
			continue
		}

		fields := strings.Split(line, ": ")
		count, err := strconv.Atoi(fields[len(fields)-1])
		if len(fields) != 3 || err != nil {
			return all, fmt.Errorf("%q is not CLASS: EFFECT: COUNT", line)
		}
		all.counts[effect(fields[1])] = count
	}
	return all, nil
}

func (all tally) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "# How many of the %d seeds from %d have each effect, and the harm among them. The counts may only fall.\n# %s\n",
		fixedSeeds, firstFixedSeed, updateCommand)
	for _, c := range []class{harm, wrong, noise} {
		for _, e := range c.effects() {
			fmt.Fprintf(&text, "%s: %s: %d\n", c, e, all.counts[e])
		}
	}

	fmt.Fprintln(&text)
	for _, line := range all.harm {
		fmt.Fprintln(&text, line)
	}
	return text.String()
}

// compare returns what is worse than in a stored tally, and what is better. No fault of the test is ever stored.
func (all tally) compare(stored tally) (worse, better []string) {
	for _, c := range classes() {
		for _, e := range c.effects() {
			now, before := all.counts[e], stored.counts[e]
			change := fmt.Sprintf("%s: %s: %d sequences, and %d before", c, e, now, before)
			switch {
			case now > before, now > 0 && c == testFault:
				worse = append(worse, change)
			case now < before:
				better = append(better, change)
			}
		}
	}

	for _, line := range where(all.harm, func(line string) bool { return !slices.Contains(stored.harm, line) }) {
		worse = append(worse, "new: "+line)
	}
	for _, line := range where(stored.harm, func(line string) bool { return !slices.Contains(all.harm, line) }) {
		better = append(better, "repaired: "+line)
	}
	return worse, better
}

func TestFixedSeedsGetNoWorse(t *testing.T) {
	testkit.Slow(t)
	results := explorer{}.playAll(t, plansFrom(firstFixedSeed, fixedSeeds))
	if *listFile != "" {
		writeList(t, *listFile, results)
	}

	now := tallyOf(results)
	stored := now // without a file, as after a new action has changed each plan
	if _, err := os.Stat(fixedSeedsFile); !*update || !errors.Is(err, fs.ErrNotExist) {
		if stored, err = parseTally(readLines(t, fixedSeedsFile)); err != nil {
			t.Fatalf("%s: %v", fixedSeedsFile, err)
		}
	}

	worse, better := now.compare(stored)
	switch changes := strings.Join(slices.Concat(worse, better), "\n"); {
	case worse != nil:
		t.Errorf("a count has risen, or harm is new. `make chaos PART=alerts SEED=%d RUNS=%d` prints the violations.\n%s", firstFixedSeed, fixedSeeds, changes)
	case *update:
		if err := os.WriteFile(fixedSeedsFile, []byte(now.String()), 0o644); err != nil {
			t.Error(err)
		}
	case better != nil:
		t.Errorf("there are fewer violations. Store that with `%s`.\n%s", updateCommand, changes)
	}
}

// These sequences had harm with one or two faults: messages omitted guests, or an alert ended too early.
func TestFixedSeedsThatWereRepairedHaveNoHarm(t *testing.T) {
	if os.Getenv("QUORATE_SOAK") == "" {
		t.Skip("takes a minute: set QUORATE_SOAK=1")
	}

	var plans []plan
	for _, seed := range []uint64{930033, 7100031, 7100046, 7100078, 7100098, 7100127} {
		plans = append(plans, plansFrom(seed, 1)...)
	}
	for _, line := range tallyOf(explorer{}.playAll(t, plans)).harm {
		t.Error(line)
	}
}
