package check

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A nodeFailure is why the running exporter cannot read a source of some nodes.
type nodeFailure struct{ source, reason string }

// nodeFailures returns an item for each source that a running exporter with only a token cannot read from some nodes. Only that exporter
// can say so: this process must not repeat a request that may hang. s can be nil.
func (s *Scrape) nodeFailures() (items []Item) {
	if s == nil {
		return nil
	}

	nodes := map[nodeFailure][]string{}
	for series := range s.Each(metricname.SourceNodeFailed) {
		f := nodeFailure{series.Label("source"), series.Label("reason")}
		nodes[f] = append(nodes[f], series.Label("node"))
	}

	byName := func(a, b nodeFailure) int {
		return cmp.Or(cmp.Compare(a.source, b.source), cmp.Compare(a.reason, b.reason))
	}
	for _, f := range slices.SortedFunc(maps.Keys(nodes), byName) {
		slices.SortFunc(nodes[f], human.CompareNames)
		items = append(items, f.item(nodes[f]))
	}
	return items
}

func (f nodeFailure) item(nodes []string) Item {
	item := Item{Name: "source " + f.source, State: Failed, Found: "not read from " + human.ShortList(nodes) + ": "}
	switch f.reason {
	case nodefacts.ReasonHang:
		node := "NODE"
		if len(nodes) == 1 {
			node = nodes[0]
		}
		item.Found += "a request got no answer, and may still block a worker of pvedaemon"
		item.Repair = nodefacts.HangRepair(node) + "; the status page names the request"
	case nodefacts.ReasonCutOff:
		item.State = Warning
		item.Found += "a request was cut off, and is sent once more within minutes"
	case nodefacts.ReasonNoState:
		item.Found += "the exporter has no state directory"
		item.Repair = "set --state.dir, or give the exporter's container a volume"
	case nodefacts.ReasonUnsaved:
		item.Found += "the exporter cannot write to its state directory"
		item.Repair = "free space there, and check that the exporter's user may write"
	default:
		item.Found += "the last request has failed (" + f.reason + ")"
		item.Repair = "read the error in the exporter's log, and run `systemctl status pveproxy pvedaemon` on the node"
	}
	return item
}
