package acceptance

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/testkit"
)

// stockAlertsFile is of Debian's package ceph-prometheus-alerts.
const stockAlertsFile = "/etc/prometheus/ceph/ceph_default_alerts.yml"

// monMgrMetrics are those that stock rules need besides what daemons, hosts and add-ons tell.
var monMgrMetrics = strings.Fields(`ceph_health_status ceph_health_detail ceph_healthcheck_slow_ops ceph_daemon_health_metrics
	ceph_mon_metadata ceph_mon_quorum_status ceph_osd_metadata ceph_osd_up ceph_osd_numpg ceph_pg_active ceph_pg_clean
	ceph_pg_total ceph_pool_metadata ceph_pool_percent_used`)

// A stockAlert is one of Ceph's own alerts.
type stockAlert struct{ Name, Expr, For string }

// stockAlerts are those of the installed Ceph that need nothing but what monitors and manager tell.
func stockAlerts(t *testing.T) []stockAlert {
	t.Helper()
	text, err := os.ReadFile(stockAlertsFile)
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr, For string }
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	var all []stockAlert
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			expr, err := testkit.ReadPromQL(r.Expr)
			if err != nil {
				t.Fatalf("%s: %v", r.Alert, err)
			}
			foreign := slices.ContainsFunc(expr.Selectors, func(s testkit.Selector) bool { return !slices.Contains(monMgrMetrics, s.Name) })
			if !foreign {
				name := strings.Replace(r.Alert, "Unavilable", "Unavailable", 1) // Ceph 16's spelling
				all = append(all, stockAlert{name, r.Expr, cmp.Or(r.For, "0s")})
			}
		}
	}
	return all
}

// stockRules are alerts as a rule file.
func stockRules(t *testing.T, alerts ...stockAlert) []byte {
	t.Helper()
	var rules []map[string]string
	for _, a := range alerts {
		rules = append(rules, map[string]string{"alert": a.Name, "expr": a.Expr, "for": a.For})
	}
	text, err := yaml.Marshal(map[string]any{"groups": []any{map[string]any{"name": "stock", "rules": rules}}})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// A stockCase is what Prometheus scraped: a recorded state that lasts, or states in turn.
type stockCase struct {
	name   string
	states []string
	check  string // is raised besides
	ended  string // was raised earlier, so its series is 0
}

// stockEnded has the health check that must have a series for an alert to fire. As with Ceph's module, it has one once it was raised.
var stockEnded = map[string]string{"CephPGUnavailableBlockingIO": "OSD_DOWN"}

// stockFlapping is an OSD that dies and comes back with each scrape.
var stockFlapping = stockCase{name: "healthy and osd1_down in turn", states: []string{"healthy", "osd1_down"}}

// healthCheck returns the first health check that an alert reads, or "".
func (a stockAlert) healthCheck() string {
	found := regexp.MustCompile(`ceph_health_detail\{name="(\w+)"`).FindStringSubmatch(a.Expr)
	if found == nil {
		return ""
	}
	return found[1]
}

// stockNever are the alerts that cannot fire, with the reason.
var stockNever = map[string]string{
	"CephPoolGrowthWarning": "nor on Ceph's own metrics: it holds a ratio from 0 to 1 against 95",
}

func TestStockCephRulesFireOnOurSeries(t *testing.T) {
	testkit.ReleaseOnly(t) // hundreds of evaluations
	t.Parallel()
	promtool := testkit.Program(t, "promtool", "prometheus")
	alerts := stockAlerts(t)
	if len(alerts) < 51 { // as many as Ceph 16 has
		t.Errorf("Ceph has %d alerts that need monitors and manager alone, want at least 51", len(alerts))
	}
	seen := map[string][]string{} // cases in which an alert fires, by alert
	copies := map[string]bool{}
	for _, c := range stockCases(t) {
		names, err := c.firing(t, promtool, 1, alerts...)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			seen[name] = append(seen[name], c.name)
		}
		for _, a := range alerts {
			if len(seen[a.Name]) == 1 && seen[a.Name][0] == c.name {
				// An expression that finds two series where it wants one ends the evaluation.
				names, err := c.firing(t, promtool, 3, a)
				copies[a.Name] = err == nil && len(names) == 1
			}
		}
	}
	var table bytes.Buffer
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	count := map[string]int{}
	for _, a := range alerts {
		kind, how := stockVerdict(a, seen[a.Name])
		count[kind]++
		if kind == "check" {
			c := stockCase{name: a.Name, states: []string{"healthy"}, check: a.healthCheck(), ended: stockEnded[a.Name]}
			if names, err := c.firing(t, promtool, 1, a); err != nil || len(names) != 1 {
				t.Errorf("%s: with health check %s fires %v, %v", a.Name, c.check, names, err)
			}
			names, err := c.firing(t, promtool, 3, a)
			copies[a.Name] = err == nil && len(names) == 1
		}
		if (kind == "recorded" || kind == "check") && !copies[a.Name] {
			count["one target only"]++
			how += " (with one target only)"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", a.Name, kind, how)
		if kind == "unknown" {
			t.Errorf("%s: it fires in no recording, reads no health check, and is not in stockNever", a.Name)
		}
	}
	w.Flush()
	t.Logf("\n%s\n%v", &table, count)
	delete(count, "check") // later releases have more of these
	want := map[string]int{"recorded": 18, "never": 1, "one target only": 5}
	if !maps.Equal(count, want) {
		t.Errorf("got %v, want %v", count, want)
	}
}

// stockVerdict says how it is known that an alert fires, or why it does not.
func stockVerdict(a stockAlert, recorded []string) (kind, how string) {
	reason, never := stockNever[a.Name]
	switch {
	case len(recorded) > 0:
		return "recorded", strings.Join(recorded, ", ")
	case a.healthCheck() != "":
		return "check", a.healthCheck()
	case never:
		return "never", reason
	}
	return "unknown", ""
}

// stockCases are all recorded states, and one that flaps.
func stockCases(t *testing.T) []stockCase {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(testkit.Recordings(t, "ceph"), "*", "status.json"))
	if err != nil {
		t.Fatal(err)
	}
	all := []stockCase{stockFlapping}
	for _, path := range found {
		name := filepath.Base(filepath.Dir(path))
		all = append(all, stockCase{name: name, states: []string{name}})
	}
	return all
}

// firing are the alerts that fire when Prometheus has scraped this for 20 minutes from so many targets.
func (c stockCase) firing(t *testing.T, promtool string, targets int, alerts ...stockAlert) (names []string, err error) {
	t.Helper()
	dir := t.TempDir()
	interval := time.Minute // for a state that lasts, and a quarter of the work
	if len(c.states) > 1 {
		interval = 15 * time.Second
	}
	test := map[string]any{
		"rule_files": []string{"rules.yaml"}, "evaluation_interval": interval.String(),
		"tests": []any{map[string]any{
			"interval": interval.String(), "input_series": c.series(t, targets, int(20*time.Minute/interval)),
			"promql_expr_test": []any{map[string]any{"expr": `count by (alertname) (ALERTS{alertstate="firing"})`, "eval_time": "20m"}},
		}},
	}
	text, err := yaml.Marshal(test)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{"rules.yaml": stockRules(t, alerts...), "test.yaml": text} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	out, err := exec.Command(promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput()
	if err == nil {
		return nil, nil // it expects nothing, and that came
	}
	if !stockGot.Match(out) {
		return nil, fmt.Errorf("%s: promtool: %s", c.name, out)
	}
	for _, m := range stockName.FindAllSubmatch(stockGot.Find(out), -1) {
		names = append(names, string(m[1]))
	}
	return names, nil
}

var (
	stockGot  = regexp.MustCompile(`(?m)^ *got: *\{.*$`)
	stockName = regexp.MustCompile(`alertname="(\w+)"`)
)

// series are what targets that tell the same have in 20 minutes, in promtool's notation.
func (c stockCase) series(t *testing.T, targets, scrapes int) []map[string]string {
	t.Helper()
	values := map[string][]string{}
	for i, state := range c.states {
		for name, v := range c.scrape(t, state).Series {
			if metric, _, _ := strings.Cut(name, "{"); !slices.Contains(monMgrMetrics, metric) {
				continue
			}
			if values[name] == nil {
				values[name] = slices.Repeat([]string{"stale"}, len(c.states))
			}
			values[name][i] = strconv.FormatFloat(v, 'f', -1, 64)
		}
	}
	var all []map[string]string
	for target := range targets {
		for name, turn := range values {
			labels := fmt.Sprintf(`{cluster="pve",job="ceph",instance="pve%d:9921",`, target+1)
			all = append(all, map[string]string{
				"series": strings.Replace(name, "{", labels, 1),
				"values": strings.Join(slices.Repeat(turn, 1+scrapes/len(turn)), " "),
			})
		}
	}
	return all
}

// scrape returns what the Ceph collector exports in one state of the case.
func (c stockCase) scrape(t *testing.T, state string) exposition.Metrics {
	t.Helper()
	snapshot, err := ceph.Read(ceph.Recording{FS: recordingWith(t, state, c.check)})
	if errors.Is(err, ceph.ErrAnswer) {
		t.Fatal(err)
	}
	if c.ended != "" {
		snapshot.Mon.Cleared = map[string]string{c.ended: "HEALTH_WARN"}
	}

	read := func(context.Context) (ceph.Snapshot, error) { return snapshot, err }
	collect, failure := collector.CephSpec().New(collector.Sources{Ceph: read})
	if failure != nil {
		t.Fatal(failure)
	}
	all, _ := exposition.Gather(t, collect) // a command without an answer costs only its series
	return all
}

// recordingWith is a recorded state, with one more health check unless check is empty.
func recordingWith(t *testing.T, state, check string) fs.FS {
	t.Helper()
	dir := testkit.Recordings(t, "ceph/"+state)
	if check == "" {
		return os.DirFS(dir)
	}
	const answer = "status.json"
	text, err := os.ReadFile(filepath.Join(dir, answer))
	if err != nil {
		t.Fatal(err)
	}
	var status map[string]any
	if err := json.Unmarshal(text, &status); err != nil {
		t.Fatal(err)
	}
	status["health"] = map[string]any{"status": "HEALTH_WARN", "mutes": []any{}, "checks": map[string]any{
		check: map[string]any{"severity": "HEALTH_WARN", "summary": map[string]any{"message": "(added)", "count": 1}, "muted": false},
	}}
	if text, err = json.Marshal(status); err != nil {
		t.Fatal(err)
	}
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(copied, answer), text, 0o644); err != nil {
		t.Fatal(err)
	}
	return os.DirFS(copied)
}
