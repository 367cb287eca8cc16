package bundle

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

const nodeExporterJob = "scrape_configs:\n- {job_name: node, static_configs: [{targets: ['a:9100']}]}\n"

func mustMerge(t *testing.T, f PrometheusFile, s Settings) MergedPrometheus {
	t.Helper()
	f.BundleDir = f.Dir + "/quorate"
	s.Clusters = twoClusters().Clusters
	m, err := f.Merge(s)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestEachExporterIsDecidedApart(t *testing.T) {
	const onlyOurs = "proxmox,quorate-ceph" // without "ceph", which the user can add later
	dir := t.TempDir()
	writeFile(t, dir, "targets.json", `[{"targets": ["a:9633"]}]`)
	writeFile(t, dir, "more.yml", "scrape_configs: [{job_name: proxmox, metrics_path: /pve}]")

	for _, c := range []struct {
		job, beside, jobs, assumed string
		running                    Others
	}{
		{job: "{job_name: ceph-hosts, static_configs: [{targets: ['a:9100', '[::1]:9100']}]}", beside: "node", jobs: onlyOurs},
		{job: "{job_name: a, static_configs: [{targets: ['a:9100', 'a:9283']}]}", beside: "ceph,node", jobs: onlyOurs},
		{job: "{job_name: ceph, static_configs: [{targets: ['a:9283']}]}", beside: "ceph", jobs: onlyOurs},
		{job: "{job_name: pve, metrics_path: /pve}", beside: "pve", jobs: onlyOurs},
		{job: "{job_name: a, static_configs: [{targets: ['a:9100'], labels: {job: proxmox}}]}", beside: "node", jobs: "quorate,quorate-ceph"},
		{job: "{job_name: a, relabel_configs: [{target_label: __address__, replacement: '${1}:9100'}]}", beside: "node", jobs: onlyOurs},
		{job: "{job_name: a, file_sd_configs: [{files: ['*.json']}]}", beside: "smartctl", jobs: onlyOurs},
		{job: "{job_name: prometheus}\nscrape_config_files: [more.yml]", beside: "pve", jobs: "quorate,quorate-ceph"},
		{job: "{job_name: prometheus}\nscrape_config_files: [absent.yml]", assumed: "cannot be read here"},
		{job: "{job_name: ceph-ping, metrics_path: /probe, static_configs: [{targets: ['a:9283']}]}"},
		{job: "{job_name: pve-nodes}", beside: "node", jobs: onlyOurs, assumed: `job "pve-nodes" scrapes node_exporter`},
		{job: "{job_name: consul}", assumed: `job "consul" have none`},
		{job: "{job_name: ceph-hosts}", beside: "node", jobs: onlyOurs, running: Others{Exporters: []metricname.Exporter{"node"}, JobLabels: []string{"ceph-hosts"}}},
	} {
		f := PrometheusFile{Text: []byte("scrape_configs:\n- " + c.job + "\n"), Dir: dir, Running: c.running}
		m := mustMerge(t, f, Settings{ChooseNames: true})
		if metricname.JoinExporters(m.Settings.Beside) != c.beside || strings.Join(m.Settings.JobLabels, ",") != c.jobs {
			t.Errorf("%s gives %s", c.job, m.Settings.NameFlags())
		}
		if notes := strings.Join(m.Notes, "\n"); !strings.Contains(notes, c.assumed) || (notes == "") != (c.assumed == "") {
			t.Errorf("%s gives the notes %q", c.job, notes)
		}
	}
}

func TestOnlyTheNamesOfPVEExporterAreRenamedBesideIt(t *testing.T) {
	theirs, err := os.ReadFile(filepath.Join(testkit.Recordings(t, "peers"), "prometheus-pve-exporter-metrics.tsv"))
	if err != nil {
		t.Fatal(err)
	}

	names := Settings{}.WithBeside([]metricname.Exporter{metricname.PVEExporter}).Names()
	for _, metric := range install.ExportedNames() {
		isShared := strings.Contains(string(theirs), "\n"+metric+"\t")
		if stored := names.Metric(metric); (stored != metric) != isShared {
			t.Errorf("%s is stored as %s", metric, stored)
		}
	}
}

func TestJobsRulesAndRecordHaveTheSameNames(t *testing.T) {
	for _, beside := range []string{"node", "ceph,pve"} {
		s := twoClusters().WithBeside(metricname.SplitExporters(beside))
		content, err := Render(s)
		if err != nil {
			t.Fatal(err)
		}

		renamed := regexp.MustCompile("^" + content.Jobs[0].Renames[0].Regex + "$")
		for _, metric := range install.ExportedNames() {
			if renamed.MatchString(metric) != (s.Names().Metric(metric) != metric) {
				t.Errorf("%s: the job and the rules differ on %s", beside, metric)
			}
		}

		var expressions []string
		record := model.Metric{}
		for _, r := range rulesIn(t, content.Rules) {
			expressions = append(expressions, r.Expr)
			if r.Record == metricname.NamesRecord {
				for name, value := range r.Labels {
					record[model.LabelName(name)] = model.LabelValue(value)
				}
			}
		}
		if got, _ := rulegen.NamesIn(expressions); !reflect.DeepEqual(got, s.Names()) {
			t.Errorf("%s: the rules have %v", beside, got)
		}
		if got, err := metricname.NamesOfRecord(record); err != nil || !reflect.DeepEqual(got, s.Names()) {
			t.Errorf("%s: the record has %v, %v", beside, got, err)
		}
	}
}

// upgraded returns the settings of version 0.9.0 after they were read and written once.
func upgraded(t *testing.T, text string) Settings {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, dir, SettingsFile, text)
	s, err := ReadSettings(dir)
	if err != nil {
		t.Fatal(err)
	}

	s.Mimir = true
	if err := s.Write(dir); err != nil {
		t.Fatal(err)
	}
	if s, err = ReadSettings(dir); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAReleasedBundleKeepsItsNamesUntilTheyAreChosenAgain(t *testing.T) {
	const query = `pve_cluster_quorum and node_bonding_active{job="proxmox"}`
	const released = `quorate_compat_pve_cluster_quorum{job=~"quorate|quorate-ceph"} and quorate_compat_node_bonding_active{job="quorate"}`
	expect := func(s Settings, want string) {
		t.Helper()
		if got := s.Names().Query(query); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	s := upgraded(t, "{version: 1, jobs: [quorate, quorate-ceph], metric_prefix: quorate_compat_}")
	kept := mustMerge(t, PrometheusFile{Text: []byte(nodeExporterJob)}, s)
	expect(kept.Settings, released)
	expect(mustMerge(t, PrometheusFile{Text: kept.Text}, Settings{ChooseNames: true}).Settings, released)
	expect(mustMerge(t, PrometheusFile{Text: kept.Text, ChooseAgain: true}, s).Settings,
		`pve_cluster_quorum{job=~"proxmox|quorate-ceph"} and quorate_compat_node_bonding_active{job="proxmox"}`)

	s, _ = upgraded(t, "{version: 1, choose_names: true}").ForKubernetes()
	expect(s, released)
	s, _ = Settings{ChooseNames: true}.ForKubernetes()
	expect(s, `pve_cluster_quorum{job=~"proxmox|quorate-ceph"} and quorate_compat_node_bonding_active{job="proxmox"}`)
}

func TestMergeNamesTheRulesOfTheUserThatNeedARepair(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "own.yml", `groups: [{name: own, rules: [
  {alert: InstanceDown, expr: up == 0}, {alert: Hot, expr: node_hwmon_temp_celsius > 90}, {alert: Quorum, expr: pve_cluster_quorum == 0}]}]`)
	f := PrometheusFile{Text: []byte("rule_files: [own.yml]\n" + nodeExporterJob), Dir: dir}
	repairs := func(s Settings) (all []string) {
		for _, note := range mustMerge(t, f, s).Notes {
			if _, repair, found := strings.Cut(note, ": replace "); found {
				all = append(all, repair)
			}
		}
		return all
	}

	want := []string{`up with up{job!~"proxmox|quorate-ceph"}`}
	if got := repairs(Settings{ChooseNames: true}); !slices.Equal(got, want) {
		t.Errorf("a new bundle: %q", got)
	}
	want = append(want, "pve_cluster_quorum with my_pve_cluster_quorum")
	if got := repairs(Settings{MetricPrefix: "my_"}); !slices.Equal(got, want) {
		t.Errorf("a prefix for all: %q", got)
	}
}
