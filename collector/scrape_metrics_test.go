package collector

import (
	"errors"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

// scraped is a Collector as a prometheus.Gatherer. Another error than wantErr fails the test.
type scraped struct {
	t       testing.TB
	collect Collector
	wantErr error
}

func (s scraped) Gather() ([]*dto.MetricFamily, error) {
	var m Metrics
	if err := s.collect(s.t.Context(), &m); !errors.Is(err, s.wantErr) {
		s.t.Errorf("the collector returned %v, want %v", err, s.wantErr)
	}
	return m.Gather()
}

// lines is the text format without comments.
func (s scraped) lines() []string {
	s.t.Helper()
	families, err := s.Gather()
	if err != nil {
		s.t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(strings.TrimSpace(text(s.t, families)), "\n"), func(l string) bool { return strings.HasPrefix(l, "#") })
}

func text(t testing.TB, families []*dto.MetricFamily) string {
	t.Helper()
	var b strings.Builder
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(&b, f); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}

func built(t testing.TB, s Spec, src Sources) Collector {
	t.Helper()
	c, err := s.New(src)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestASampleThatCannotBeExportedCostsItselfOnly(t *testing.T) {
	f := newCounter("x_total", "X.", "node", "id")
	for name, c := range map[string]struct{ ids, want, err string }{
		"all good":                  {"b a", "x_total{id=\"a\",node=\"n\"} 1\nx_total{id=\"b\",node=\"n\"} 0\n", ""},
		"twice the same labels":     {"b a b", "x_total{id=\"a\",node=\"n\"} 1\nx_total{id=\"b\",node=\"n\"} 0\n", "twice"},
		"a label that is not UTF-8": {"\xff a", "x_total{id=\"a\",node=\"n\"} 1\n", "not UTF-8"},
	} {
		t.Run(name, func(t *testing.T) {
			var m Metrics
			for i, id := range strings.Fields(c.ids) {
				m.Add(f, float64(i), "n", id)
			}
			families, err := m.Gather()
			if _, series, _ := strings.Cut(text(t, families), "counter\n"); series != c.want {
				t.Errorf("got\n%s\nwant\n%s", series, c.want)
			}
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("error %v, want %q", err, c.err)
			}
		})
	}
}
