package status

import (
	"context"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
)

// readSilences asks the exporters which nodes are silent, and whether a storage probably hangs. One read of the API shows neither, because
// Proxmox VE repeats the last report of a node for five minutes. If an exporter does not answer, its node already counts as unread.
func readSilences(ctx context.Context, s *cluster.State, names []string, reports []nodeReport) {
	isAskable := func(report nodeReport) bool { return report.exporter != nil && report.blind == nil }
	first := slices.IndexFunc(reports, isAskable)
	if first < 0 || !s.HasQuorum() {
		return
	}

	out, err := reports[first].exporter.Read(ctx, "pve")
	facts, _ := parseCollector(out.Stdout, err)
	facts.AddSilentNodes(s)

	// The storage needs a full scrape, so only the silent nodes are asked.
	var silent []nodeReport
	for i, report := range reports {
		if n, _ := s.Node(names[i]); n.Silent && isAskable(report) {
			silent = append(silent, report)
		}
	}
	all, _ := parallel.Map(silent, func(report nodeReport) (collector.MetricSet, error) {
		out, err := report.exporter.ReadAll(ctx)
		facts, _ := parseCollector(out.Stdout, err)
		return facts, nil
	})
	for _, facts := range all {
		facts.AddSilentNodes(s)
	}
}
