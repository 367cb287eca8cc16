package provision

import (
	"context"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/steps"
)

// The names of the checks whose details are in the lists of a Report.
const (
	checkMatches  = "matches-file"
	checkComplete = "file-complete"
	checkNotRead  = "not-read"
)

// checkPlan makes the plan, and checks that it is empty. It is the only comparison of the cluster with its file.
func (v *verifier) checkPlan(ctx context.Context, parallel int) {
	v.add(checkMatches, "an empty plan", func() (bool, string, error) {
		options := engine.Options{Cluster: v.report.Cluster, Clock: v.env.Clock, Parallel: parallel}
		p, err := engine.MakePlan(ctx, steps.All(v.env), options)
		if err != nil {
			return false, "", err
		}

		for _, c := range p.Changes(engine.Unread) {
			v.report.NotRead = append(v.report.NotRead, c.Step+": "+c.Text)
		}
		ok, found := v.judgeDifferences(p.Differences())
		return ok, found, p.ReadError()
	})
}

// checkApplied is checkPlan after an apply of the plan p. The engine has planned each step again after its changes, so only the
// differences that apply does not change are left.
func (v *verifier) checkApplied(p *engine.Plan) {
	v.add(checkMatches, "an empty plan", func() (bool, string, error) {
		ok, found := v.judgeDifferences(engine.Of(p.Differences(), engine.Noop))
		return ok, found, nil
	})
}

// judgeDifferences adds the differences to the report, and returns the result of their check.
func (v *verifier) judgeDifferences(differences []engine.Change) (ok bool, found string) {
	for _, c := range differences {
		v.report.Differences = append(v.report.Differences, c.Step+": "+c.String())
	}

	switch {
	case len(differences) > 0:
		return false, human.Count(len(differences), "difference")
	case len(v.report.NotRead) > 0:
		return true, "no differences in what was read"
	}
	return true, "no differences"
}

// listNotInFile lists what only the cluster has. If strict is true, that is also a check.
func (v *verifier) listNotInFile(ctx context.Context, strict bool) {
	extras, err := build.NotInFile(&op.Op{Env: v.env, Ctx: ctx})
	missing := 0
	for _, e := range extras {
		v.report.NotInFile = append(v.report.NotInFile, e.String())
		if !e.Unsupported {
			missing++
		}
	}

	// What was found fails the check in any case, also if another part was not read.
	if err != nil && (!strict || missing > 0) {
		v.report.NotRead = append(v.report.NotRead, "what only the cluster has: "+err.Error())
	}
	if !strict {
		return
	}
	v.add(checkComplete, "the file has all that it can describe", func() (bool, string, error) {
		if missing == 0 {
			return true, "nothing is missing", err
		}
		return false, human.Count(missing, "item") + " only in the cluster", nil
	})
}

// addNotRead adds a skipped check if something was not read, so that a CI system shows it.
func (v *verifier) addNotRead() {
	if n := len(v.report.NotRead); n > 0 {
		found := human.Count(n, "part") + " not read: " + strings.Join(v.report.NotRead, "; ")
		v.report.Checks = append(v.report.Checks, ui.Check{Name: checkNotRead, Result: ui.Skipped, Found: found, Want: "all is read"})
	}
}
