package statuspage

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// rebootNote explains why the card shows no pending reboots. The exporter does not read the installed kernels; only `quorate
// rolling-update` does, over SSH.
const rebootNote = "Pending reboots are unknown. To list them, run `quorate rolling-update --plan`"

// updatesCard lists the nodes with pending updates. Nodes with the same number of updates share a line, and the highest number is first.
func updatesCard(f collector.Facts, s cluster.State, latest history.Latest) card {
	c := card{Title: "Nodes that wait for updates", Tab: "nodes", Severity: cluster.Info, Note: rebootNote}
	if latest.Updates == nil {
		c.Note = needsPrometheus(s, "The updates of other nodes") + " " + rebootNote
	}

	pending := map[string]float64{}
	maps.Copy(pending, latest.Updates)
	if n, known := f.One(metricname.UpdatesPending); known {
		pending[s.Reader] = n
	}

	byCount := map[int][]string{}
	var waiting int
	var unknown []string
	for _, node := range slices.SortedFunc(slices.Values(s.NodeNames()), compareNames) {
		switch n, known := pending[node]; {
		case !known:
			unknown = append(unknown, node)
		case n > 0:
			byCount[int(n)] = append(byCount[int(n)], node)
			waiting++
		}
	}

	if unknown != nil {
		c.add(cluster.Unknown, human.ShortList(unknown), "unknown")
	}
	for _, n := range slices.Backward(slices.Sorted(maps.Keys(byCount))) {
		c.add(cluster.Info, human.ShortList(byCount[n]), human.Count(n, "update"))
	}

	switch {
	case waiting > 0:
		c.Answer = human.Count(waiting, "node")
	case unknown != nil || s.Nodes == nil:
		c.setUnknown()
	default:
		c.Severity = cluster.OK
		c.Answer = "none"
	}
	return c
}
