package acceptance

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// mainJobGuests are added to the cluster file of the manual, which has no guests.
const mainJobGuests = `
  guests:
    - {vmid: 103, name: db1, node: pve3, memory: 1024, disks: [{bus: scsi0, storage: vm-pool, size: 1G}], ha: {state: started}}
    - {vmid: 200, name: web, node: pve1, memory: 128, disks: [{bus: scsi0, storage: vm-pool, size: 1G}]}
`

// TestLabTheMainJob follows the manual from empty machines to the messages about the three main incidents. The commands, the
// cluster file, and the names of metrics and alerts come from its text. Only Proxmox VE and Slack are simulated.
func TestLabTheMainJob(t *testing.T) {
	t.Parallel()
	incidents := manualIncidents(t)
	played := []string{"CephPGsDegraded", "ClusterQuorumLost", "HAFailoverFailed"}
	if listed := slices.Sorted(maps.Keys(incidents)); !slices.Equal(listed, played) {
		t.Fatalf("the table of chapter 4 has the alerts %v, but the test plays %v", listed, played)
	}

	l := newEmptyMachines(t, workstationPace, 1)
	w := startWorkstation(t, l, 4)
	buildByTheGuide(t, w, "")
	printed := w.run(t, "quorate setup --yes")
	pastePrintedJob(t, w, printed)
	wantLoginOnEachPath(t, w)
	monitorByChapter4(t, w)
	w.shortenWaits(t)
	migrateByChapter6(t, w)

	for alert, query := range incidents {
		w.awaitSeries(t, fmt.Sprintf("absent(%s)", query))
		w.wantNoSeries(t, fmt.Sprintf("max_over_time(%s[1h])", ourAlert(alert)))
	}
	incident := func(alert string, fault ...string) {
		t.Helper()
		if err := l.Inject(t.Context(), fault[0], fault[1:]...); err != nil {
			t.Fatal(err)
		}
		w.awaitSeries(t, incidents[alert])
		w.awaitSeries(t, ourAlert(alert))
	}

	incident("CephPGsDegraded", "host-down", "3")
	w.awaitMessage(t, "#ops", `(?s)Number of degraded PGs: 128\..*/runbooks/CephPGsDegraded`)
	w.awaitSeries(t, usersAlert("CephHealthError"))

	incident("HAFailoverFailed", "failover-failed")
	w.awaitMessage(t, "#oncall", `Failover of vm:103 \(db1\) from pve3 failed`)
	w.awaitMessage(t, "#oncall", `/runbooks/NodeDown`)
	w.awaitMessage(t, "#oncall", `disable it and start it again`)
	w.awaitSeries(t, usersAlert("NodeDown"))
	w.awaitMessage(t, "#core", `(?s)NodeDown.*pve3`)

	incident("ClusterQuorumLost", "node-down", "2")
	w.awaitMessage(t, "#oncall", `(?s)No quorum on pve1.*/runbooks/ClusterQuorumLost`)
	w.awaitSeries(t, usersAlert("ClusterQuorumLost"))

	// The user's rules have no severity, so their messages take the default route. No inhibition of ours may stop them.
	for _, alert := range []string{"HAMigrationFailed", "CephHealthError", "NodeDown", "ClusterQuorumLost"} {
		w.awaitMessage(t, "#ops", `\[FIRING:\d+\] `+alert)
	}
	w.wantNoSeries(t, "prometheus_rule_evaluation_failures_total > 0")
}

// ourAlert is a query for a firing alert of Quorate.
func ourAlert(name string) string {
	return fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", subject!=""}`, name)
}

// usersAlert is a query for a firing alert of the user's own rules. Some of them have the same names as ours.
func usersAlert(name string) string {
	return fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", subject=""}`, name)
}

// buildByTheGuide builds the cluster of the example in the guide. monitoring is a further section of its file.
func buildByTheGuide(t *testing.T, w *workstation, monitoring string) {
	const page = "guides/build-cluster.md"
	labAddresses := strings.NewReplacer(
		"192.168.1.1,", "10.77.0.254,", "192.168.1.0/", "10.77.0.0/", "192.168.1.1", "10.77.0.",
		"10.10.10.0/", "10.77.1.0/", "10.10.10.1", "10.77.1.")
	file := manualBlock(t, page, "Build a cluster") + "\n" + monitoring + mainJobGuests
	w.write(t, "cluster.yaml", labAddresses.Replace(file))

	// These flags answer the questions that a person gets at a terminal.
	answers := strings.NewReplacer(" plan", " plan --accept-new-host-keys", " apply", " apply --yes")
	for _, command := range manualLines(t, page, "Dry run and build") {
		w.run(t, answers.Replace(command))
	}

	if again := w.run(t, "quorate provision apply --yes"); !strings.Contains(again, "Nothing to change.") {
		t.Error("the second apply has changed something")
	}
}

// monitorByChapter4 adds the cluster to the Prometheus and the Alertmanager of the workstation.
func monitorByChapter4(t *testing.T, w *workstation) {
	for _, command := range manualCommands(t) {
		if units, reloads := strings.CutPrefix(command, "systemctl reload "); reloads {
			w.reload(t, strings.Fields(units)...)
			continue
		}
		w.run(t, strings.Replace(command, "--cluster pve ", "--cluster home ", 1))
	}
	w.awaitMessage(t, "#oncall", "(?i)test")

	w.awaitSeries(t, `count(pve_cluster_quorum == 1) == 3`)
	w.awaitSeries(t, `count(count by (ceph_daemon) (ceph_osd_up == 1)) == 3`)
	w.awaitSeries(t, `node_network_carrier{job="node"}`)
	w.wantNoSeries(t, `node_network_carrier{job!="node"}`)
}

// migrateByChapter6 makes a live migration of a real VM that fails, and one that succeeds.
func migrateByChapter6(t *testing.T, w *workstation) {
	if err := w.l.StartVM(t.Context(), 1, lab.VMOptions{ID: 200, Name: "web", Pool: "vm-pool"}); err != nil {
		t.Fatal(err)
	}

	cancelled, err := w.l.Migrate(t.Context(), 200, 2, lab.MigrateOptions{Bandwidth: 1 << 20, CancelAfter: time.Second})
	if err != nil || cancelled.Status != lab.MigrationProblems {
		t.Fatalf("the cancelled migration ended with %q: %v", cancelled.Status, err)
	}
	w.awaitSeries(t, usersAlert("HAMigrationFailed"))

	w.run(t, manualLines(t, "guides/operate.md", "Migrate a guest")[0])
	w.awaitSeries(t, `pve_guest_info{id="qemu/200", node="pve3"}`)
	w.awaitSeries(t, `qemu_migration_downtime_seconds_count == 1`)
}
