package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A TargetFinder checks to which nodes some guests can move, in one state of the cluster. That needs the forecast of whether a guest
// can start on a node. The finder reads the data for this forecast once, and uses it for all its guests.
type TargetFinder struct {
	c      *operation.Cluster
	s      cluster.State
	guests []pve.Guest
	nodes  []string // the nodes that can be a source or a target

	evacuates bool // the HA manager moves the HA guests by itself, because their node has to be empty
}

// NewTargetFinder returns a finder for these guests.
func NewTargetFinder(c *operation.Cluster, s cluster.State, guests ...pve.Guest) *TargetFinder {
	s.Failover = nil // the forecast data in s covers only HA guests, so startReasons reads it anew
	return &TargetFinder{c: c, s: s, guests: guests, nodes: s.NodeNames()}
}

// NewEvacuationFinder returns a finder for the guests of a node that enters maintenance mode, or shuts down with the policy migrate.
// Its HA guests can also move to nodes that their rules do not prefer.
func NewEvacuationFinder(c *operation.Cluster, s cluster.State, guests ...pve.Guest) *TargetFinder {
	f := NewTargetFinder(c, s, guests...)
	f.evacuates = true
	return f
}

// Find returns the node with the most free memory that a guest can move to. If there is none, why is the reason against the first node that
// was tried. If the guest might fail to start on a node, that node is only the last choice, and only if the user has accepted the risk.
func (f *TargetFinder) Find(ctx context.Context, g pve.Guest, accept []string) (target, why string, err error) {
	nodes := slices.DeleteFunc(slices.Clone(f.s.Nodes), func(n cluster.Node) bool { return n.Name == g.Node || !n.Usable() })
	slices.SortStableFunc(nodes, func(a, b cluster.Node) int {
		return cmp.Compare(forecast.FreeMemory(f.s, b), forecast.FreeMemory(f.s, a))
	})

	for _, n := range nodes {
		reasons, err := f.moveReasons(ctx, g, Move{VMID: g.VMID, Target: n.Name, Accept: accept})
		switch {
		case err != nil:
			return "", "", err
		case len(reasons) > 0:
			why = cmp.Or(why, reasons.String())
		case len(forecast.StartOn(f.s, g, n.Name).Obstacles) == 0:
			return n.Name, "", nil
		default:
			target = cmp.Or(target, n.Name)
		}
	}

	if target != "" {
		return target, "", nil
	}
	return "", cmp.Or(why, "no other node can take guests"), nil
}

// FindTarget is TargetFinder.Find for one guest.
func FindTarget(ctx context.Context, c *operation.Cluster, s cluster.State, g pve.Guest, accept []string) (target, why string, err error) {
	return NewTargetFinder(c, s, g).Find(ctx, g, accept)
}

// startReasons returns why, according to the forecast, a guest could not run on the target. For a stopped guest only the CPU
// architecture counts, because its configuration can still be changed before its next start.
func (f *TargetFinder) startReasons(ctx context.Context, g pve.Guest, m Move) (reasons operation.Reasons, err error) {
	if f.s.Failover == nil {
		if err := f.c.ReadStarts(ctx, &f.s, f.guests, f.nodes); err != nil {
			return nil, err
		}
	}

	runs := !g.IsOff()

	// An error means that the forecast is incomplete. It stops the move if the missing part matters, unless the risk is accepted.
	start, err := operation.StartOn(f.s, g, m.Target)
	switch {
	case err == nil:
	// This risk cannot be accepted: Proxmox VE does not notice if a running VM with the CPU type host loses a CPU feature.
	case runs && start.UnknownCPU:
		return nil, err
	case slices.Contains(m.Accept, cluster.AcceptFailover):
	case runs || slices.ContainsFunc(start.Obstacles, forecast.Issue.IsOfArchitecture):
		return nil, fmt.Errorf("%w; to continue without this check, use --accept %s", err, cluster.AcceptFailover)
	}

	for _, i := range start.Obstacles {
		isHostPort := i.Code == cluster.LocalPath && g.Kind == pve.KindVM // a serial or parallel port
		isDevice := i.Code == cluster.DeviceMissing || isHostPort
		isAcceptedDevice := isDevice && slices.Contains(m.Accept, operation.AcceptDevices)
		applies := runs || i.IsOfArchitecture()
		if applies && !i.Accepted && !isAcceptedDevice {
			text := fmt.Sprintf("%s cannot run on %s: %s", g, m.Target, i.Text)
			if i.Code == cluster.FailoverUnknown {
				text = fmt.Sprintf("%s may not run on %s: %s", g, m.Target, i.Text)
			}
			fix := "choose another node"
			if i.Code == cluster.QEMUTooOld {
				fix = "update " + m.Target + ", or choose another node"
			}
			reasons = append(reasons, operation.UnlessAccepted(m.Accept, cluster.AcceptFailover, i.Code, "%s; %s", text, fix)...)
		}
	}

	if runs && start.LosesCPUFeatures != "" {
		reasons = append(reasons, operation.UnlessAccepted(m.Accept, operation.AcceptCPU, operation.OtherCPU,
			"the VM has the CPU type host, and the CPU of %s (%s) has no %s; "+
				"stop the VM before you move it, or give it a CPU type such as x86-64-v2-AES and restart it",
			m.Target, f.s.Failover.Nodes[m.Target].CPU.Model, start.LosesCPUFeatures)...)
	}
	return reasons, nil
}
