package alerts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/testkit"
)

// endsByItself are the alerts that may end without a healthy value, and why. All others stay until one is
// seen, or until the cluster is taken out of Prometheus.
var endsByItself = map[string]string{
	"BackupFailed":            "tells of the past day",
	"HAMigrationFailed":       "tells of the past minutes",
	"MigrationFailing":        "tells of the past hour",
	"HAFailoverFailed":        "tells of the past minutes",
	"CorosyncTokenLosses":     "tells of the past minutes",
	"CorosyncStarved":         "tells of the past minutes",
	"MigrationLongPause":      "tells of the past minutes",
	"MigrationNotConverging":  "a migration without a source is over",
	"VMPausedAfterMigration":  "a VM without a node is not paused but off, and NodeDown says so",
	"VMStoppedByError":        "a VM without a node is not stopped but off, and NodeDown says so",
	"StandaloneNodeDown":      "up is there as long as the target is",
	"CephHealthMuted":         "nobody is told",
	"CorosyncLinkSharesFault": "sends no message",
	"CephDaemonsAway":         "sends no message",
	"NodeAway":                "nobody is told",
	"QuorateNoTargets":        "is about the absence itself",
	"QuorateDown":             "up is there as long as the target is",
	"QuorateSourceDown":       "without an exporter it is QuorateDown or NodeDown",
	"QuorateSourceStuck":      "without an exporter it is QuorateDown or NodeDown",
	"QuorateCollectorFailing": "without an exporter it is QuorateDown or NodeDown",
	"QuorateFactsOld":         "without an exporter it is QuorateDown or NodeDown",
	"GuestRestartLoop":        "counts the restarts of the last 30 minutes",
	"GuestStillDown":          "without the API it is QuorateSourceDown",
	"QuorateLinksNotMeasured": "nobody is told",
	"QuorateClustersMixed":    "is about the configuration of Prometheus",
	"DiskHot":                 "stays while the exporter of its own node does not answer, see hardware-ends_test.yaml",
	"TemperatureCritical":     "stays while the exporter of its own node does not answer, see hardware-ends_test.yaml",
	"TemperatureUnusual":      "stays while the exporter of its own node does not answer, see hardware-ends_test.yaml",

	"NodeRebootedUnexpectedly": "tells of the past hour",
	"WatchdogNearlyExpired":    "tells of the past hour",

	"QuorateScrapeIntervalTooLong": "is about the configuration of Prometheus, and also counts scrapes that fail",

	"DisksNotRead": "without an exporter it is QuorateDown or NodeDown",
}

// recordedAlert matches the expression of an alert whose state is a recorded series.
var recordedAlert = regexp.MustCompile(`^last_over_time\(([\w:]+)\[10s\]\)$`)

// Each alert fires, then all nodes go dark. It has to go on, and to end when all is well again, or when the
// targets are taken away. Each has a cluster of its own, named after it.
func TestAlertsEndOnlyWhenSomethingSaysSo(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	for name := range endsByItself {
		if !slices.ContainsFunc(alertRules(t), func(a located) bool { return a.Alert == name }) {
			t.Errorf("there is no alert %s", name)
		}
	}
	type series struct {
		Series string `yaml:"series"`
		Values string `yaml:"values"`
	}
	type sample struct {
		Labels string `yaml:"labels"`
		Value  int    `yaml:"value"`
	}
	type check struct {
		Expr string   `yaml:"expr"`
		At   string   `yaml:"eval_time"`
		Want []sample `yaml:"exp_samples"`
	}
	var inputs []series
	var checks []check
	put := func(cluster, name, labels, values string) {
		inputs = append(inputs, series{fmt.Sprintf(`%s{cluster=%q,job="proxmox",instance="pve1:9921"%s}`, name, cluster, labels), values})
	}
	for _, a := range alertRules(t) {
		if endsByItself[a.Alert] != "" {
			continue
		}
		labels := ""
		for name, value := range firingLabels(t, a.Alert) {
			if !slices.Contains([]string{"cluster", "guests", "quorum"}, name) {
				labels += fmt.Sprintf(",%s=%q", name, value)
			}
		}
		own := a.Alert + a.Labels["guests"] + a.Labels["quorum"]
		for _, cluster := range []string{own, own + " given up"} {
			fired := series{fmt.Sprintf(`ALERTS{cluster=%q,alertname=%q,alertstate="firing"%s}`, cluster, a.Alert, labels), "1x12"}
			if memory := recordedAlert.FindStringSubmatch(a.Expr); memory != nil {
				fired = series{fmt.Sprintf(`%s{cluster=%q,node="pve1"}`, memory[1], cluster), "0"}
			}
			inputs = append(inputs, fired)
			look := func(at string, want ...sample) {
				checks = append(checks, check{fmt.Sprintf(`group(ALERTS{cluster=%q,alertname=%q,alertstate="firing"})`, cluster, a.Alert), at, want})
			}
			look("10m", sample{"{}", 1})
			look("15m")
		}
		put(own+" given up", "up", "", "0x40 stale")
		put(own, "up", "", "0x40 1x40")
		for _, healthy := range []string{
			"pve_cluster_quorum", "corosync_quorate", "pve_ha_quorate", `corosync_member_up ,node="pve1",node_id="1"`, `pve_up ,id="cluster/a"`,
			`pve_storage_info ,id="storage/pve1/local",node="pve1",storage="local"`, `pve_up ,id="storage/pve1/local"`,
			`quorate_source_up ,source="pve"`, `quorate_source_up ,source="ceph"`, `quorate_source_up ,source="ceph_mgr"`, `ceph_mon_quorum_status ,ceph_daemon="mon.pve1"`,
			`ceph_osd_up ,ceph_daemon="osd.0"`, `ceph_pg_total ,pool_id="1"`, `ceph_pg_active ,pool_id="1"`, `ceph_pg_clean ,pool_id="1"`,
			`pve_node_info ,id="node/pve1",name="pve1"`, "quorate_backup_timestamp_seconds", "quorate_ceph_backfillfull_ratio",
			`quorate_scrape_collector_success ,collector="disk"`, `quorate_disk_state ,node="pve1",serial="new",state="ok"`,
			`quorate_disk_state ,node="pve2",serial="new",state="ok"`, `quorate_pools_read_timestamp_seconds ,node="pve1"`,
		} {
			name, labels, _ := strings.Cut(healthy, " ")
			put(own, name, labels, "_x41 1x40")
		}
		for _, none := range []string{"ceph_health_status", "ceph_num_objects_degraded", "ceph_pg_stale", "pve_not_backed_up_total"} {
			put(own, none, "", "_x41 0x40")
		}
	}
	// What takes hours need not take them here.
	groups := loaded(t)
	var order []string
	for _, g := range groups {
		order = append(order, g.Name)
		for i := range g.Rules {
			if g.Rules[i].For != "" {
				g.Rules[i].For = "30s"
			}
		}
	}
	dir := t.TempDir()
	write := func(name string, content any) string {
		text, err := yaml.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	rules := write("rules.yaml", map[string]any{"groups": groups})
	file := write("test.yaml", map[string]any{
		"rule_files": []string{rules}, "evaluation_interval": "30s", "group_eval_order": order,
		"tests": []any{map[string]any{"interval": "15s", "input_series": inputs, "promql_expr_test": checks}},
	})
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%.20000s", err, out)
	}
}

// firingLabels are those with which the alert fires in its own test.
func firingLabels(t *testing.T, alert string) map[string]string {
	t.Helper()
	for _, u := range unitTests(t) {
		for _, test := range u.Tests {
			for _, a := range test.Alerts {
				if a.Name == alert && len(a.Expected) > 0 && !strings.Contains(u.file, "copied") {
					return a.Expected[0].Labels
				}
			}
		}
	}
	t.Errorf("%s fires in no test", alert)
	return nil
}
