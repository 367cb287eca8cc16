package bundle

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/packaging"
)

func twoClusters() Settings {
	return Settings{Clusters: []Cluster{
		{Name: "pve", Nodes: []string{"pve1", "pve2", "pve3"}},
		{Name: "b", Nodes: []string{"b1", "2001:db8::2"}, CAFile: "ca.pem"},
	}}
}

func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	file := filepath.Join(dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func promtool(t *testing.T, args ...string) {
	t.Helper()
	testkit.Program(t, "promtool", "prometheus")
	if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestLinksLeadToANodeThatRuns(t *testing.T) {
	checkLinks(t, twoClusters(), "http://pve1:9921", "https://n2:9921")
	checkLinks(t, Settings{JobLabels: []string{"mine"}}, "http://NODE:9921", "http://n2:9921")
}

func TestLinksDoNotGrowWithTheClusters(t *testing.T) {
	s := twoClusters()
	want, _, err := s.linkBases()
	if err != nil {
		t.Fatal(err)
	}

	s.Clusters = append(s.Clusters, Cluster{Name: "c", Nodes: []string{"c1"}}, Cluster{Name: "d", Nodes: []string{"d1"}, CAFile: "ca.pem"})
	if got, _, err := s.linkBases(); got != want || err != nil {
		t.Errorf("with four clusters, the link has %d bytes instead of %d: %v", len(got), len(want), err)
	}
}

func TestRulesKeepTheirComments(t *testing.T) {
	content, err := Render(twoClusters())
	if text := string(content.Rules["quorum.yaml"]); err != nil || !strings.Contains(text, "\n      # ") || strings.Count(text, "# Written by") != 1 {
		t.Errorf("%v\n%.1000s", err, text)
	}
}

func checkLinks(t *testing.T, s Settings, allLost, otherCluster string) {
	t.Helper()
	content, err := Render(s)
	if err != nil {
		t.Fatal(err)
	}
	link := ""
	record := ""
	for name, text := range content.Rules {
		var file struct{ Groups []alerts.Group }
		if err := yaml.Unmarshal(text, &file); err != nil || strings.Contains(string(text), manual.SourceURL) {
			t.Fatalf("%s is not valid, or links to the source: %v", name, err)
		}
		for _, g := range file.Groups {
			for _, r := range g.Rules {
				if r.Record == firstExporterRecord {
					record = fmt.Sprintf("{record: %q, expr: %q}, ", r.Record, r.Expr)
				}
				if r.Alert == "NodeDown" {
					link = r.Annotations["runbook_url"]
				}
			}
		}
	}
	tests := "rule_files: [rules.yaml]\ntests:\n"
	for _, c := range []struct{ name, cluster, up, member, want string }{
		{"the first is lost", "pve", "01", "01", "http://n2:9921"},
		{"the second is lost", "pve", "10", "10", "http://n1:9921"},
		{"the scrape of the first has not failed yet", "pve", "11", "01", "http://n2:9921"},
		{"the scrape of the second has not failed yet", "pve", "11", "10", "http://n1:9921"},
		{"no quorum", "pve", "01", "__", "http://n2:9921"},
		{"the exporter of the member is down", "pve", "01", "10", "http://n2:9921"},
		{"all are lost", "pve", "00", "__", allLost},
		{"an unknown cluster is lost", "c", "00", "__", allLost},
		{"the other cluster", "b", "01", "01", otherCluster},
	} {
		tests += "- name: " + c.name + "\n  interval: 1m\n  input_series:\n"
		for i := range 2 {
			tests += fmt.Sprintf(`  - {series: 'up{job=%[5]q,cluster=%[1]q,instance="n%[2]d:9921"}', values: '_ %[3]c'}
  - {series: 'quorate:instance_node{cluster=%[1]q,instance="n%[2]d:9921",node="n%[2]d"}', values: '_ 1'}
  - {series: 'quorate:node_up{cluster=%[1]q,node="n%[2]d"}', values: '_ %[4]c'}
`, c.cluster, i+1, c.up[i], c.member[i], s.Names().NodeJob)
		}
		tests += fmt.Sprintf("  alert_rule_test: [{eval_time: 1m, alertname: A, exp_alerts: [{exp_labels: {cluster: %s}, exp_annotations: {link: %q}}]}]\n",
			c.cluster, c.want+"/runbooks/NodeDown")
	}
	dir := t.TempDir()
	writeFile(t, dir, "rules.yaml", fmt.Sprintf("groups: [{name: g, rules: [%s{alert: A, expr: group by (cluster) (up), annotations: {link: %q}}]}]", record, link))
	promtool(t, "test", "rules", writeFile(t, dir, "test.yaml", tests))
}

func TestPrometheusAcceptsTheMergedFile(t *testing.T) {
	dir := t.TempDir()
	s := twoClusters()
	s.ChooseNames = true
	content, err := Render(s.WithBeside(metricname.Exporters()))
	if err != nil {
		t.Fatal(err)
	}
	files, err := content.Files(false)
	if err == nil {
		_, err = WriteFiles(dir+"/quorate", files, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	const global = "global: # ours\n  scrape_interval: 60s\n  scrape_timeout: 45s\n  external_labels: {cluster: office}\n"
	f := PrometheusFile{Dir: dir, BundleDir: dir + "/quorate", Text: []byte(global + `scrape_configs:
- job_name: proxmox
  static_configs: [{targets: ['pve1:9283']}]
`)}
	m, err := f.Merge(s)
	merged := m.Text
	if err != nil || !strings.HasPrefix(string(merged), global) || !strings.Contains(string(merged), `"quorate/rules/*.yaml"`) || m.Notes != nil {
		t.Fatalf("%v, %v\n%s", err, m.Notes, merged)
	}
	if removed, err := RemoveFromPrometheus(merged, nil); err != nil || string(removed) != string(f.Text) {
		t.Errorf("removal: %v\n%s", err, removed)
	}

	f.Text = merged
	if again, err := f.Merge(m.Settings); err != nil || string(again.Text) != string(merged) {
		t.Errorf("second run: %v\n%s", err, again.Text)
	}
	promtool(t, "check", "config", "--lint=none", writeFile(t, dir, "prometheus.yml", string(merged)))
}

func TestMergeNeverScrapesOrEvaluatesTwice(t *testing.T) {
	examples, err := glob.Read(packaging.Examples(), packaging.Prometheus)
	if err != nil {
		t.Fatal(err)
	}
	example := string(examples["prometheus.yml"])
	for _, c := range []struct {
		text, refusal string
		jobs          int
	}{
		{text: example, jobs: 4},
		{text: "rule_files: [quorate/rules/*]\nscrape_config_files: [./quorate/scrape.yaml]\n"},
		{text: strings.ReplaceAll(example, "cluster: pve", "cluster: old"), refusal: "already scrapes pve1:9921"},
		{text: strings.ReplaceAll(example, "    params:", "    scheme: https\n    params:"), refusal: "already scrapes pve1:9921"},
		{text: example + "    sample_limit: 9\n", refusal: `"ceph" already scrapes`},
		{text: "scrape_configs:\n- {job_name: proxmox, metrics_path: /pve}\n", refusal: `line 2: your job "proxmox"`},
		{text: "route: {receiver: a}\n", refusal: "give your prometheus.yml"},
	} {
		f := PrometheusFile{Text: []byte(c.text), Dir: "/etc/prometheus", BundleDir: "/etc/prometheus/quorate"}
		m, err := f.Merge(twoClusters())
		merged := m.Text
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("got %v, want %s", err, c.refusal)
			}
			continue
		}
		var got struct {
			Rules []string `yaml:"rule_files"`
			Jobs  []Job    `yaml:"scrape_configs"`
		}
		if err != nil || yaml.Unmarshal(merged, &got) != nil || len(got.Rules) != 1 || len(got.Jobs) != c.jobs {
			t.Errorf("%v\n%s", err, merged)
		}
	}
}

func TestAReplacedJobForCephKeepsItsLabel(t *testing.T) {
	f := PrometheusFile{Dir: "/etc/prometheus", BundleDir: "/etc/prometheus/quorate", Text: []byte(`scrape_configs:
- job_name: ceph
  metrics_path: /ceph
  static_configs: [{targets: ['pve1:9921', 'pve2:9921', 'pve3:9921'], labels: {cluster: pve}}]
`)}
	s := twoClusters()
	for run := range 2 {
		m, err := f.Merge(s)
		merged := m.Text
		for _, want := range []string{"{cluster: pve, job: ceph}", "{cluster: pve, job: proxmox}", "{cluster: b, job: quorate-ceph}"} {
			if err != nil || !strings.Contains(string(merged), want) {
				t.Fatalf("run %d lacks %s: %v\n%s", run, want, err, merged)
			}
		}
		f.Text = merged
		s.Clusters[0].Nodes = append(s.Clusters[0].Nodes, "pve4")
	}
}

func TestRemovalGivesBackAReplacedJob(t *testing.T) {
	const original = `scrape_configs:
  - job_name: ceph
    metrics_path: /ceph
    static_configs: [{targets: ['pve1:9921', 'pve2:9921', 'pve3:9921'], labels: {cluster: pve}}]
`
	m, err := PrometheusFile{Text: []byte(original), Dir: "/p", BundleDir: "/p/quorate"}.Merge(twoClusters())
	if err != nil {
		t.Fatal(err)
	}
	for _, backup := range [][]byte{nil, []byte(original)} {
		if got, err := RemoveFromPrometheus(m.Text, backup); err != nil || string(got) != original {
			t.Errorf("%v\n%s", err, got)
		}
	}

	withOwnRules := strings.Replace(string(m.Text), "rule_files:\n", "rule_files:\n  - own.yml\n", 1)
	if _, err := RemoveFromPrometheus([]byte(withOwnRules), nil); err == nil || !strings.Contains(err.Error(), "move them there") {
		t.Errorf("got %v", err)
	}
}
