package collector

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	nodeIOWait = NewGauge(metricname.NodeIOWaitRatio,
		"Share of its CPU time in which the node has waited for I/O. This and the next three are means of 5 minutes, from the node's history.", "node")
	nodeLoad = NewGauge(metricname.NodeLoad1,
		"Load average of the node.", "node")
	nodeReceived = NewGauge(metricname.NodeNetworkReceiveBytesPerSecond,
		"Traffic that the physical ports of the node have received.", "node")
	nodeSent = NewGauge(metricname.NodeNetworkTransmitBytesPerSecond,
		"Traffic that they have sent.", "node")
	nodePressure = NewGauge(metricname.NodePressureRatio,
		"Share of 5 minutes in which some process of the node has waited for cpu, io or memory. Since Proxmox VE 9.", "node", "resource")
	nodeSwapUsed = NewGauge(metricname.NodeSwapUsedBytes,
		"Used swap of the node.", "node")
	nodeSwapSize = NewGauge(metricname.NodeSwapSizeBytes,
		"Swap of the node.", "node")
	nodeClockError = NewGauge("quorate_node_clock_error_seconds",
		"Distance of the node's clock from the median of all nodes and the exporter, or with the package, of itself and two others. "+
			"Compared each hour, and each minute while it is wrong. With only a token, up to 10 s count as 0.", "node")
)

func loadFamilies() []*Family {
	return []*Family{nodeIOWait, nodeLoad, nodeReceived, nodeSent, nodePressure, nodeSwapUsed, nodeSwapSize, nodeClockError}
}

// addLoadsAndClocks adds the load and the error of the clock for the online nodes that this exporter watches.
func (s *Scrape) addLoadsAndClocks(m *Metrics, state cluster.State) {
	if !state.HasQuorum() {
		return
	}

	loads, clockErrors := map[string]nodefacts.Load{}, map[string]time.Duration{}
	if remote := s.metrics.remote; remote != nil {
		loads = remote.loads
		clockErrors = remote.clockErrors(state)
	}
	own := s.exporter.sources.PVENode
	if own != nil && own.Load != nil {
		if load := own.Load(); load != nil {
			loads[state.SourceNode] = *load
		}
	}
	if own != nil && own.ClockError != nil {
		if off, isKnown := own.ClockError(); isKnown {
			clockErrors[state.SourceNode] = off
		}
	}

	for node, off := range clockErrors {
		m.Add(nodeClockError, off.Seconds(), node)
	}
	for node, load := range loads {
		if !state.IsOffline(node) {
			m.addLoad(node, load)
		}
	}
}

func (m *Metrics) addLoad(node string, load nodefacts.Load) {
	m.Add(nodeIOWait, load.IOWait, node)
	m.Add(nodeLoad, load.Load1, node)
	m.Add(nodeReceived, load.Received, node)
	m.Add(nodeSent, load.Sent, node)
	m.Add(nodeSwapUsed, load.SwapUsed, node)
	m.Add(nodeSwapSize, load.SwapSize, node)
	for resource, share := range load.Pressures {
		m.Add(nodePressure, share, node, resource)
	}
}

// clockErrors returns how far the clock of each online node is from the others. It is nil until most were compared, because the first
// nodes alone would be blamed for a wrong clock of the exporter.
func (r *remoteFacts) clockErrors(state cluster.State) map[string]time.Duration {
	ahead := map[string]time.Duration{}
	online := 0
	for _, n := range state.Nodes {
		if !n.Online {
			continue
		}
		online++
		if view := r.Nodes[n.Name]; view.Zone != nil {
			ahead[n.Name] = view.ClockAhead
		}
	}
	if 2*len(ahead) <= online {
		return nil
	}

	usual := nodefacts.UsualOffset(slices.Collect(maps.Values(ahead)))
	for node, offset := range ahead {
		ahead[node] = (offset - usual).Abs()
	}
	return ahead
}

// clockErrors returns quorate_node_clock_error_seconds by node.
func (f MetricSet) clockErrors() map[string]time.Duration {
	all := map[string]time.Duration{}
	for s, seconds := range f.Each(nodeClockError.Name) {
		all[s.Label("node")] = time.Duration(seconds) * time.Second
	}
	return all
}
