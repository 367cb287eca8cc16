package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

// LocalServices are the states of units that an exporter on a node reads through the API, as nodefacts.Local does. No method waits.
type LocalServices interface {
	SetMaster(node string)
	Services(members []nodefacts.Node) map[string]map[string]pve.ServiceState
}

// ClusterFailedServices returns the services that have failed and have not started since.
func (f MetricSet) ClusterFailedServices() (all []cluster.FailedService) {
	for s, failed := range f.Each(serviceFailed.Name) {
		if failed == 1 {
			all = append(all, cluster.FailedService{Node: s.Label("node"), Unit: s.Label("daemon")})
		}
	}
	return all
}

// addServices sets the states of the units that the exporter reads through the API.
func (s *Scrape) addServices(state *cluster.State) {
	if remote := s.metrics.remote; remote != nil {
		state.Services = remote.services
		return
	}

	local := s.exporter.sources.Services
	hasNodes := s.hasCollector("pve") && state.HasQuorum() && len(state.Nodes) > 0
	if local == nil || !hasNodes {
		return
	}

	var nodes []nodefacts.Node
	for _, n := range state.Nodes {
		nodes = append(nodes, nodefacts.Node{Name: n.Name, Online: n.Online, Silent: n.Silent, Uptime: n.Uptime})
	}
	if s.hasCollector("ha") && state.HA != nil {
		master := state.HA.Master
		if len(state.HA.Services) == 0 { // the status keeps the last master, also if the managers were turned off since
			master = ""
		}
		local.SetMaster(master)
	}
	state.Services = local.Services(nodes)
}
