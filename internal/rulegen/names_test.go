package rulegen

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/text/metricname"
)

func otherNames() metricname.Names {
	return metricname.Names{NodeJob: "q.nodes", OtherJobs: []string{"q/ceph"}, Prefix: "my_"}
}

func generatedGroups(t *testing.T, s Settings) []alerts.Group {
	t.Helper()
	files, err := Generate(s)
	if err != nil {
		t.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, text := range files {
		dir[name] = &fstest.MapFile{Data: text}
	}
	groups, err := alerts.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return groups
}

func isCompatible(name string) bool {
	return regexp.MustCompile("^" + metricname.CompatibleMetrics + "$").MatchString(name)
}

// strangers returns the selectors of a query that can match a series of another job, or that lack the prefix. The job pager is that of
// the relay.
func strangers(t *testing.T, query string, n metricname.Names) (all []string) {
	t.Helper()
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}

	for _, matchers := range parser.ExtractSelectors(tree) {
		var name string
		ours, foreign := false, true
		for _, m := range matchers {
			switch m.Name {
			case "__name__":
				name = m.Value
			case "job":
				ours = m.Matches(n.NodeJob) || m.Value == "pager"
				foreign = m.Matches("node") || m.Matches("") || m.Matches("qxnodes") || m.Matches("proxmox") && !n.IsDefault()
			}
		}
		isRaw := !strings.Contains(name, ":") && !strings.HasPrefix(name, "ALERTS")
		lacksPrefix := n.Prefix != "" && isCompatible(name)
		if isRaw && (!ours || foreign || lacksPrefix) {
			all = append(all, name)
		}
	}
	return all
}

// withoutAnyCephJob checks what a shipped rule reads from any job, and limits that to the default jobs.
func withoutAnyCephJob(t *testing.T, r alerts.Rule) alerts.Rule {
	t.Helper()
	allowed := regexp.MustCompile(`\b((?:up|ceph_\w+|quorate_(?:ceph|source|scrape)_\w+)\{[^{}]*job=~.)\.\+`)
	shared := regexp.MustCompile(`[^\w:]ceph_\w+\{[^{}]*job=~`)
	otherCephFilter := regexp.MustCompile(` unless \([\w(]*ceph_\w+\{job!~[^{}]*\}[^{}]* unless on \(cluster, job, instance\) quorate_source_up\{job!~[^{}]*\}\)`)
	limit := func(text string) string {
		if len(shared.FindAllString(" "+text, -1)) != len(otherCephFilter.FindAllString(text, -1)) {
			t.Errorf("%s%s has a metric of Ceph without the filter for other exporters", r.Alert, r.Record)
		}
		return allowed.ReplaceAllString(otherCephFilter.ReplaceAllString(text, ""), "${1}"+metricname.DefaultNames().JobPattern())
	}

	r.Expr = limit(r.Expr)
	for name, text := range r.Annotations {
		r.Annotations[name] = limit(text)
	}
	return r
}

func TestRulesReadOnlyOurJobs(t *testing.T) {
	// In a template, each name of a metric must be followed by matchers with a job.
	inTemplate := regexp.MustCompile(`[\w:]*(?:\b(?:pve|ceph|node|corosync|qemu|quorate|my)_\w+|\bup\b)[\w:]*(\{[^}]*\})?`)
	literals := regexp.MustCompile(`\{\{.*?\}\}`)
	comparison := regexp.MustCompile(`eq \S+ "\w+"`)

	for _, n := range []metricname.Names{metricname.DefaultNames(), otherNames()} {
		for _, g := range generatedGroups(t, Settings{Names: n}) {
			for _, r := range g.Rules {
				want := "[]"
				if r.Alert == "QuorateJobNotRead" {
					want = "[quorate_scrape_collector_success]"
				}
				if n.IsDefault() {
					r = withoutAnyCephJob(t, r)
				}
				if got := fmt.Sprint(strangers(t, r.Expr, n)); got != want {
					t.Errorf("%v: %s%s reads %s of other jobs", n, r.Alert, r.Record, got)
				}

				actions := literals.FindAllString(r.Annotations["summary"]+r.Annotations["description"], -1)
				for _, found := range inTemplate.FindAllString(comparison.ReplaceAllString(strings.Join(actions, " "), ""), -1) {
					name, matchers, _ := strings.Cut(found, "{")
					hasJob := strings.Contains(matchers, "job='pager'") || strings.Contains(matchers, "'"+n.NodeJob+"'") || strings.Contains(matchers, n.JobPattern())
					lacksPrefix := n.Prefix != "" && isCompatible(name)
					if !strings.Contains(name, ":") && name != "ceph_daemon" && (!hasJob || lacksPrefix) {
						t.Errorf("%v: a text of %s has %s", n, r.Alert, found)
					}
				}
			}
		}
	}
}

func TestDashboardsReadOnlyOurJobs(t *testing.T) {
	queries := regexp.MustCompile(`"(?:expr|query)": ("(?:[^"\\]|\\.)*")`)
	variable := regexp.MustCompile(`(?s)^label_values\((.*), \w+\)$|^query_result\((.*)\)$`)
	times := strings.NewReplacer("$__range_s", "60", "$__range", "1h", "$__rate_interval", "1m", "$__interval", "1m")

	names, err := fs.Glob(dashboardjson.Files(), "*.json")
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, name := range names {
		text, err := fs.ReadFile(dashboardjson.Files(), name)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range queries.FindAllSubmatch(text, -1) {
			var query string
			if err := json.Unmarshal(found[1], &query); err != nil {
				t.Fatal(err)
			}
			if query == "prometheus" { // the type of the data source
				continue
			}

			checked++
			for n, renamed := range map[*metricname.Names]string{new(metricname.DefaultNames()): query, new(otherNames()): otherNames().Query(query)} {
				if renamed == `label_values(quorate_source_up{job=~".+"}, job)` && n.IsDefault() { // the menu that finds our jobs
					continue
				}
				renamed = strings.NewReplacer("$job", n.JobPattern(), "$main_job", n.JobPattern()).Replace(renamed)
				if got := strangers(t, times.Replace(variable.ReplaceAllString(renamed, "$1$2")), *n); got != nil {
					t.Errorf("%s reads %s of other jobs: %s", name, got, renamed)
				}
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d queries were found", checked)
	}
}

// A query is made of parts whose results are known.
func TestQueryChangesOnlySelectors(t *testing.T) {
	const jobs = `job=~"q[.]nodes|q/ceph"`
	parts := [][2]string{
		{`up`, `up{` + jobs + `}`},
		{`up{job="proxmox"}`, `up{job="q.nodes"}`},
		{`up{job="pager"}`, `up{job="pager"}`},
		{`rate(ceph_osd_up{}[5m] offset 1d)`, `rate(my_ceph_osd_up{` + jobs + `}[5m] offset 1d)`},
		{`pve_up{id=~"a{2}|pve_up"}`, `my_pve_up{id=~"a{2}|pve_up", ` + jobs + `}`},
		{`node_x{job!~"proxmox|ceph|quorate-ceph"}`, `my_node_x{job!~"q[.]nodes|q/ceph"}`},
		{`max by (ceph_daemon, node_id) (ceph_daemon:ceph_osd_up:max)`, `max by (ceph_daemon, node_id) (ceph_daemon:ceph_osd_up:max)`},
		{`label_replace(quorate:up, "up", 'pve_up #', "", "")`, `label_replace(quorate:up, "up", 'pve_up #', "", "")`},
		{"1 # up, pve_up\n", "1 # up, pve_up\n"},
	}

	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var given, want []string
		for range 1 + random.IntN(5) {
			part := parts[random.IntN(len(parts))]
			given, want = append(given, part[0]), append(want, part[1])
		}
		between := []string{" + ", "/", " unless on (cluster) ", "\n"}[random.IntN(4)]
		if got := otherNames().Query(strings.Join(given, between)); got != strings.Join(want, between) {
			t.Fatalf("%s\nbecomes\n%s", strings.Join(given, between), got)
		}
	}
}

func TestTemplateChangesOnlyItsQueries(t *testing.T) {
	given := "up is {{ printf \"pve_up{id=%q} > up\" $labels.node_id | query | sortByLabel \"ceph_daemon\" }} up {{ query `up{job='proxmox'}` }}" +
		`{{ eq . "corosync_stalled" }}{{ query "pve_up" }}`
	want := "up is {{ printf \"my_pve_up{id=%q, job=~'q[.]nodes|q/ceph'} > up{job=~'q[.]nodes|q/ceph'}\" $labels.node_id | query | sortByLabel \"ceph_daemon\" }}" +
		" up {{ query `up{job='q.nodes'}` }}" + `{{ eq . "corosync_stalled" }}{{ query "my_pve_up{job=~'q[.]nodes|q/ceph'}" }}`
	if got := otherNames().Template(given); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestNamesThatNeedEscapesAreRefused(t *testing.T) {
	for _, n := range []metricname.Names{{}, {NodeJob: `a"b`}, {NodeJob: "a", OtherJobs: []string{"b|.*"}}, {NodeJob: "a%s"}, {NodeJob: "a", Prefix: "1x"}, {NodeJob: "a", Prefix: "a:"}} {
		if _, err := Generate(Settings{Names: n}); err == nil {
			t.Errorf("%q is accepted", n)
		}
	}
}

func TestCommentsAndStringsInARuleOfTheUserAreNoMatchers(t *testing.T) {
	for query, want := range map[string]string{
		"pve_up{id='a', # it's {b}\n}": `pve_up{id='a', job=~"pve"}`,
		`pve_up{id="job='x'"}`:         `pve_up{id="job='x'", job=~"pve"}`,
		"pve_up{job=`other`}":          "pve_up{job=`other`}",
		`sum by (pve_up) (other)`:      `sum by (pve_up) (other)`,
	} {
		if got := (metricname.Names{NodeJob: "pve"}).OwnQuery(query, func(metric string) bool { return metric == "pve_up" }); got != want {
			t.Errorf("%q: got %q, want %q", query, got, want)
		}
	}
}
