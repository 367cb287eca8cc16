package relay

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestADeadExporterHidesMessagesOnlyOnOneOfSeveralPagers(t *testing.T) {
	testkit.Slow(t)
	const test = `
- name: pagers %s
  interval: 1m
  promql_expr_test: [{expr: %q, eval_time: 0s, exp_samples: [{labels: '{}', value: %d}]}]
  input_series:
  - {series: 'up{cluster="home", job="proxmox", instance="pve1:9921"}', values: '0'}
  - {series: 'quorate:instance_node{cluster="home", instance="pve1:9921", node="pve1"}', values: '1'}
  - {series: 'quorate:node_up{cluster="home", node="pve1"}', values: '1'}
`
	var text strings.Builder
	text.WriteString("tests:")
	for pagers, unread := range map[string]int{"": 1, "pve1": 0, "pve2": 0, "pve1 pve2": 1, "pve2 pve3 pve4": 0} {
		fmt.Fprintf(&text, test, pagers, "count("+unreadPagersQuery+") or vector(0)", unread)
		for node := range strings.FieldsSeq(pagers) {
			fmt.Fprintf(&text, `  - {series: 'quorate:pager_node{cluster="home", node=%q}', values: '1'}`+"\n", node)
		}
	}

	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
