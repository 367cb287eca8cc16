package collector

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

func TestAnOpenExporterHasAMetricAndARisk(t *testing.T) {
	onNode := func(context.Context) (CertificateState, error) { return CertificateState{Node: "pve1"}, nil }
	for name, tt := range map[string]struct {
		sources Sources
		node    string
	}{
		"an open node":   {Sources{Certificate: onNode, IsOpen: true}, "pve1"},
		"a closed node":  {Sources{Certificate: onNode}, "pve1"},
		"only the token": {Sources{IsOpen: true}, ""},
	} {
		families, err := newTestExporter(t, Options{}, tt.sources, CertificateSpec()).Scrape(t.Context(), Filter{}).Gather()
		if err != nil {
			t.Fatal(err)
		}
		facts := NewMetricSet(families)
		if got, has := facts.By(exporterOpen.Name, "node")[tt.node]; !has || got != boolean(tt.sources.IsOpen) {
			t.Errorf("%s: the metric is %v; it exists: %t", name, got, has)
		}

		risks := verdict.Of(facts.ClusterState(time.Now())).Risks
		if slices.ContainsFunc(risks, func(p cluster.Problem) bool { return p.Code == cluster.QuorateExporterOpen }) != tt.sources.IsOpen {
			t.Errorf("%s: the risks are %v", name, risks)
		}
	}
}
