package relay

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAStopOfPrometheusOrOfAnExporterIsNoEndOfAnAlert(t *testing.T) {
	testkit.Slow(t)
	test := fmt.Sprintf(`tests:
  - interval: 1m
    input_series:
      - {series: 'ALERTS{alertname="A",alertstate="firing",node="returned"}', values: 1x4 stale _ 1x22}
      - {series: 'ALERTS{alertname="A",alertstate="firing",node="stopped"}', values: 1x4 _x10 1x14}
      - {series: 'ALERTS{alertname="A",alertstate="firing",node="rebooted"}', values: 1x19 stale _ _ 1x6}
      - {series: 'up{job="proxmox",instance="rebooted"}', values: 1x19 0 0 1x7}
    promql_expr_test:
      - expr: %q
        eval_time: 29m
        exp_samples: [{labels: '{alertname="A",alertstate="firing",node="returned"}', value: 405}]
`, fmt.Sprintf(lastEnds, "A"))
	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, []byte(test), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), testkit.Program(t, "promtool", "prometheus"), "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
