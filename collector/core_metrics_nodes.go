package collector

import (
	"cmp"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	nodeDown = NewGauge("quorate_node_down",
		"Only for core.yaml; own rules read quorate_node_failed. "+
			"For a node that is not in the cluster: 0 if it was shut down or is in quorate_spare_node_off, else 1 plus the number of guests that are known to have run there. "+
			"Label departure is failure or shutdown, or empty if this exporter did not see which.", "node", "departure")
	nodeCorosyncDown = NewGauge("quorate_node_corosync_down",
		"1 if this node has had no quorum for 30 s because its corosync does not answer. Else absent.", "node")
)

// offlineNodes returns whether each node is outside of the cluster. It returns nil without quorum, and if the nodes were not read.
func (f MetricSet) offlineNodes() map[string]bool {
	members := f.By(remoteNodeUp.Name, "node")
	if f.Is(metricname.CorosyncQuorate, 1) {
		members = f.By(corosyncMemberUp.Name, "node")
	}
	if len(members) == 0 {
		return nil
	}

	offline := make(map[string]bool, len(members))
	for node, up := range members {
		offline[node] = up == 0
	}
	return offline
}

// departures returns the nodes that are known to have failed or shut down, with the time of that. If the exporter did not see it, the
// time is that in lastSigns, or zero.
func (f MetricSet) departures(lastSigns map[string]time.Time) map[string]time.Time {
	seen := f.By(nodeAbsentAt.Name, "node")
	left := map[string]time.Time{}
	for node := range f.By(nodeFailed.Name, "node") {
		left[node] = lastSigns[node]
		if at, wasSeen := seen[node]; wasSeen {
			left[node] = time.Unix(int64(at), 0)
		}
	}
	return left
}

func (m *Metrics) addNodesDown(f MetricSet) {
	guests := f.By(nodeLostGuests.Name, "node")
	departed := f.By(nodeFailed.Name, "node")
	for node, failed := range departed {
		if failed == 1 {
			m.Add(nodeDown, 1+guests[node], node, string(cluster.Failed))
		} else {
			m.Add(nodeDown, 0, node, string(cluster.ShutDown))
		}
	}

	spares := f.By(spareNodeOff.Name, "node")
	for node, isOffline := range f.offlineNodes() {
		if _, isExplained := departed[node]; isOffline && !isExplained {
			m.Add(nodeDown, 1-spares[node], node, "")
		}
	}
}

// corosyncRestartTime is how long corosync may not answer: in its restart, and at both ends of a reboot. It is 30 s less the jitter of a scrape.
const corosyncRestartTime = 25 * time.Second

// addCorosyncDown adds this node if its corosync does not answer.
func (j *CoreMetrics) addCorosyncDown(m *Metrics, now time.Time, f MetricSet) {
	quorum, isRead := f.One(clusterQuorum.Name)
	if !isRead { // another job can scrape corosync
		return
	}
	if _, answers := f.One(metricname.CorosyncQuorate); answers || quorum != 0 {
		j.corosyncDownSince = time.Time{}
		return
	}

	j.corosyncDownSince = cmp.Or(j.corosyncDownSince, now)
	if now.Sub(j.corosyncDownSince).Abs() >= corosyncRestartTime {
		for own := range f.Each(ownNode.Name) {
			m.Add(nodeCorosyncDown, 1, own.Label("node"))
		}
	}
}
