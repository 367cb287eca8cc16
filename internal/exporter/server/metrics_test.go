package server

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

func named(names ...string) prometheus.GathererFunc {
	return func() ([]*dto.MetricFamily, error) {
		var out []*dto.MetricFamily
		for _, n := range names {
			out = append(out, &dto.MetricFamily{Name: &n})
		}
		return out, nil
	}
}

func TestGatherersAreJoinedByName(t *testing.T) {
	families, err := mergedGatherer{named("b", "d"), named("a", "c")}.Gather()
	if got := familyNames(families); got != "a b c d" || err != nil {
		t.Errorf("%s, %v", got, err)
	}
	families, err = mergedGatherer{named("a", "b"), named("b", "c")}.Gather()
	if got := familyNames(families); got != "a b c" || err == nil || !strings.Contains(err.Error(), "b exists twice") {
		t.Errorf("a name twice: %s, %v", got, err)
	}
}

func familyNames(families []*dto.MetricFamily) string {
	var out []string
	for _, f := range families {
		out = append(out, f.GetName())
	}
	return strings.Join(out, " ")
}
