package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
)

// Check reads the machines and runs all preflight checks.
func (s *Session) Check(ctx context.Context) (preflight.Report, error) {
	haGuest := func(vmid int) bool {
		return slices.ContainsFunc(s.Spec.Spec.Guests, func(g spec.Guest) bool { return g.VMID == vmid && g.HA != nil })
	}
	want := nodes.Want{VMs: haGuest, Probes: preflight.Probes(s.Spec), Parallel: s.Options.Parallel, Now: s.Clock.Now}
	found := nodes.TakeInventory(ctx, nodes.Targets(s.Spec.NodeNames(), nodes.ReadOnly(s.nodes())), want)
	return preflight.Run(preflight.Input{Spec: s.Spec, Facts: &found, Program: s.Program, Files: s.Files, Now: s.Clock.Now()}, s.Ignore)
}

// preflight runs all preflight checks, and shows errors and warnings.
func (s *Session) preflight(ctx context.Context) error {
	report, err := s.Check(ctx)
	if err != nil {
		return err
	}
	return s.showPreflight(report)
}

// showPreflight shows the errors and warnings of a report. It returns a *PreflightError if there are errors.
func (s *Session) showPreflight(report preflight.Report) error {
	err := report.WriteText(s.Redact.Writer(s.Err), "preflight", preflight.Warning)
	if failed := failedChecks(report); err == nil && len(failed) > 0 {
		return &PreflightError{Names: failed}
	}
	return err
}

// failedChecks returns the names of the checks that found an error.
func failedChecks(report preflight.Report) []string {
	var failed []string
	for _, f := range report.Findings {
		if f.Level == preflight.Error && !slices.Contains(failed, f.Check) {
			failed = append(failed, f.Check)
		}
	}
	return failed
}

// A PreflightError names the preflight checks that failed. Nothing was changed.
type PreflightError struct{ Names []string }

func (e *PreflightError) Error() string {
	return fmt.Sprintf("%s failed, nothing was changed (correct the errors above, or ignore them with --ignore-preflight=%s)",
		human.Count(len(e.Names), "preflight check"), strings.Join(e.Names, ","))
}
