package collector

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

var unexpectedBoot = NewGauge(metricname.UnexpectedBootUptime,
	"Time since the last boot of the node, if its journal or its tasks show no shutdown before it. Else absent. Label boot is different for "+
		"each boot: it is the value of quorate_boot_id, or with only a token the start of the boot's task Start all.", "node", "reason", "boot")

// addUnexpectedBoots adds the nodes that were not shut down before their last boot. remote is nil in an exporter on a node.
func (m *Metrics) addUnexpectedBoots(now time.Time, f MetricSet, remote *remoteFacts) {
	ids := map[string]string{}
	for node, number := range f.By(bootNumber.Name, "node") {
		ids[node] = strconv.FormatFloat(number, 'f', -1, 64)
	}
	if remote != nil {
		for node, n := range remote.Nodes {
			ids[node] = n.BootID
		}
	}

	for _, b := range f.ClusterBoots() {
		if b.Why.Unexpected() && ids[b.Node] != "" {
			m.Add(unexpectedBoot, float64(max(now.Unix()-b.At.Unix(), 0)), b.Node, string(b.Why.Reason), ids[b.Node])
		}
	}
}
