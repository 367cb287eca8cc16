package acceptance

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabTheCoreAlone follows the shortest way of chapter 4: a scrape job without labels, a copy of core.yaml, and no bundle. Each
// incident must fire exactly one alert of its name. It must also fire that alert in a Prometheus that has the files of the last release.
func TestLabTheCoreAlone(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	l := newEmptyMachines(t, 1, 1, 1)
	w := startWorkstation(t, l, 4)
	buildByTheGuide(t, w, "  monitoring: {exporter: {install: true, secure: false}}") // the jobs that the manuals show have no login
	busy := lab.VMOptions{ID: 111, Name: "busy", Pool: "vm-pool", MemoryMiB: 96, WorkingSetPages: 16384, DirtyPagesPerMs: 2}
	if err := l.StartVM(t.Context(), 1, busy); err != nil {
		t.Fatal(err)
	}

	var times strings.Builder
	defer func() { keepTSDB(t, w, times.String()) }()
	reached := func(state string) {
		checkPanelsWithoutRules(t, w, state)
		fmt.Fprintln(&times, time.Now().Unix(), state)
	}
	released := monitorWithTheReleasedCore(t, w)
	incident := func(name, labels string, fault ...string) {
		t.Helper()
		alert := incidents.Named(name).Alert
		everFired := fmt.Sprintf("max_over_time(%s[1h])", ourAlert(alert))
		w.wantNoSeries(t, everFired)
		released.wantNoSeries(t, everFired)
		if err := l.Inject(t.Context(), fault[0], fault[1:]...); err != nil {
			t.Fatal(err)
		}

		firing := fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", %s}`, alert, labels)
		w.awaitSeries(t, firing)
		released.awaitSeries(t, firing)
		reached(name)
	}

	monitorWithTheCore(t, w)
	w.awaitSeries(t, "absent(ALERTS)")
	released.awaitSeries(t, `count(pve_cluster_quorum == 1) == 3 unless on () ALERTS`)
	reached("healthy")

	incident(incidents.MigrationStuck, `vmid="111"`, incidents.MigrationStuck)
	if err := l.Heal(t.Context(), incidents.MigrationStuck); err != nil {
		t.Fatal(err)
	}
	w.awaitSeries(t, "absent(ALERTS)")

	incident(incidents.PGsDegraded, `severity="warning"`, "host-down", "3")
	w.wantNoSeries(t, `max_over_time(ALERTS{alertstate="firing", severity="critical"}[1h])`)
	incident(incidents.FailoverFailed, `id="qemu/103", node="pve3"`, incidents.FailoverFailed)
	w.awaitSeries(t, ourAlert("NodeDown"))
	incident(incidents.QuorumLost, `severity="critical"`, "node-down", "2")
	w.awaitSeries(t, ourAlert("CephMonitorsUnreachable"))

	for _, i := range incidents.All() {
		w.wantNoSeries(t, fmt.Sprintf("count(max_over_time(%s[1h])) > 1", ourAlert(i.Alert)))
	}
	w.wantNoSeries(t, `max_over_time(ALERTS{alertname="NodeDown", alertstate="firing", node!="pve3"}[1h])`)
	w.awaitMessage(t, "#oncall", `\[FIRING:1\] ClusterQuorumLost`)
}

// withShortWaits changes one thing in a core.yaml: no alert waits for more than a minute.
func withShortWaits(core []byte) string {
	return regexp.MustCompile(`for: \d+m`).ReplaceAllString(string(core), "for: 1m")
}

// monitorWithTheCore gives Prometheus the configuration of the manual, without the label cluster, which the jobs of earlier releases lack.
func monitorWithTheCore(t *testing.T, w *workstation) {
	core, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "/etc/prometheus/core.yaml", withShortWaits(core))

	const alerting = "\nalerting: {alertmanagers: [{static_configs: [{targets: ['localhost:9093']}]}]}\n"
	job := strings.Replace(manualBlock(t, "04-prometheus.md", "The core alerts"), ", labels: {cluster: pve}", "", 1)
	w.write(t, "/etc/prometheus/prometheus.yml", job+alerting)
	w.reload(t, "prometheus")

	w.awaitSeries(t, `count(pve_cluster_quorum == 1) == 3`)
	w.awaitSeries(t, `count(ceph_osd_up == 1) == 9`)
	w.run(t, "quorate check --prometheus http://localhost:9090")
}

// monitorWithTheReleasedCore starts a Prometheus with the core.yaml of the last release, and with that release's job for the nodes.
// Nothing upgrades a user's copy of these. The queries of the returned workstation go to this Prometheus.
func monitorWithTheReleasedCore(t *testing.T, w *workstation) *workstation {
	released := startCorePrometheus(t, w, "released", "localhost:9091", checkOut(t, lastCommit), "docs/04-prometheus.md")
	released.awaitSeries(t, `count(up == 1) == 3`)
	return released
}

// startCorePrometheus starts a Prometheus with the core.yaml of a source tree, and the job that a page of that tree shows. The queries
// of the returned workstation go to it.
func startCorePrometheus(t *testing.T, w *workstation, name, address, source, page string) *workstation {
	core, err := os.ReadFile(filepath.Join(source, "alerts", alerts.CoreFile))
	if err != nil {
		t.Fatal(err)
	}

	dir := "/etc/prometheus/" + name
	w.shell(t, "mkdir "+dir, "")
	w.write(t, dir+"/core.yaml", withShortWaits(core))
	w.write(t, dir+"/prometheus.yml", testkit.CoreConfig(t, filepath.Join(source, page)))

	argv := []string{
		"/usr/bin/prometheus",
		"--config.file=" + dir + "/prometheus.yml",
		"--storage.tsdb.path=" + w.l.NodeDir(w.node) + "/" + name + "-tsdb",
		"--web.listen-address=" + address,
	}
	if err := w.l.StartDaemon(t.Context(), lab.Daemon{Node: w.node, Name: name + "-prometheus", Argv: argv}); err != nil {
		t.Fatal(err)
	}
	return &workstation{l: w.l, node: w.node, prometheus: address, began: w.began}
}

// keepTSDB copies the data of Prometheus into the new directory QUORATE_KEEP_TSDB, if that is set, with times as the file times.txt.
func keepTSDB(t *testing.T, w *workstation, times string) {
	dir := os.Getenv("QUORATE_KEEP_TSDB")
	if dir == "" {
		return
	}

	if err := w.l.StopDaemon(t.Context(), w.node, "prometheus", syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(w.l.NodeDir(w.node), "tsdb"))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "times.txt"), []byte(times), 0o600); err != nil {
		t.Fatal(err)
	}
}
