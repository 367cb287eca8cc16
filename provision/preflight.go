package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/preflight"
	"github.com/quorate/quorate/provision/spec"
)

// Check reads the machines and runs all preflight checks.
func (s *Session) Check(ctx context.Context) (preflight.Report, error) {
	ctx, cancel := s.reading(ctx)
	defer cancel()

	inFile := s.Spec.VMIDs()
	set := nodes.ReadOnly(s.nodes())
	want := nodes.Want{VMs: func(vmid int) bool { return inFile[vmid] }, VMFiles: s.BySSH, Storages: s.Spec.OtherStorages(), Now: s.Clock.Now}
	targets := nodes.Targets(s.Spec.NodeNames(), set)
	found := nodes.TakeInventory(ctx, targets, want)
	if needsLayout(s.Spec) {
		found.ReadLayout(ctx, targets)
	}
	if preflight.NeedsGuestConfigs(s.Spec, &found) {
		found.ReadGuestConfigs(ctx, targets)
	}
	found.Measure(ctx, set, possibleProbes(s.Spec, found))
	if errors.Is(ctx.Err(), context.Canceled) {
		return preflight.Report{}, operation.ErrInterrupted
	}

	return preflight.Run(preflight.Input{Spec: s.Spec, Facts: &found, Program: s.Program, Files: s.Files, Now: s.Clock.Now()}, s.Ignore)
}

// needsLayout returns whether a file has something whose checks need nodes.Inventory.ReadLayout.
func needsLayout(c *spec.Cluster) bool {
	for _, n := range c.Spec.Nodes {
		if slices.ContainsFunc(n.OSDs, func(o spec.OSD) bool { return o.DB != "" || spec.LogicalVolume(o.Dev) != "" }) {
			return true
		}
	}
	return slices.ContainsFunc(c.Spec.Ceph.Pools, func(p spec.Pool) bool { return p.DeviceClass != "" })
}

// possibleProbes returns the network measurements of the preflight, without those of a node that does not answer, and those in a network
// in which one of the two nodes does not have its address yet. The checks ignore these, and each would wait for its timeouts.
func possibleProbes(c *spec.Cluster, found nodes.Inventory) (possible []nodes.Probe) {
	for _, p := range preflight.Probes(c) {
		from, _ := found.Node(p.From)
		to, _ := found.Node(p.To)
		_, isOffline := errors.AsType[*nodes.OfflineError](to.Version.Err())
		if from.Version.Err() != nil || isOffline {
			continue
		}

		sender, _ := c.Node(p.From)
		isManagement := p.Network == ""
		isConfigured := from.Has(sender.NICs[p.Network].Address) && to.Has(p.Addr)
		if isManagement || isConfigured {
			possible = append(possible, p)
		}
	}
	return possible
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
