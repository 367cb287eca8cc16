package relay

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A drill removes its VM before the message about the return of the node. At 4m the cluster has no guests, and at 5m they cannot be read.
func TestADeletedGuestIsNotReportedAsOff(t *testing.T) {
	if testing.Short() {
		t.Skip("needs promtool")
	}
	const test = `tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",node="pve3"}', values: 90x5}
      - {series: 'quorate:guest_off{cluster="a",node="pve3",id="qemu/100"}', values: 1 1 stale}
      - {series: 'quorate:guest_off{cluster="a",node="pve3",id="qemu/101"}', values: 1 1 stale}
      - {series: 'quorate:guest_listed{cluster="a",node="pve3",id="qemu/100"}', values: 1 1 stale}
      - {series: 'quorate:guest_listed{cluster="a",node="pve3",id="qemu/101"}', values: 1 1 1 1 stale}
      - {series: 'quorate:node_online{cluster="a",node="pve3"}', values: 1x2 stale 1 stale}
    promql_expr_test:
      - expr: %[1]q
        eval_time: 3m
        exp_samples: [{labels: '{id="qemu/101"}', value: 1}]
      - expr: %[1]q
        eval_time: 4m
        exp_samples: []
      - expr: %[1]q
        eval_time: 5m
        exp_samples: [{labels: '{id="qemu/100"}', value: 1}, {labels: '{id="qemu/101"}', value: 1}]
`
	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, test, fmt.Sprintf(guestsNotBack, "a", 0, 330)), 0o600); err != nil {
		t.Fatal(err)
	}

	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
