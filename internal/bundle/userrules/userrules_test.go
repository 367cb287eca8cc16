package userrules

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

func TestRulesGetARepairThatEndsTheFinding(t *testing.T) {
	s := Setup{
		Names:   metricname.Names{NodeJob: "q", OtherJobs: []string{"ceph", "q-ceph"}, Prefix: "my_"},
		Targets: []map[string]string{{"job": "q", "cluster": "home"}, {"job": "q-ceph", "cluster": "home"}},
		OthersHave: func(s Selector) bool {
			return slices.Contains([]string{"up", "ceph_health_status"}, s.Metric) && s.Accepts("job", "ceph")
		},
	}
	for expr, want := range map[string]string{
		`up == 0`:                                `up{job!~"q|q-ceph"}`,
		`count(up == 0) / count(up) > 0.1`:       `up{job!~"q|q-ceph"}`,
		`avg_over_time(up {job=~'.+',}[5m]) < 1`: `up{job=~".+",job!~"q|q-ceph"}`,
		`up{job!="q"} == 0`:                      `up{job!="q",job!~"q|q-ceph"}`,
		`up{cluster="home"} == 0`:                `up{cluster="home",job!~"q|q-ceph"}`,
		`up{env="prod"} == 0`:                    ``,
		`up{job="q"} == 0`:                       ``,
		`up{job="ceph"} == 0`:                    ``,
		`up{job="proxmox"} == 0`:                 `up{job=~"q"}`,
		`sum by (up) (mysql_up{a="up"}) # up`:    ``,
		`pve_cluster_quorum == 0`:                `my_pve_cluster_quorum`,
		`{__name__="ceph_pg_degraded"} > 0`:      `my_ceph_pg_degraded`,
		`pve_up{job="proxmox",id="a"}`:           `my_pve_up{id="a",job=~"q|q-ceph"}`,
		`pve_up{job="pve"} or node_load1`:        ``,
		`ceph_health_status != 0`:                ``,
		`ceph_health_status{job="q-ceph"} != 0`:  `my_ceph_health_status{job="q-ceph"}`,
		`corosync_quorate == 0`:                  ``,
	} {
		var got string
		for _, f := range s.Check([]Rule{{Expr: expr}}) {
			got += f.New
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", expr, got, want)
		}
		if again := s.Check([]Rule{{Expr: got}}); again != nil {
			t.Errorf("%s after its repair: %v", expr, again)
		}
	}
}

func TestNoRuleIsPointedAtAMetricThatATokenLacks(t *testing.T) {
	s := Setup{Names: metricname.Names{NodeJob: "q", Prefix: "my_"}}
	rules := []Rule{{Expr: "pve_up == 0"}, {Expr: "node_hwmon_temp_celsius > 80"}, {Expr: `smartctl_devices or corosync_quorate{job="proxmox"}`}}
	if found := s.Check(rules); len(found) != 4 {
		t.Errorf("with the package: %v", found)
	}

	s.HasOnlyTokens = true
	if found := s.Check(rules); len(found) != 1 || found[0].New != "my_pve_up" {
		t.Errorf("with a token: %v", found)
	}
}

func TestReadFilesSkipsOurRulesAndNamesUnreadFiles(t *testing.T) {
	const down = "groups: [{name: a, rules: [{alert: NodeDown, expr: up == 0}, {record: 'quorate:a', expr: up}]}]"
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "quorate/rules"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"own.yml": down, "bad.yml": "groups: 1", "quorate/rules/a.yaml": down} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	rules, unread := ReadFiles([]byte("rule_files: ['*.yml', own.yml, gone.yml, '*/rules/*']"), dir, filepath.Join(dir, "quorate"))
	own := Rule{File: filepath.Join(dir, "own.yml"), Name: "NodeDown", Expr: "up == 0", Definition: &alerts.Rule{Alert: "NodeDown", Expr: "up == 0"}}
	if !reflect.DeepEqual(rules, []Rule{own}) {
		t.Errorf("rules: %v", rules)
	}
	if len(unread) != 2 || !strings.Contains(unread[0].Error(), "gone.yml") || !strings.Contains(unread[1].Error(), "bad.yml") {
		t.Errorf("unread: %v", unread)
	}
}

func TestSelectorsAreThoseThatPrometheusFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	operand := func() string {
		matcher := pick("job", `"job"`, "on") + pick("=", " != ", "=~", "!~") + pick(`"up"`, `'a\'"}'`, "`\\d#`", `""`, `'\\.'`)
		selector := fmt.Sprintf(pick("up{%s}", "up {\n%s, # it's }\n}", `{"up",%s}`, `{%s,__name__="up"}`, "a:up{%s}", "up # %s\n"), matcher)
		return fmt.Sprintf(pick("%s", "sum BY(up)(%s)", "rate(%s[5m])", `label_join(%s, "up", "{")`), selector)
	}

	for range 500 {
		expr := operand() + pick(" or ", "/", " * on (up) group_left (a) ") + operand()
		parsed, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
		if err != nil {
			t.Fatalf("%s: %v", expr, err)
		}

		var want []Selector
		for _, matchers := range parser.ExtractSelectors(parsed) {
			var s Selector
			for _, m := range matchers {
				if m.Name == "__name__" {
					s.Metric = m.Value
				} else {
					s.matchers = append(s.matchers, matcher{label: m.Name, operator: m.Type.String(), value: m.Value})
				}
			}
			if s.Metric == "up" {
				want = append(want, s)
			}
		}
		if got := selectorsIn(expr, map[string]bool{"up": true}); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("%s: got %v, want %v", expr, got, want)
		}
	}
}
