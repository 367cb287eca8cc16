package operation

import (
	"context"

	"github.com/quorate/quorate/internal/cluster"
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
		states[n.Name], _ = pve.ReadServiceState(ctx, c.Nodes.API(s.Reader), n.Name, pve.UnitHAManager)
		if states[n.Name] == pve.ServiceRunning {
			break
		}
	}
	s.Services = map[string]map[string]pve.ServiceState{pve.UnitHAManager: states}
}
