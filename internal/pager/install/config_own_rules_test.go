package install

import (
	"slices"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

func TestAMetricThatNoPagerHasIsNamed(t *testing.T) {
	own, err := alertconfig.Parse([]byte(`groups:
  - name: own
    rules:
      - record: my:used
        expr: pve_memory_used_bytes / pve_memory_size_bytes
      - {record: b, expr: 'sum by (ceph_daemon) (my:used{pve_x="pve_y"}) + quorate:node_up + go_goroutines + node_load1 OR up or ALERTS or pveup > 1e3'}
`))
	if err != nil {
		t.Fatal(err)
	}
	got, err := Config{Alerts: own}.UnknownMetrics()
	want := []string{
		"/etc/pve/quorate-alerts.yaml, line 5: the pagers have no metric pve_memory_used_bytes (did you mean pve_memory_usage_bytes?)",
		"/etc/pve/quorate-alerts.yaml, line 6: the pagers have no metric node_load1",
		"/etc/pve/quorate-alerts.yaml, line 6: the pagers have no metric pveup (did you mean pve_up?)",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestTheMetricsOfAnExpressionAreThoseThatPrometheusFinds(t *testing.T) {
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range groups {
		for _, r := range g.Rules {
			expr, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
				if v, ok := n.(*parser.VectorSelector); ok && v.Name != "" && !slices.Contains(want, v.Name) {
					want = append(want, v.Name)
				}
				return nil
			})
			if got := MetricsIn(r.Expr); !slices.Equal(got, want) {
				t.Errorf("%s%s: got %q, want %q", r.Alert, r.Record, got, want)
			}
		}
	}
}
