package mutants

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	buildTimeout = 20 * time.Minute // with an empty build cache
	startTimeout = 5 * time.Minute
	seedTimeout  = time.Minute // a sequence usually takes a few seconds
)

// A Runner runs the random-fault test with planted faults.
type Runner struct {
	Root    string // absolute path of the module
	Package string // directory of the test, from Root
	Seed    int    // of the first sequence
	Runs    int    // most sequences for each fault
	Jobs    int    // faults that are tested at the same time

	known string // file with the violations that the test has without a planted fault
}

// Run writes one line for each fault as soon as its result is known, and then the number of faults that were found. A fault is found if
// a sequence has a violation that it lacks without the fault. Run returns an error if the test does not work without a fault, if a fault
// has no result, or if fewer than nine tenths are found.
func (r Runner) Run(ctx context.Context, out io.Writer, faults []Fault) error {
	if len(faults) == 0 {
		return errors.New("no fault is selected: ONLY must match the name of a fault")
	}
	if r.Runs < 1 || r.Jobs < 1 {
		return errors.New("RUNS and JOBS must be at least 1")
	}

	dir, err := os.MkdirTemp("", "mutants-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	r.known = filepath.Join(dir, "known.txt")
	if _, err := r.test(ctx, nil); err != nil {
		return fmt.Errorf("the test fails without a planted fault: %w", err)
	}

	found := 0
	var errs []error
	for res := range r.testAll(ctx, faults) {
		switch {
		case res.err != nil:
			summary, _, _ := strings.Cut(res.err.Error(), "\n")
			fmt.Fprintf(out, "ERROR   %s (%s)\n", res.name, summary)
			errs = append(errs, fmt.Errorf("%s: %w", res.name, res.err))
		case res.violation == nil:
			fmt.Fprintf(out, "MISSED  %s\n", res.name)
		default:
			fmt.Fprintf(out, "found   %s (%s)\n", res.name, res.violation)
			found++
		}
	}
	fmt.Fprintf(out, "found %d of %d\n", found, len(faults))
	if 10*found < 9*len(faults) {
		errs = append(errs, errors.New("the test must find at least nine tenths of the faults"))
	}
	return errors.Join(errs...)
}

// A violation is what the test has found.
type violation struct {
	seed string
	kind string // its class, effect and code
}

func (v *violation) String() string { return "seed " + v.seed + ": " + v.kind }

type result struct {
	name      string     // of the fault
	violation *violation // nil if the fault was missed
	err       error
}

// testAll tests the faults in their order. The channel is closed after the last result.
func (r Runner) testAll(ctx context.Context, faults []Fault) <-chan result {
	waiting := make(chan Fault, len(faults))
	for _, f := range faults {
		waiting <- f
	}
	close(waiting)

	results := make(chan result)
	var workers sync.WaitGroup
	for range min(r.Jobs, len(faults)) {
		workers.Go(func() {
			for f := range waiting {
				v, err := r.test(ctx, &f)
				results <- result{name: f.Name, violation: v, err: err}
			}
		})
	}
	go func() {
		workers.Wait()
		close(results)
	}()
	return results
}

// test builds and runs the test with a fault, or without one if f is nil. The violation is nil if the test passes.
func (r Runner) test(ctx context.Context, f *Fault) (*violation, error) {
	dir, err := os.MkdirTemp("", "mutant-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	program := filepath.Join(dir, "chaos.test")
	args := []string{"test", "-c", "-vet=off", "-o", program}
	if f != nil {
		overlay, err := f.writeOverlay(r.Root, dir)
		if err != nil {
			return nil, err
		}
		args = append(args, "-overlay", overlay)
	}
	if output, err := runCommand(ctx, buildTimeout, r.Root, "go", append(args, "./"+r.Package)...); err != nil {
		return nil, fmt.Errorf("cannot build the test: %w\n%s", err, excerpt(output))
	}
	return r.runProgram(ctx, program, f != nil)
}

func (r Runner) runProgram(ctx context.Context, program string, hasFault bool) (*violation, error) {
	args := []string{"-test.run", "^TestChaos$", "-test.timeout", "0", "-seed", strconv.Itoa(r.Seed), "-runs", strconv.Itoa(r.Runs), "-shrink", "0"}
	if hasFault {
		args = append(args, "-first", "-known", r.known)
	} else {
		args = append(args, "-list", r.known)
	}

	timeout := startTimeout + time.Duration(r.Runs)*seedTimeout
	output, err := runCommand(ctx, timeout, filepath.Join(r.Root, r.Package), program, args...)
	if err == nil {
		return nil, nil
	}
	// A test that fails exits with 1. A panic or an unknown flag gives 2.
	exit, exited := errors.AsType[*exec.ExitError](err)
	line := regexp.MustCompile(`VIOLATION seed (\d+): (.+)`).FindStringSubmatch(output)
	if !exited || exit.ExitCode() != 1 || line == nil {
		return nil, fmt.Errorf("the test ended without a result: %w\n%s", err, excerpt(output))
	}
	// A sequence that the test cannot play or read, such as one with a rule that cannot be evaluated, finds nothing.
	if strings.HasPrefix(line[2], "test: ") {
		return nil, fmt.Errorf("a sequence has a fault of the test\n%s", excerpt(output))
	}
	return &violation{seed: line[1], kind: line[2]}, nil
}

// runCommand runs a program in dir, and returns its standard output and error.
func runCommand(ctx context.Context, timeout time.Duration, dir, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timeout after %s", timeout))
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.WaitDelay = 10 * time.Second // its children can keep the output open
	output, err := cmd.CombinedOutput()
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return string(output), err
}

// excerpt returns the first and the last lines of a long output.
func excerpt(output string) string {
	const keep = 20
	lines := strings.Split(strings.TrimSpace(output), "\n")
	if len(lines) <= 2*keep {
		return strings.Join(lines, "\n")
	}
	return strings.Join(lines[:keep], "\n") + "\n…\n" + strings.Join(lines[len(lines)-keep:], "\n")
}
