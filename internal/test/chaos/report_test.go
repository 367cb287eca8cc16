package chaos

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// fewestFaults returns how many faults at once the harm of a sequence needs. It is 0 if that is unknown.
func (r result) fewestFaults() int {
	if r.shortest == nil {
		return 0
	}
	return slices.MinFunc(r.shortest, byFaults).faults
}

func byFaults(a, b example) int { return a.faults - b.faults }

// fails returns whether a violation fails `make chaos`.
func (r result) fails(v violation) bool {
	return v.class() == testFault || (v.class() == harm && r.fewestFaults() <= promisedFaults)
}

// report prints each sort of violation once, and then the counts. It fails for a fault of the test, and for harm that breaks the promise.
func (e explorer) report(t *testing.T, results []result) {
	if *listFile != "" {
		writeList(t, *listFile, results)
	}

	b := testBundle(t)
	stories := 0
	for _, sort := range sortsOf(results) {
		isOfSort := func(v violation) bool { return v.sort() == sort }
		having := where(results, func(r result) bool { return r.has(isOfSort) })
		x, isShort := exampleOf(having, isOfSort)

		// Shortening takes long, so other sorts get it only if ONLY asks for them.
		story := fmt.Sprintf("    at %s: %s\n", x.at, x.text)
		if stories < *shrinks && (isShort || *only != "") {
			if !isShort {
				x = e.shortest(t, b, x.plan, x.violation)
			}
			story = fmt.Sprintf("    faults at once: %d\n%s    For testdata/plans.txt:\n%s", x.faults, x.story, indent(formatPlan(x.plan)))
			stories++
		}

		write := t.Logf
		if *first || slices.ContainsFunc(having, func(r result) bool { return r.fails(x.violation) }) {
			write = t.Errorf
		}
		write("VIOLATION seed %d: %s\n    in %d of %d sequences, first %v; %s ONLY='%s'\n%s",
			x.plan.seed, sort, len(having), len(results), seedsOf(having[:min(len(having), 5)]), replayCommand(x.plan), regexp.QuoteMeta(sort), story)
	}

	required, others := coverageOf(results).missing(b)
	t.Logf("\nCritical alerts, and alerts about quorum, HA, PGs, OSDs and migrations, that did not fire and end: %d %v\n"+
		"Other alerts that did not: %d %v", len(required), required, len(others), others)

	failed := where(results, func(r result) bool { return r.has(r.fails) })
	t.Logf("\n%s\n%s\n%d of %d sequences fail: %v", faultsOfHarm(results), countTable(results), len(failed), len(results), seedsOf(failed))
}

// replayCommand returns the command that plays one sequence as this run has.
func replayCommand(p plan) string {
	command := fmt.Sprintf("make chaos PART=alerts SEED=%d RUNS=1", p.seed)
	addIf := func(is bool, variable string) {
		if is {
			command += " " + variable
		}
	}

	addIf(*stored, "STORED=yes")
	addIf(*timing != 0, fmt.Sprint("TIMING=", *timing))
	addIf(*scrape != usualInterval, fmt.Sprint("SCRAPE=", *scrape))
	addIf(*forMimir, "MIMIR=yes")
	addIf(*skipViews, "VIEWS=no")
	return command
}

func indent(text string) string {
	return regexp.MustCompile(`(?m)^(.)`).ReplaceAllString(text, "      $1")
}

func seedsOf(results []result) (all []uint64) {
	for _, r := range results {
		all = append(all, r.plan.seed)
	}
	return all
}

// sortsOf returns the sorts of all violations, the worst first.
func sortsOf(results []result) (all []string) {
	for _, c := range classes() {
		for _, e := range c.effects() {
			sorts := map[string]bool{}
			for _, r := range results {
				for _, v := range where(r.violations, func(v violation) bool { return v.effect == e }) {
					sorts[v.sort()] = true
				}
			}
			all = append(all, slices.Sorted(maps.Keys(sorts))...)
		}
	}
	return all
}

// exampleOf returns the shortened sequence with the fewest faults. If there is none, it returns the plan with the fewest events.
func exampleOf(having []result, isOfSort func(violation) bool) (x example, isShort bool) {
	var shortened []example
	for _, r := range having {
		v := where(r.violations, isOfSort)[0]
		shortened = append(shortened, where(r.shortest, func(x example) bool { return x.isLike(v) })...)
	}
	if shortened != nil {
		return slices.MinFunc(shortened, byFaults), true
	}

	r := slices.MinFunc(having, func(a, b result) int { return len(a.plan.events) - len(b.plan.events) })
	return example{violation: where(r.violations, isOfSort)[0], plan: r.plan}, false
}

// faultsOfHarm returns for each harmful sequence how many faults at once it needs, and for which violation.
func faultsOfHarm(results []result) string {
	var text strings.Builder
	for _, r := range where(results, func(r result) bool { return r.shortest != nil }) {
		x := slices.MinFunc(r.shortest, byFaults)
		fmt.Fprintf(&text, "seed %d, faults at once: %d, for %s: %s\n", r.plan.seed, x.faults, x.effect, x.code)
	}
	return text.String()
}

// countTable returns the number of sequences with each class and effect.
func countTable(results []result) string {
	var text strings.Builder
	row := func(name string, matches func(violation) bool) {
		fmt.Fprintf(&text, "%-28s %4d\n", name, len(where(results, func(r result) bool { return r.has(matches) })))
	}

	for _, c := range classes() {
		row(string(c), func(v violation) bool { return v.class() == c })
		for _, e := range c.effects() {
			row("  "+string(e), func(v violation) bool { return v.effect == e })
		}
	}
	return text.String()
}

// listLine returns the line of a violation in the files of -list and -known.
func listLine(p plan, v violation) string { return fmt.Sprintf("seed %d: %s", p.seed, v.sort()) }

func writeList(t *testing.T, path string, results []result) {
	var lines []string
	for _, r := range results {
		for _, v := range r.violations {
			if line := listLine(r.plan, v) + "\n"; !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}

	if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644); err != nil {
		t.Error(err)
	}
}

// readLines returns the lines of a file without comments and empty ones.
func readLines(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return linesOf(string(text))
}

func linesOf(text string) (all []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			all = append(all, line)
		}
	}
	return all
}
