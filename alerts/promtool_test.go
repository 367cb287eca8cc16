package alerts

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

	"github.com/quorate/quorate/internal/text/yamlfile"
)

// Each case gets only the rules on which its checks depend, which is several times quicker. With QUORATE_SOAK=1, each gets all rules
// of its files, which also shows that no other rule fails on its series.
func TestRulesPassTheirTests(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	graph := ruleGraph(t)
	// These files take four fifths of the time.
	slow := []string{
		"backups", "backups-lost-nodes", "ceph-away", "ceph-mon", "ceph-osd", "ceph-pg", "exporter", "guests", "guests-down-held",
		"ha", "ha-disarmed-and-maintenance", "hardware", "hardware-wear-and-temperature", "hardware-lost", "links", "network", "network-lost-nodes-and-meshes", "quorum-corosync",
		"quorum-guests", "quorum-faults-without-quorum", "quorum-maintenance", "quorum-no-false-alarms", "quorum-outage",
	}

	for _, name := range filesNamed(t, "tests/*_test.yaml") {
		t.Run(filepath.Base(name), func(t *testing.T) {
			if testing.Short() && slices.Contains(slow, strings.TrimSuffix(filepath.Base(name), "_test.yaml")) {
				t.Skip("takes long: not with -short")
			}
			t.Parallel()
			if filepath.Base(name) == "copied_test.yaml" { // has the rules of other projects
				runPromtool(t, promtool, name)
				return
			}
			runPromtool(t, promtool, splitByRules(t, name, graph)...)
		})
	}
}

func runPromtool(t *testing.T, promtool string, files ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), promtool, append([]string{"test", "rules"}, files...)...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400") // the tests run in parallel themselves, and garbage collection takes a fifth of their time
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, regexp.MustCompile(`(?m)^(Unit Testing:.*|  SUCCESS|)\n`).ReplaceAll(out, nil))
	}
}

// A testFile is a file for promtool. A case is of the type C.
type testFile[C yaml.Node | promtoolCase] struct {
	Rules []string       `yaml:"rule_files"`
	Step  model.Duration `yaml:"evaluation_interval"`
	Order []string       `yaml:"group_eval_order"`
	Tests []C            `yaml:"tests"`
}

// splitByRules writes a file for each case of a test file, with its own rules.
func splitByRules(t *testing.T, name string, graph []*ruleNode) (files []string) {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	documents, invalid := yamlfile.Documents(text)
	if invalid != nil {
		t.Fatal(invalid)
	}
	root, invalid := yamlfile.Flatten(documents[0])
	if invalid != nil {
		t.Fatal(invalid)
	}
	var whole testFile[yaml.Node]
	if err := root.Decode(&whole); err != nil {
		t.Fatal(err)
	}

	loaded := inFiles(t, graph, whole.Rules)
	for _, test := range whole.Tests {
		checked, read := checkedBy(t, test, loaded)
		needed := neededFor(loaded, slices.Concat(checked, read))
		if os.Getenv("QUORATE_SOAK") != "" {
			needed = loaded
		}
		files = append(files, writeTest(t, groupsOf(needed, checked, whole.Order), whole.Step, test))
	}
	return files
}

// inFiles returns the rules of the files that a test names.
func inFiles(t *testing.T, graph []*ruleNode, patterns []string) []*ruleNode {
	t.Helper()
	var names []string
	for _, pattern := range patterns {
		for _, file := range filesNamed(t, filepath.Join("tests", pattern)) {
			names = append(names, filepath.Base(file))
		}
	}
	return slices.DeleteFunc(slices.Clone(graph), func(r *ruleNode) bool { return !slices.Contains(names, r.file) })
}

// checkedBy returns the alerts whose texts a case checks, and the rules that these texts and its expressions read.
func checkedBy(t *testing.T, test yaml.Node, loaded []*ruleNode) (checked, read []*ruleNode) {
	t.Helper()
	var checks struct {
		Alerts      []struct{ Alertname string } `yaml:"alert_rule_test"`
		Expressions []struct{ Expr string }      `yaml:"promql_expr_test"`
	}
	if err := test.Decode(&checks); err != nil {
		t.Fatal(err)
	}

	var names []string
	for _, check := range checks.Alerts {
		names = append(names, check.Alertname)
	}
	for _, r := range loaded {
		if slices.Contains(names, r.Alert) {
			checked = append(checked, r)
			read = append(read, r.inTexts...)
		}
	}

	for _, check := range checks.Expressions {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(check.Expr)
		if err != nil {
			t.Fatal(err)
		}
		var query ruleNode
		query.read(tree, loaded)
		read = slices.Concat(read, query.records, query.alerts)
	}
	return checked, read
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
func groupsOf(rules, withTexts []*ruleNode, order []string) []Group {
	var groups []Group
	for _, r := range rules {
		if len(groups) == 0 || groups[len(groups)-1].Name != r.group {
			groups = append(groups, Group{Name: r.group})
		}
		rule := r.Rule
		if !slices.Contains(withTexts, r) {
			rule.Annotations = nil
		}
		last := &groups[len(groups)-1]
		last.Rules = append(last.Rules, rule)
	}

	slices.SortStableFunc(groups, func(a, b Group) int { return slices.Index(order, a.Name) - slices.Index(order, b.Name) })
	return groups
}

// writeTest writes the rules and a test file for them, and returns the name of that.
func writeTest[C yaml.Node | promtoolCase](t *testing.T, groups []Group, step model.Duration, cases ...C) string {
	t.Helper()
	dir := t.TempDir()
	test := testFile[C]{Rules: []string{"rules.yaml"}, Step: step, Tests: cases}
	for _, g := range groups {
		test.Order = append(test.Order, g.Name)
	}

	writeYAML(t, filepath.Join(dir, "rules.yaml"), map[string][]Group{"groups": groups})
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
