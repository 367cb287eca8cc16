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

// readFailedStarts reads why the last start has failed, for each guest that should run and is off. It adds the results to s.GuestFailures,
// continues after an error, and returns the first one.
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
		last.task, last.failed, last.err = pve.ReadFailedStart(ctx, c.Nodes.API(s.SourceNode), g)
		return last, nil // the error is in the result
	})

	var failures []cluster.GuestFailure
	for i, last := range found {
		g := off[i]
		at := last.task.End()
		if err == nil {
			err = last.err
		}
		// s.GuestFailures has the out-of-memory kills that the exporters report. Drop a kill if a later task has started or stopped
		// the guest, because the kill is then not why the guest is off. Also drop it if the tasks could not be read.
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
	if s.AlertState == nil {
		return false
	}

	isLost := slices.ContainsFunc(s.AlertState.Lost, func(lost cluster.LastSeen) bool { return lost.VMID == g.VMID })
	hasAlert := slices.ContainsFunc(s.AlertState.Alerts, func(a cluster.Alert) bool { return a.Guest.ID == g.SID() })
	return isLost || hasAlert
}

// readReasons reads why a node has booted, and which of its guests the kernel has killed. It ignores errors: that collector can be
// off, and the health does not depend on it.
func (n *nodeReport) readReasons(ctx context.Context, exporter nodes.Exporter) {
	out, err := exporter.Read(ctx, "boot")
	facts, _ := parseCollector(out.Stdout, err)
	n.boots = facts.ClusterBoots()
	n.failures = facts.ClusterGuestFailures()
	n.failedServices = facts.ClusterFailedServices()
}

// readEnded adds the guests that have gone off without a task of Proxmox VE, for example in a crash. The exporter needs a full scrape
// for that, so only the nodes with a stopped guest are asked. Errors are ignored, because the health does not depend on the result.
func readEnded(ctx context.Context, s *cluster.State, names []string, reports []nodeReport) {
	var exporters []*nodes.Exporter
	for i, report := range reports {
		isOffThere := func(g pve.Guest) bool { return g.Node == names[i] && s.IsOff(g) }
		if report.exporter != nil && report.blind == nil && slices.ContainsFunc(s.Guests, isOffThere) {
			exporters = append(exporters, report.exporter)
		}
	}
	all, _ := parallel.Map(exporters, func(e *nodes.Exporter) (collector.MetricSet, error) {
		out, err := e.ReadAll(ctx)
		facts, _ := parseCollector(out.Stdout, err)
		return facts, nil
	})
	for _, facts := range all {
		facts.AddGuestEnds(s)
	}
}
