package ruletests

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Each case gets only the rules on which its checks depend, which is several times quicker.
func TestRulesPassTheirTests(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	graph := ruleGraph(t)
	// These files take four fifths of the time.
	slow := []string{
		"backups", "backups-lost-nodes", "ceph-away", "ceph-mon", "ceph-osd", "ceph-pg", "exporter", "guests",
		"guests-down-held", "ha", "ha-disarmed-and-maintenance", "hardware", "hardware-wear-and-temperature",
		"hardware-lost", "links", "network", "network-lost-nodes-and-meshes", "quorum-corosync", "quorum-guests",
		"quorum-faults-without-quorum", "quorum-maintenance", "quorum-no-false-alarms", "quorum-outage",
	}

	for _, u := range unitTests(t) {
		name := filepath.Base(u.file)
		t.Run(name, func(t *testing.T) {
			if slices.Contains(slow, strings.TrimSuffix(name, "_test.yaml")) {
				testkit.Slow(t)
			}
			t.Parallel()
			if name == "copied_test.yaml" { // has the rules of other projects
				runPromtool(t, promtool, u.file)
				return
			}

			loaded := inFiles(t, graph, u.Rules)
			var files []string
			for _, c := range u.Tests {
				files = append(files, writeCase(t, rulesOfCase(t, c, loaded, u.Order), u.Step, c))
			}
			runPromtool(t, promtool, files...)
		})
	}
}

var promtoolProgress = regexp.MustCompile(`(?m)^(Unit Testing:.*|  SUCCESS|  FAILED:|)\n`)

func runPromtool(t *testing.T, promtool string, files ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), promtool, append([]string{"test", "rules"}, files...)...)
	// The tests run in parallel themselves, and garbage collection takes a fifth of their time.
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, promtoolProgress.ReplaceAll(out, nil))
	}
}

// rulesOfCase returns those of the loaded rules on which the checks of a case depend.
func rulesOfCase(t *testing.T, c promtoolCase, loaded []*ruleNode, order []string) []alerts.Group {
	t.Helper()
	var wanted, withTexts []*ruleNode
	for _, check := range c.alertChecks(t) {
		rules := slices.DeleteFunc(slices.Clone(loaded), func(r *ruleNode) bool { return r.Alert != check.Name })
		if len(rules) == 0 {
			t.Errorf("%s: rule_files have no alert %s: run make rules, or add its file", c.Name, check.Name)
		}
		wanted = append(wanted, rules...)
		if slices.ContainsFunc(c.Alerts, func(a alertCheck) bool { return a.Name == check.Name && len(a.Expected) > 0 }) {
			withTexts = append(withTexts, rules...)
		}
	}
	for _, r := range withTexts {
		wanted = append(wanted, r.inTexts...)
	}

	for _, check := range c.Checks {
		var query ruleNode
		query.read(parseQuery(t, check.Expr), loaded)
		wanted = slices.Concat(wanted, query.records, query.alerts)
	}

	return groupsOf(neededFor(loaded, wanted), withTexts, order)
}

func parseQuery(t *testing.T, query string) parser.Expr {
	t.Helper()
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return tree
}

// inFiles returns the rules of the files that a test names.
func inFiles(t *testing.T, graph []*ruleNode, patterns []string) []*ruleNode {
	t.Helper()
	var names []string
	for _, pattern := range patterns {
		for _, file := range filesNamed(t, filepath.Join("../../../alerts/tests", pattern)) {
			names = append(names, filepath.Base(file))
		}
	}
	return slices.DeleteFunc(slices.Clone(graph), func(r *ruleNode) bool { return !slices.Contains(names, r.file) })
}

// neededFor returns those of the loaded rules that are wanted, or that a wanted one reads, also through others.
func neededFor(loaded, wanted []*ruleNode) []*ruleNode {
	needed := map[*ruleNode]bool{}
	for len(wanted) > 0 {
		r := wanted[0]
		wanted = wanted[1:]
		if !needed[r] && slices.Contains(loaded, r) {
			needed[r] = true
			wanted = slices.Concat(wanted, r.records, r.alerts)
		}
	}
	return slices.DeleteFunc(slices.Clone(loaded), func(r *ruleNode) bool { return !needed[r] })
}

// groupsOf returns rules in their groups, in the order of their evaluation. Only the alerts of withTexts keep their annotations.
// Groups that order does not name come first.
func groupsOf(rules, withTexts []*ruleNode, order []string) []alerts.Group {
	var groups []alerts.Group
	for _, r := range rules {
		if len(groups) == 0 || groups[len(groups)-1].Name != r.group {
			groups = append(groups, alerts.Group{Name: r.group})
		}
		rule := r.Rule
		if !slices.Contains(withTexts, r) {
			rule.Annotations = nil
		}
		last := &groups[len(groups)-1]
		last.Rules = append(last.Rules, rule)
	}

	slices.SortStableFunc(groups, func(a, b alerts.Group) int { return slices.Index(order, a.Name) - slices.Index(order, b.Name) })
	return groups
}

// writeCase is writeTest for one case. It leaves out the recording rules that have no input in this case.
func writeCase(t *testing.T, groups []alerts.Group, step model.Duration, c promtoolCase) string {
	t.Helper()
	return writeTest(t, withoutIdleRecords(t, groups, c.Input), step, c)
}

// writeTest writes the rules and a test file for them, and returns the name of that.
func writeTest[C yaml.Node | promtoolCase](t *testing.T, groups []alerts.Group, step model.Duration, cases ...C) string {
	t.Helper()
	dir := t.TempDir()
	test := testFile[C]{Rules: []string{"rules.yaml"}, Step: step, Tests: cases}
	for _, g := range groups {
		test.Order = append(test.Order, g.Name)
	}

	writeYAML(t, filepath.Join(dir, "rules.yaml"), map[string][]alerts.Group{"groups": groups})
	writeYAML(t, filepath.Join(dir, "test.yaml"), test)
	return filepath.Join(dir, "test.yaml")
}

func writeYAML[T any](t *testing.T, name string, content T) {
	t.Helper()
	text, err := yaml.Marshal(content)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, text, 0o600); err != nil {
		t.Fatal(err)
	}
}
