package collector

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/metricname"
)

var sourceNodeFailed = NewGauge(metricname.SourceNodeFailed,
	"1 for each online node that keeps a source down. Only from an exporter that is not on a node. The reason is hang, cut_off, no_state, "+
		"unsaved, or one of quorate_source_request_errors_total. For a hang, request says what the node was asked for.",
	"source", "node", "reason", "request")

// addNodeFailures names the nodes that keep the sources of a remote exporter down.
func (m *Metrics) addNodeFailures(facts *remoteFacts) {
	for _, f := range slices.Concat(facts.urlFailures, facts.Failures) {
		m.Add(sourceNodeFailed, 1, f.Source, f.Node, f.Reason, "")
	}

	for _, f := range facts.factFailures {
		request := ""
		if hang, is := errors.AsType[nodefacts.Hang](f.Err); is && !hang.IsRepeated {
			request = hang.Fact
		}
		m.Add(sourceNodeFailed, 1, string(f.Lane), f.Node, source.Reason(f.Err), request)
	}
}

// clusterHangs returns the requests after which a node is no longer asked.
func (r *remoteFacts) clusterHangs() (all []cluster.HangingRequest) {
	for _, h := range r.hangs {
		if !h.IsRepeated {
			all = append(all, cluster.HangingRequest{Node: h.Node, What: h.Fact, Since: h.Since, Repair: h.Repair()})
		}
	}
	return all
}

// unreadFacts returns the facts of nodes that are unknown for another reason than a hang. Nodes with the same error share an entry.
func (r *remoteFacts) unreadFacts() (all []cluster.UnreadFacts) {
	for _, f := range r.factFailures {
		if f.IsBridged || source.Reason(f.Err) == nodefacts.ReasonHang {
			continue
		}

		what, why := f.Lane.Subject(), firstLine(f.Err).Error()
		i := slices.IndexFunc(all, func(other cluster.UnreadFacts) bool { return other.What == what && other.Why == why })
		if i < 0 {
			i = len(all)
			all = append(all, cluster.UnreadFacts{What: what, Why: why})
		}
		all[i].Nodes = append(all[i].Nodes, f.Node)
	}
	return all
}
