package promcheck

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestACopyOfTheCoreThatIsOlderThanTheExporterIsAWarning(t *testing.T) {
	lacking := []string{"CephPoolNearFull", "ContainerMemoryLow", "DiskFailing", "DiskWearOut", "HALRMDead", "NodeMemoryLow", "NodeServiceDown"}
	shipped := rulesOf(must(alerts.Load(alerts.Core())))
	all := strings.Join(lacking, ", ")

	for _, tt := range []struct {
		name      string
		exporters []int
		tooOld    string // the end of the expression of QuorateExporterTooOld; "" keeps it, and "deleted" removes the alert
		state     check.State
		found     string
	}{
		{"an earlier release", []int{3}, ") >= 2", check.Warning, "core.yaml is older than the exporter, and lacks " + all},
		{"the first release with that alert", []int{3}, ")", check.Warning, "and lacks " + all},
		{"the same release, with alerts removed", []int{collector.CoreMetricsVersion}, "", check.OK, "loaded; removed: " + all},
		{"the release of one of the exporters", []int{2, 3}, ") >= 2", check.OK, "changed: QuorateExporterTooOld; removed: " + all},
		{"no version", []int{3}, "deleted", check.OK, "NodeServiceDown, QuorateExporterTooOld"},
	} {
		s := snapshot{core: &coreSetup{shipped: shipped, isCopy: true}}
		for _, r := range shipped {
			statesVersion := r.Name == "QuorateExporterTooOld"
			if statesVersion && tt.tooOld != "" {
				r.Query = "up unless last_over_time(" + metricname.CoreMetricsVersion + "[90s]" + tt.tooOld
			}
			if isDeleted := statesVersion && tt.tooOld == "deleted"; !isDeleted && !slices.Contains(lacking, r.Name) {
				s.rules = append(s.rules, r)
			}
		}
		for _, version := range tt.exporters {
			s.targets = append(s.targets, target{url: &url.URL{Path: "/metrics"}, inNodeJob: true, isExporter: true, coreVersion: version})
		}

		if got := s.compareCore(); len(got) != 1 || got[0].State != tt.state || !strings.HasSuffix(got[0].Found, tt.found) {
			t.Errorf("%s: got %+v, want %s: …%s", tt.name, got, tt.state, tt.found)
		}
	}
}
