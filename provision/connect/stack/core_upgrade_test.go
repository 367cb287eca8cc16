package stack_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheOldCoreStaysWhileAnotherExporterIsTooOldForTheNewOne(t *testing.T) {
	testkit.Slow(t)
	var version atomic.Int32
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "quorate_source_up{source=\"pve\"} 1\nquorate_core_metrics_version %d\n", version.Load())
	}))
	defer other.Close()
	address := other.Listener.Addr().String()

	d := newDebian(t)
	d.hasDaemons = true
	d.write(coreYAML, releasedCore())
	d.installTheirs(alertmanager, "route: {receiver: team}\nreceivers: [{name: team, webhook_configs: [{url: '"+other.URL+"'}]}]\n")
	d.write("/etc/prometheus/mine.yml", "groups: [{name: mine, rules: [{alert: Never, expr: up > 1}]}]\n") // so no run restarts Prometheus
	d.installTheirs(prometheus, `alerting: {alertmanagers: [{static_configs: [{targets: ['ALERTMANAGER']}]}]}
rule_files: [core.yaml, mine.yml]
scrape_configs:
  - {job_name: quorate, scrape_interval: 1s, static_configs: [{targets: ['`+address+`'], labels: {cluster: lab}}]}
`)
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: 3 * time.Minute}
	setVersion := func(v int32) {
		version.Store(v)
		poll.Until(t, "a scrape of that version", func() bool {
			found, _ := prom.Direct(d.address(prometheus), "").Query(t.Context(), fmt.Sprint("quorate_core_metrics_version == ", v), time.Time{})
			return len(found) > 0
		})
	}

	setVersion(collector.CoreMetricsVersion - 1)
	run := d.cluster("pve", testkit.Port(t))
	wantText(t, d.connect(run), "core.yaml stays, because most alerts of the new one could not fire for "+address)
	if d.read(coreYAML) != releasedCore() {
		t.Error("core.yaml was replaced")
	}

	setVersion(collector.CoreMetricsVersion)
	if plan, _, _ := d.apply(run, 0); !strings.Contains(plan, "write "+coreYAML) {
		t.Errorf("the next run does not replace core.yaml:\n%s", plan)
	}
}
