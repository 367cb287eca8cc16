package operation

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

// ReadHAManagers asks the nodes beside the HA master for the state of pve-ha-crm, until one runs. The forecast needs that for the loss
// of the master. If no state can be read, that part of it is unknown.
func (c *Cluster) ReadHAManagers(ctx context.Context, s *cluster.State) {
	if s.HA == nil || s.HA.Master == "" || len(s.HA.Services) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()

	states := map[string]pve.ServiceState{}
	for _, n := range s.Nodes {
		if !n.Online || n.Name == s.HA.Master {
			continue
		}
		states[n.Name], _ = pve.ReadServiceState(ctx, c.Nodes.API(s.SourceNode), n.Name, pve.UnitHAManager)
		if states[n.Name] == pve.ServiceRunning {
			break
		}
	}
	s.Services = map[string]map[string]pve.ServiceState{pve.UnitHAManager: states}
}

// masterReasons returns a reason if the node is the HA master, and no other node is known to take over. Nothing would then restart
// the HA guests of any node while it is down.
func (c *Cluster) masterReasons(ctx context.Context, s cluster.State, node string, accept []string) Reasons {
	if s.HA == nil || s.HA.Master != node {
		return nil
	}
	c.ReadHAManagers(ctx, &s)
	s.Nodes = slices.DeleteFunc(slices.Clone(s.Nodes), func(n cluster.Node) bool { return n.Name == node })

	switch why, isCertain := forecast.WhyNoNewMaster(s); {
	case why != "" && c.isManagerStopped(ctx, s, node):
		// The status keeps the name of the last master. No manager is lost with this node.
	case isCertain:
		return UnlessAccepted(accept, cluster.AcceptHA, cluster.HAWouldNotRestart, "%s; run `systemctl start pve-ha-crm` there", why)
	case why != "":
		return UnlessAccepted(accept, cluster.AcceptHA, LossUnknown, "the HA master would go down, and it is unknown %s", why)
	}
	return nil
}

// isManagerStopped reports whether the HA manager of a node is known not to run.
func (c *Cluster) isManagerStopped(ctx context.Context, s cluster.State, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()

	state, err := pve.ReadServiceState(ctx, c.Nodes.API(s.SourceNode), node, pve.UnitHAManager)
	return err == nil && state != "" && state != pve.ServiceRunning
}
