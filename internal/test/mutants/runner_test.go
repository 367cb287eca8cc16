package mutants

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

const standIn = "internal/test/mutants/testdata/standin"

// behave returns a fault in the file that the stand-in embeds.
func behave(behavior string) Fault {
	return Fault{Name: behavior, File: standIn + "/behavior.txt", Old: "pass", New: behavior}
}

func runStandIn(t *testing.T, seed, jobs int, faults ...Fault) (string, error) {
	t.Helper()
	testkit.Slow(t)
	var out strings.Builder
	err := Runner{Root: moduleRoot(t), Package: standIn, Seed: seed, Runs: 5, Jobs: jobs}.Run(t.Context(), &out, faults)
	return out.String(), err
}

func TestOnlyAViolationIsAFind(t *testing.T) {
	source := standIn + "/standin_test.go"
	got, err := runStandIn(t, 13, 1,
		behave("violate"), behave("pass again"), behave("fail"), behave("panic"),
		Fault{Name: "in Go", File: source, Old: "switch strings.TrimSpace(behavior)", New: `switch strings.TrimSpace("violate")`},
		Fault{Name: "cannot play", File: source, Old: `case "fail":`, New: `case "pass": t.Error("VIOLATION seed 13: test: unplayable: a rule fails")`},
		Fault{Name: "no build", File: source, Old: "func TestChaos", New: "fun TestChaos"},
		Fault{Name: "outdated", File: source, Old: "no such text"},
	)
	const want = `found   violate (seed 17: harm: false critical message: pve2 is not down)
MISSED  pass again
ERROR   fail (the test ended without a result: exit status 1)
ERROR   panic (the test ended without a result: exit status 2)
found   in Go (seed 17: harm: false critical message: pve2 is not down)
ERROR   cannot play (a sequence has a fault of the test)
ERROR   no build (cannot build the test: exit status 1)
ERROR   outdated (` + standIn + `/standin_test.go has the old text 0 times instead of once: adapt the fault to the file)
found 2 of 8
`
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
	if err == nil || !strings.Contains(err.Error(), "panic: broken model") {
		t.Errorf("the error does not have the output of the test: %v", err)
	}
}

func TestNineTenthsMustBeFound(t *testing.T) {
	for _, c := range []struct {
		name   string
		found  int
		other  Fault
		passes bool
	}{
		{"9 of 10", 9, behave("pass again"), true},
		{"8 of 9", 8, behave("pass again"), false},
		{"9 of 10 with an error", 9, behave("fail"), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			faults := append(slices.Repeat([]Fault{behave("violate")}, c.found), c.other)
			if out, err := runStandIn(t, 1, 2, faults...); (err == nil) != c.passes {
				t.Errorf("error: %v\n%s", err, out)
			}
		})
	}
}

func TestNothingIsPlantedIfTheTestFailsWithoutAFault(t *testing.T) {
	out, err := runStandIn(t, 100, 1, behave("violate"))
	const want = "the test fails without a planted fault: a sequence has a fault of the test\n"
	if out != "" || err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("error: %v\n%s", err, out)
	}
}

func TestAnEmptySelectionFails(t *testing.T) {
	if err := (Runner{Runs: 1, Jobs: 1}).Run(t.Context(), t.Output(), nil); err == nil || !strings.Contains(err.Error(), "ONLY") {
		t.Errorf("error: %v", err)
	}
}

func TestACommandEndsAtItsDeadline(t *testing.T) {
	if _, err := runCommand(t.Context(), 10*time.Millisecond, ".", "sleep", "60"); err == nil || err.Error() != "timeout after 10ms" {
		t.Errorf("error: %v", err)
	}
}

func TestAViolationThatNeedsNoPlantedFaultFindsNone(t *testing.T) {
	got, err := runStandIn(t, 200, 1, behave("pass again"))
	const want = "MISSED  pass again\nfound 0 of 1\n"
	if got != want || err == nil {
		t.Errorf("error: %v\n%s", err, got)
	}
}
