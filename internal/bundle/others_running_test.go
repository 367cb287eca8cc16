package bundle

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestARunningPrometheusShowsOnlyTheOtherExporters(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "prometheus", "prometheus")

	config := "global: {scrape_interval: 1s}\nscrape_configs:\n"
	for job, metrics := range map[string]string{
		"proxmox": "quorate_scrape_collector_success 1\npve_up 1\nceph_health_status 0\n",
		"hosts":   "node_network_carrier 1\nnode_network_mtu_bytes 1\nceph_daemon:ceph_osd_up:max 1\n",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, metrics) }))
		t.Cleanup(server.Close)
		config += fmt.Sprintf("- {job_name: %s, static_configs: [{targets: [%q]}]}\n", job, server.Listener.Addr())
	}

	dir := t.TempDir()
	address := testkit.Address(t)
	prometheus := exec.CommandContext(t.Context(), "prometheus", "--web.listen-address="+address, "--storage.tsdb.path="+dir,
		"--config.file="+writeFile(t, dir, "prometheus.yml", config))
	if err := prometheus.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = prometheus.Wait() })

	p := prom.Direct(address, "")
	p.Timeout = time.Minute
	testkit.Poll{Every: 200 * time.Millisecond, Limit: 2 * time.Minute}.Until(t, "both scrapes", func() bool {
		up, err := p.Query(t.Context(), "up == 1", time.Time{})
		return err == nil && len(up) == 2
	})

	want := Others{Exporters: []metricname.Exporter{metricname.NodeExporter}, JobLabels: []string{"hosts"}}
	if got, err := QueryOthers(t.Context(), p); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}
