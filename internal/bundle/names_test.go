package bundle

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestTheFirstMergeChoosesTheNames(t *testing.T) {
	const (
		shipped  = "--jobs= --metric-prefix="
		separate = "--jobs=proxmox,quorate-ceph --metric-prefix=quorate_compat_ --beside=node"
		targets  = "static_configs: [{targets: ['pve1:9921', 'pve2:9921', 'pve3:9921'], labels: {cluster: pve}}]"
		other    = "scrape_configs:\n- job_name: node\n"
	)
	merge := func(text string, isNew bool) MergedPrometheus {
		s := twoClusters()
		s.ChooseNames = isNew
		m, err := PrometheusFile{Text: []byte(text), Dir: "/p", BundleDir: "/p/quorate"}.Merge(s)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}

	for _, c := range []struct {
		text  string
		isNew bool
		want  string
	}{
		{"scrape_configs:\n- job_name: prometheus\n", true, shipped},
		{other, true, separate},
		{"scrape_config_files: [jobs/*.yml]\n", true, shipped},
		{other, false, shipped},
		{string(merge(other, false).Text), true, shipped},
		{string(merge(other, true).Text), true, separate},
		{other + "- {job_name: ceph, metrics_path: /ceph, " + targets + "}\n", true, shipped},
		{"scrape_configs:\n- {job_name: storage, metrics_path: /ceph, " + targets + "}\n", false, "--jobs=proxmox,quorate-ceph,ceph,storage --metric-prefix="},
	} {
		if s := merge(c.text, c.isNew).Settings; s.NameFlags() != c.want || s.ChooseNames {
			t.Errorf("got %s, want %s for\n%s", s.NameFlags(), c.want, c.text)
		}
	}
}

func TestNamesThatCannotWorkAreRefused(t *testing.T) {
	for _, s := range []Settings{
		{JobLabels: []string{"a", "a"}},
		{JobLabels: []string{`a"`}},
		{MetricPrefix: "1"},
		{MetricPrefix: "a", Beside: []metricname.Exporter{"nodes"}},
		{Beside: []metricname.Exporter{"node"}},
		{MountedAt: "relative"},
		{Clusters: []Cluster{{Name: "a", Nodes: []string{"a"}, Severity: "info"}}},
		{Clusters: []Cluster{{Name: "a", Nodes: []string{"a"}, Labels: map[string]string{"node": "x"}}}},
	} {
		if s.Validate() == nil {
			t.Errorf("%+v is accepted", s)
		}
	}
}

func rulesIn(t *testing.T, files map[string][]byte) (all []alerts.Rule) {
	t.Helper()
	for _, text := range files {
		var file struct{ Groups []alerts.Group }
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatal(err)
		}
		for _, g := range file.Groups {
			all = append(all, g.Rules...)
		}
	}
	return all
}

func TestNothingKeepsTheShippedNames(t *testing.T) {
	s := Settings{Clusters: twoClusters().Clusters, JobLabels: []string{"quorate"}, MetricPrefix: "quorate_compat_", Mimir: true}
	s.AlertsFile = writeFile(t, t.TempDir(), "a", `groups: [{name: own, rules: [{record: mine, expr: 'pve_up {id = "a",} + up{job = "proxmox"} + up + node_load1 + ceph_osd_up{job="ceph"}'}]}]`)
	content, err := Render(s)
	if err != nil || content.Warnings != nil {
		t.Fatal(err, content.Warnings)
	}

	const own = `quorate_compat_pve_up{id = "a", job=~"quorate|quorate-ceph"} + up{job="quorate"} + up + node_load1 + ceph_osd_up{job="ceph"}`
	if got := rulesIn(t, map[string][]byte{"": content.Rules["own.yaml"]})[0].Expr; got != own {
		t.Errorf("the user's rule is %s", got)
	}
	delete(content.Rules, "own.yaml")

	compatibleMetric := regexp.MustCompile("^" + metricname.CompatibleMetrics)
	for _, r := range rulesIn(t, content.Rules) {
		expr, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		if err != nil {
			t.Fatal(err)
		}
		for _, selector := range parser.ExtractSelectors(expr) {
			for _, m := range selector {
				if m.Name == model.MetricNameLabel && !strings.Contains(m.Value, ":") && compatibleMetric.MatchString(m.Value) {
					t.Errorf("%s%s reads %s", r.Alert, r.Record, m.Value)
				}
			}
		}
		if text := fmt.Sprint(r.Expr, r.Annotations); strings.Contains(text, `"proxmox`) || strings.Contains(text, "'proxmox") {
			t.Errorf("%s%s reads the job proxmox", r.Alert, r.Record)
		}
	}
	for name, text := range content.Dashboards {
		if !json.Valid(text) || strings.Contains(string(text), `\"proxmox`) || strings.Contains(string(text), "(pve_") {
			t.Errorf("%s is not valid, or has the shipped names", name)
		}
	}
}

func TestContainersGetTheirOwnPaths(t *testing.T) {
	s := Settings{MountedAt: "/in", Clusters: []Cluster{{Name: "a", Nodes: []string{"a"}, CAFile: "/host/quorate/ca.pem"}}}
	m, err := PrometheusFile{Text: []byte("global: {}\n"), Dir: "/host/prometheus", BundleDir: "/host/quorate"}.Merge(s)
	if text := string(m.Text); err != nil || strings.Contains(text, "/host") || !strings.Contains(text, "/in/rules/*.yaml") || !strings.Contains(text, "/in/ca.pem") {
		t.Errorf("%v\n%s", err, text)
	}

	files, err := Content{MountedAt: "/in"}.Files(false)
	if text := string(files["provisioning/dashboards/quorate.yaml"]); err != nil || !strings.Contains(text, "path: /in/dashboards") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestAlertsHaveTheWholeMessageAndTheLabelsOfTheirCluster(t *testing.T) {
	s := twoClusters()
	s.Clusters[0].Labels = map[string]string{"env": "prod", "team": "all"}
	s.Clusters[1].Severity = "warning"
	s.AlertsFile = writeFile(t, t.TempDir(), "a", "alerts: {CephOSDDown: {severity: critical, labels: {team: storage}}}")
	content, err := Render(s)
	if err != nil {
		t.Fatal(err)
	}

	probe := alerts.Rule{Alert: "A", Expr: "up"}
	for _, r := range rulesIn(t, content.Rules) {
		if r.Alert == "CephOSDDown" {
			probe.Labels = r.Labels
		}
		if r.Alert != "" && r.Labels["severity"] != "info" && !strings.HasSuffix(r.Annotations["description"], " First step: "+r.Annotations["first_step"]) {
			t.Errorf("%s lacks the first step", r.Alert)
		}
		// A default template prints each annotation, so none may be about the end of the fault.
		if len(r.Annotations) > 4 {
			t.Errorf("%s has the annotations %v", r.Alert, r.Annotations)
		}
		copiesLabels := strings.Contains(r.Expr, "without") && strings.Contains(r.Expr, "alertstate,")
		if copiesLabels && !(strings.Contains(r.Expr, " env,") && strings.Contains(r.Expr, " team,")) {
			t.Errorf("%s%s keeps the added labels", r.Alert, r.Record)
		}
	}

	dir := t.TempDir()
	rules, err := marshal("", map[string][]alerts.Group{"groups": {{Name: "g", Rules: []alerts.Rule{probe}}}})
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir, "rules.yaml", string(rules))
	promtool(t, "test", "rules", writeFile(t, dir, "test.yaml", `rule_files: [rules.yaml]
tests:
- interval: 1m
  input_series: [{series: 'up{cluster="pve"}', values: '1'}, {series: 'up{cluster="b"}', values: '1'}]
  alert_rule_test:
  - eval_time: 0m
    alertname: A
    exp_alerts:
    - exp_labels: {cluster: pve, subject: ceph, severity: critical, team: storage, env: prod}
    - exp_labels: {cluster: b, subject: ceph, severity: warning, team: storage}
`))
}
