package statuspage

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// updatesCard lists the nodes with a pending reboot, and those with pending updates. Nodes with the same number of
// updates share a line, and the highest number is first.
func updatesCard(f collector.MetricSet, s cluster.State, latest history.Latest) card {
	c := card{Title: "Pending updates and reboots", Tab: "nodes", Severity: cluster.Info}
	updates := withOwnValue(latest.Updates, f, s, metricname.UpdatesPending)
	reboots := withOwnValue(latest.Reboot, f, s, metricname.RebootPending)

	byCount := map[int][]string{}
	byUnknown := map[string][]string{}
	var toReboot []string
	var waiting, undecided int
	for _, node := range slices.SortedFunc(slices.Values(s.NodeNames()), human.CompareNames) {
		unknown := unknownText(node, updates, reboots)
		if unknown != "" {
			byUnknown[unknown] = append(byUnknown[unknown], node)
		}
		if n := int(updates[node]); n > 0 {
			byCount[n] = append(byCount[n], node)
		}
		if reboots[node] > 0 {
			toReboot = append(toReboot, node)
		}

		if updates[node] > 0 || reboots[node] > 0 {
			waiting++
		} else if unknown != "" {
			undecided++
		}
	}

	if toReboot != nil {
		c.add(cluster.Info, human.ShortList(toReboot), "reboot pending")
	}
	for _, text := range slices.Sorted(maps.Keys(byUnknown)) {
		c.add(cluster.Unknown, human.ShortList(byUnknown[text]), text)
	}
	for _, n := range slices.Backward(slices.Sorted(maps.Keys(byCount))) {
		c.add(cluster.Info, human.ShortList(byCount[n]), human.Count(n, "update"))
	}

	switch {
	case waiting > 0 && undecided > 0:
		c.Answer = "at least " + human.Count(waiting, "node")
	case waiting > 0:
		c.Answer = human.Count(waiting, "node")
	case undecided > 0 || s.Nodes == nil:
		c.setUnknown()
	default:
		c.Severity = cluster.OK
		c.Answer = "none"
	}

	switch {
	case latest.Updates == nil || latest.Reboot == nil:
		c.Note = needsPrometheus(s, "The values of other nodes")
	case byUnknown[updatesUnknown] != nil:
		c.Note = "To get a current list, click Updates > Refresh for the node in Proxmox VE."
	}
	return c
}

// updatesUnknown is the text for a node whose exporter answers, but has no current list of updates.
const updatesUnknown = "updates unknown"

// unknownText says which values of a node are missing. It is "" if both are known.
func unknownText(node string, updates, reboots map[string]float64) string {
	_, hasUpdates := updates[node]
	_, hasReboot := reboots[node]
	switch {
	case hasUpdates && hasReboot:
		return ""
	case hasUpdates:
		return "unknown if a reboot is pending"
	case hasReboot:
		return updatesUnknown
	}
	return "unknown"
}

// withOwnValue returns the values of a metric by node. This node's own value replaces the older one from Prometheus.
func withOwnValue(fromPrometheus map[string]float64, f collector.MetricSet, s cluster.State, metric string) map[string]float64 {
	values := map[string]float64{}
	maps.Copy(values, fromPrometheus)
	if own, known := f.One(metric); known {
		values[s.SourceNode] = own
	}
	return values
}
