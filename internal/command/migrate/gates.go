package migrate

import (
	"context"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// moveReasons returns why a guest cannot move to m.Target now. Proxmox VE would find most of these reasons only in the migration
// task. Some it does not find at all: for example, it accepts an offline node as the target, and the HA manager then ignores the
// request.
func (f *TargetFinder) moveReasons(ctx context.Context, g pve.Guest, m Move) (reasons operation.Reasons, err error) {
	c, s := f.c, f.s
	target, exists := s.Node(m.Target)
	source, _ := s.Node(g.Node)
	ha := s.UnderHA(g)

	switch {
	case !exists:
		reasons.Add(operation.NoSuchNode, "%s", operation.NoSuchNodeText(m.Target, s.NodeNames()))
	case !target.Online:
		reasons.Add(cluster.NodeOffline, "%s is offline; start it, or choose another node", m.Target)
	case !target.Usable():
		p := target.Problem()
		// The HA manager moves no guest to such a node, so for an HA guest the risk cannot be accepted. A guest without HA can go there.
		if ha {
			p.Accept = ""
		}
		reasons = operation.Unaccepted([]cluster.Problem{p}, m.Accept)
	}

	if !source.Online {
		reasons.Add(cluster.NodeOffline, "%s is on %s, which is offline; start that node first", g, g.Node)
	}
	if g.Lock.IsSet() {
		reasons.Add(operation.GuestLocked, "%s", operation.LockedText(g))
	}

	reasons = append(reasons, memoryReasons(s, g, target, m)...)
	if ha {
		reasons = append(reasons, haStateReasons(s, g)...)
	}

	if ha && exists {
		rules, err := ReadHARules(ctx, c, s.SourceNode)
		if err != nil {
			return nil, err
		}
		if f.evacuates {
			rules = withoutPreferences(rules)
		}
		if why := forecast.RuleAgainst(s, rules, g.SID(), m.Target); why != "" {
			reasons.Add(operation.HARuleForbids, "%s", why)
		}
	}

	reasons = append(reasons, operation.ProbeReasons(ctx, m.Probe)...)
	if reasons != nil { // skip the other checks: they ask the node of the guest, which may not answer
		return reasons, ctx.Err()
	}

	if g.Kind == pve.KindContainer {
		reasons, err = f.containerReasons(ctx, g, m.Target)
	} else {
		reasons, err = f.vmReasons(ctx, g, m, ha)
	}
	if err != nil || reasons != nil {
		return reasons, err
	}
	return f.startReasons(ctx, g, m)
}

// memoryReasons returns a reason if the target may not have enough free memory for a running guest.
func memoryReasons(s cluster.State, g pve.Guest, target cluster.Node, m Move) operation.Reasons {
	if !target.Online || !g.IsOn() {
		return nil
	}

	if unknown := forecast.UnknownMemory([]pve.Guest{g}, target); unknown != "" {
		return operation.UnlessAccepted(m.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory, "%s; try again in a minute", unknown)
	}
	if free := forecast.FreeMemory(s, target); g.MemoryNeeded() > free {
		return operation.UnlessAccepted(m.Accept, cluster.AcceptMemory, cluster.NotEnoughMemory,
			"%s can use %s of memory, but %s has only %s free", g, human.Size(g.MemoryNeeded()), m.Target, human.Size(free))
	}
	return nil
}

// haStateReasons returns a reason if the state of HA, or the HA state of a guest, keeps the HA manager from moving the guest now.
func haStateReasons(s cluster.State, g pve.Guest) (reasons operation.Reasons) {
	service, _ := s.HA.Service(g.SID())
	switch {
	case s.HA.Arming == pve.HADisarmed || s.HA.Arming == pve.HADisarming:
		reasons.Add(operation.HANotReady,
			"HA is %s and does not move guests; arm it first with `ha-manager crm-command arm-ha`", s.HA.Arming)
	case s.HA.Arming == pve.HAStandby:
		reasons.Add(operation.HANotReady, "no HA manager is active; one becomes active within a minute, see `ha-manager status`")
	case service.Requested.IsUnlisted():
		reasons.Add(operation.HANotReady,
			"the HA state of %s should be %q, which Quorate does not know; see `ha-manager status`", g, service.Requested)
	case service.State != pve.HAServiceStarted && service.State != pve.HAServiceStopped:
		reasons.Add(operation.HANotReady,
			"the HA state of %s is %q; wait until it is started, or see `ha-manager status`", g, service.State)
	}
	return reasons
}
