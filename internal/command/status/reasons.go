package status

import (
	"context"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// readFailedStarts reads the errors of the guests that should run and do not. It returns the first error.
func readFailedStarts(ctx context.Context, c *operation.Cluster, s *cluster.State) (err error) {
	var off []pve.Guest
	for _, g := range s.Guests {
		n, _ := s.Node(g.Node)
		if g.IsOff() && !g.Template && n.Online && !s.Unreachable(g.Node) && shouldRun(s, g) {
			off = append(off, g)
		}
	}

	type lastStart struct {
		task   pve.Task
		failed bool
		err    error
	}
	found, _ := parallel.MapLimit(off, maxParallelGuests, func(g pve.Guest) (last lastStart, _ error) {
		last.task, last.failed, last.err = pve.ReadFailedStart(ctx, c.Nodes.API(s.Reader), g)
		return last, nil // each has its own error
	})

	var failures []cluster.GuestFailure
	for i, last := range found {
		g := off[i]
		at := last.task.End()
		if err == nil {
			err = last.err
		}
		// A kill from before the last task is not the reason.
		s.GuestFailures = slices.DeleteFunc(s.GuestFailures, func(f cluster.GuestFailure) bool {
			mayBeOutdated := last.err != nil || f.At.Before(at)
			return f.Guest == g.SID() && mayBeOutdated
		})
		if last.failed {
			text := string(last.task.Status)
			failures = append(failures, cluster.GuestFailure{Guest: g.SID(), Node: g.Node, At: at, Cause: pve.ClassOfStartError(text), Error: text})
		}
	}
	s.GuestFailures = append(s.GuestFailures, failures...)
	return err
}

// shouldRun reports whether HA, the option to start at boot or an alert shows that a guest should run.
func shouldRun(s *cluster.State, g pve.Guest) bool {
	service, _ := s.HA.Service(g.SID())
	if service.Requested == pve.HARequestStarted || service.State == pve.HAServiceError {
		return true
	}
	if slices.ContainsFunc(s.Crashed, func(crashed pve.Guest) bool { return crashed.VMID == g.VMID }) {
		return true
	}
	if s.Pager == nil {
		return false
	}

	isLost := slices.ContainsFunc(s.Pager.Lost, func(lost cluster.LastSeen) bool { return lost.VMID == g.VMID })
	hasAlert := slices.ContainsFunc(s.Pager.Alerts, func(a cluster.Alert) bool { return a.Guest.ID == g.SID() })
	return isLost || hasAlert
}

// readReasons reads the reason for the boot of a node, and its killed guests. Older exporters do not have them, and the health
// does not depend on them. So a failure only leaves them out.
func (n *nodeReport) readReasons(ctx context.Context, exporter nodes.Exporter) {
	out, err := exporter.Read(ctx, "boot")
	facts, _ := parseCollector(out.Stdout, err)
	n.boots = facts.ClusterBoots()
	n.failures = facts.ClusterGuestFailures()
}

// readEnded asks the exporters of the nodes with a stopped guest which guests have ended without a task. That needs all their
// collectors. The health does not depend on it, so a failure only leaves them out.
func readEnded(ctx context.Context, s *cluster.State, names []string, reports []nodeReport) {
	var exporters []*nodes.Exporter
	for i, report := range reports {
		isOffThere := func(g pve.Guest) bool { return g.Node == names[i] && s.IsOff(g) }
		if report.exporter != nil && report.blind == nil && slices.ContainsFunc(s.Guests, isOffThere) {
			exporters = append(exporters, report.exporter)
		}
	}
	all, _ := parallel.Map(exporters, func(e *nodes.Exporter) (collector.Facts, error) {
		out, err := e.ReadAll(ctx)
		facts, _ := parseCollector(out.Stdout, err)
		return facts, nil
	})
	for _, facts := range all {
		facts.AddGuestEnds(s)
	}
}
