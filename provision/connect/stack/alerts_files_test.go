package stack_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
)

func alertsFileOf(cluster string) string { return "/etc/quorate/" + cluster + "/alerts.yaml" }

// withAlertsFile returns the settings of a run for a cluster whose exporter has an alerts file.
func (d *debian) withAlertsFile(name string, port int) stack.Settings {
	run := d.cluster(name, port, topic)
	run.AlertsFiles = map[string]string{name: alertsFileOf(name)}
	return run
}

// exampleOfTheManual returns the file in the section about the keys that belong to the rules.
func exampleOfTheManual(t *testing.T) string {
	t.Helper()
	page := string(must(os.ReadFile("../../../docs/guides/change-alerts.md")))
	found := regexp.MustCompile("(?s)## Change or add an alert\n.*?```yaml\n(.*?)```").FindStringSubmatch(page)
	if found == nil {
		t.Fatal("the section has no example")
	}
	return found[1]
}

// wantFiring lets promtool play the written rules for the clusters pve and lab. Each has a full storage, and a VM without free memory.
// want has the labels of the alerts that fire, by the time.
func (d *debian) wantFiring(file string, want map[string][]string) {
	d.t.Helper()
	var core struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal([]byte(d.read(file)), &core); err != nil {
		d.t.Fatal(err)
	}
	var played []alerts.Rule
	for _, g := range core.Groups {
		for _, r := range g.Rules {
			if r.Alert == "StorageNearFull" || r.Alert == "DatabaseMemoryHigh" {
				played = append(played, r)
			}
		}
	}
	dir := d.t.TempDir()
	rules := must(yaml.Marshal(map[string][]alerts.Group{"groups": {{Name: "played", Rules: played}}}))

	test := "rule_files: [rules.yaml]\nevaluation_interval: 1m\ntests:\n- interval: 1m\n  input_series:\n"
	for _, cluster := range []string{"pve", "lab"} {
		for series, value := range map[string]string{
			`quorate_alert_fault{alert="StorageNearFull", storage="nas"`: "0.99",
			`pve_memory_usage_bytes{id="qemu/103"`:                       "99",
			`pve_memory_size_bytes{id="qemu/103"`:                        "100",
		} {
			test += fmt.Sprintf("  - {series: '%s, job=\"proxmox\", cluster=%q}', values: %s+0x800}\n", series, cluster, value)
		}
	}
	test += "  promql_expr_test:\n"
	for at, firing := range want {
		test += "  - expr: group by (alertname, cluster, severity, team) (ALERTS{alertstate='firing'})\n    eval_time: " + at + "\n    exp_samples:\n"
		for _, labels := range firing {
			test += "    - {labels: '{" + labels + "}', value: 1}\n"
		}
	}

	for name, text := range map[string][]byte{"rules.yaml": rules, "test.yaml": []byte(test)} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			d.t.Fatal(err)
		}
	}
	if out, err := machine.Exec(d.t.Context(), "promtool", "test", "rules", filepath.Join(dir, "test.yaml")); err != nil {
		d.t.Errorf("%v\n%s", err, out)
	}
	if out, err := machine.Exec(d.t.Context(), "promtool", "check", "rules", "--lint-fatal", d.Path(file)); err != nil {
		d.t.Errorf("%v\n%s", err, out)
	}
}

// The alerts of the example in the manual, and the shipped one.
func storageAsShipped(cluster string) string {
	return `alertname="StorageNearFull", severity="warning", cluster="` + cluster + `"`
}

func storageAsChanged(cluster string) string {
	return `alertname="StorageNearFull", severity="critical", team="storage", cluster="` + cluster + `"`
}

func ownAlert(cluster string) string {
	return `alertname="DatabaseMemoryHigh", severity="warning", cluster="` + cluster + `"`
}

func TestEachKeyOfTheManualChangesWhatPrometheusSends(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	run := d.withAlertsFile("pve", 9921)
	d.connect(run)
	shipped := d.read(coreYAML)
	d.wantFiring(coreYAML, map[string][]string{"31m": {storageAsShipped("pve"), storageAsShipped("lab")}})

	d.write(alertsFileOf("pve"), exampleOfTheManual(t))
	d.connect(run)
	d.wantFiring(coreYAML, map[string][]string{
		"11h59m": {ownAlert("pve"), ownAlert("lab")},
		"12h1m":  {ownAlert("pve"), ownAlert("lab"), storageAsChanged("pve"), storageAsChanged("lab")},
	})
	d.wantReceivers("quorate-warning", "alertname=DatabaseMemoryHigh", "severity=warning", "quorate_rules=own")
	wantText(t, d.read(coreYAML), "quorate_rules: own")

	d.write(alertsFileOf("pve"), "alerts: {StorageNearFull: {threshold: 95}}\n")
	if d.connect(run); d.read(coreYAML) != shipped {
		t.Error("without such keys, the core differs from the shipped one")
	}
}

func TestTheFileOfOneClusterChangesNoAlertOfAnother(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	d.write(alertsFileOf("pve"), exampleOfTheManual(t))
	d.connect(d.withAlertsFile("pve", 9921))
	d.connect(d.withAlertsFile("lab", 9922))
	d.wantFiring(coreYAML, map[string][]string{
		"31m":   {ownAlert("pve"), storageAsShipped("lab")},
		"12h1m": {ownAlert("pve"), storageAsShipped("lab"), storageAsChanged("pve")},
	})

	d.remove("pve", 9921)
	wantNoText(t, d.read(coreYAML), "DatabaseMemoryHigh", "12h")
}

func TestTheFileChangesNoOtherClusterInTheUsersPrometheus(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	d.write(alertsFileOf("pve"), "alerts: {StorageNearFull: {severity: critical, labels: {team: storage}}, CephOSDSlow: {for: 1h}}\n")
	wantText(t, d.connect(d.withAlertsFile("pve", 9921)), "line 1: for: 1h of CephOSDSlow has no effect")
	d.wantFiring(coreYAML, map[string][]string{"16m": {storageAsChanged("pve"), storageAsShipped("lab")}})
}

func TestABrokenAlertsFileStopsTheRunBeforeAnyChange(t *testing.T) {
	d := newDebian(t).withTools()
	d.write(alertsFileOf("pve"), exampleOfTheManual(t))
	d.connect(d.withAlertsFile("pve", 9921))

	d.write(alertsFileOf("pve"), "alerts:\n  StorageNearFul: {for: 1h}\n")
	d.wantRefusal(d.withAlertsFile("lab", 9922), alertsFileOf("pve")+`, line 2: unknown alert "StorageNearFul"`)

	d.write(alertsFileOf("pve"), strings.Replace(exampleOfTheManual(t), "max by", "most by", 1))
	d.wantRefusal(d.withAlertsFile("pve", 9921), "promtool refuses a rule below groups in "+alertsFileOf("pve"))
}

func TestTheFileFollowsTheLabelOfAJobThatWasTakenOver(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus+`  - job_name: quorate
    static_configs:
      - {targets: ['localhost:9921'], labels: {cluster: pve}}
      - {targets: ['localhost:9931'], labels: {cluster: lab}}
      - {targets: ['localhost:9941'], labels: {cluster: lab}}
`)
	d.write(alertsFileOf("pve"), "alerts: {StorageNearFull: {severity: critical, labels: {team: storage}}}\n")
	for range 2 { // the second run finds the user's job as a comment
		d.connect(d.withAlertsFile("pve", 9931))
		d.wantFiring(coreYAML, map[string][]string{"16m": {storageAsShipped("pve"), storageAsChanged("lab")}})
	}

	d.wantRefusal(d.withAlertsFile("other", 9941), `the clusters pve and other both have the label cluster="lab"`)
}
