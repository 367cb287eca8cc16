package collector

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// The compiler does not find a constant that only readers use, such as that of a PG state, whose name the collector composes.
func TestEachMetricNameIsDescribedByACollector(t *testing.T) {
	families := SelfFamilies()
	for _, s := range Specs() {
		families = append(families, s.Families...)
	}

	for identifier, name := range testkit.MetricNames(t, "..") {
		if !slices.ContainsFunc(families, func(f *Family) bool { return f.Name == name }) {
			t.Errorf("metricname.%s is %q, but no collector has this metric", identifier, name)
		}
	}
}
