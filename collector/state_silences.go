package collector

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// addSilences adds to a state why its silent nodes report nothing: they shut down, or they may wait for a storage.
func (s *Scrape) addSilences(state *cluster.State) {
	for i, n := range state.Nodes {
		state.Nodes[i].ShutsDown = n.Silent && s.shutsDown(*state, n.Name)
	}

	source := s.exporter.sources.PVE
	if source == nil || source.Silences == nil {
		return
	}
	source.Silences.AddTo(state)

	if source.Nodes != nil && source.Nodes.Watch != nil {
		configs := source.Nodes.Watch.Storages()
		for i, v := range state.Storages {
			if config, isKnown := configs[v.Name]; isKnown {
				state.Storages[i].Config = &config
			}
		}
	}
}

// shutsDown reports whether a node shows signs of its shutdown. systemd stops pvestatd early in a shutdown, while the HA agent still stops
// or moves its guests.
func (s *Scrape) shutsDown(state cluster.State, node string) bool {
	if remote := s.metrics.remote; remote != nil {
		// A task stopall explains no earlier silence. It can be a bulk shutdown of the guests whose storage hangs.
		signs := remote.Nodes[node].Signs
		silences := s.exporter.sources.PVE.Silences
		wasSilentBefore := silences != nil && silences.WasSilentAt(node, signs.StopAllBegan)
		return signs.ShowShutdownAt(state.At) && !wasSilentBefore
	}

	// An exporter on a node has no tasks of the other nodes. It is itself stopped at the start of a shutdown.
	isLeaving := func(agent pve.HALRM) bool { return agent.Node == node && agent.Mode.MayBeOfShutdown() }
	return node != state.SourceNode && slices.ContainsFunc(state.Agents, isLeaving)
}

// withLastSeen adds what the fault tracker remembers of the guests of silent nodes. Proxmox VE drops even their names, and a series that
// loses its label name would restart the wait of its alert.
func (s *Scrape) withLastSeen(state cluster.State) cluster.State {
	if _, hasSilent := state.SilentNode(); !hasSilent {
		return state
	}

	state.LastSeen = s.faults.Guests
	return state.WithLostGuests()
}

// AddSilentNodes marks the online nodes of s that are silent in the metrics of an exporter, and those that probably wait for a storage.
// It is for a state from a single read of the API, which shows a silent node only after five minutes.
func (f MetricSet) AddSilentNodes(s *cluster.State) {
	seen := f.readLossState(s.At).State
	hangs := f.By(storageHangs.Name, "node")
	for g := range f.Each(guestAffected.Name) {
		if g.Label("effect") == effectStorageSuspected {
			hangs[g.Label("node")] = 1
		}
	}

	for i := range s.Nodes {
		n := &s.Nodes[i]
		inMetrics, _ := seen.Node(n.Name)
		n.Silent = n.Silent || n.Online && inMetrics.Silent
		n.WaitsForStorage = n.WaitsForStorage || n.Silent && hangs[n.Name] == 1
	}
}
