package ruletests

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

func coreAlerts(t *testing.T) (all []alerts.Rule) {
	t.Helper()
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		t.Fatal(err)
	}

	for _, g := range groups {
		// `quorate check` recognises the name, and Mimir limits the size.
		if !strings.HasPrefix(g.Name, "quorate-core-") || g.Interval != "15s" || len(g.Rules) > 20 {
			t.Errorf("group %s must have the name quorate-core-*, the interval 15s, and at most 20 rules", g.Name)
		}
		all = append(all, g.Rules...)
	}
	return all
}

func TestCoreIsShortAndPlain(t *testing.T) {
	text, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		t.Fatal(err)
	}
	all := coreAlerts(t)
	if len(all) > 36 {
		t.Errorf("the core has %d alerts: add further ones only to the full set", len(all))
	}

	for _, r := range all {
		if r.Alert == "" || r.For == "" || r.Annotations["summary"] == "" || r.Annotations["description"] == "" {
			t.Errorf("%s%s: want an alert with for, summary and description", r.Alert, r.Record)
		}
		if !regexp.MustCompile(`# .+\n +- alert: ` + r.Alert + `\n`).Match(text) {
			t.Errorf("%s has no comment", r.Alert)
		}
		if !regexp.MustCompile(`^(.{1,135}\n){1,3}$`).MatchString(strings.TrimSpace(r.Expr) + "\n") {
			t.Errorf("%s: want one to three lines of at most 135 characters:\n%s", r.Alert, r.Expr)
		}
		if regexp.MustCompile(`{{[^}]*\bquery\b`).MatchString(fmt.Sprint(r.Annotations, r.Labels)) {
			t.Errorf("%s has a query in a template", r.Alert)
		}
	}
}

// So a user's routes work with both sets.
func TestCoreHasTheNamesLabelsAndRunbooksOfTheFullSet(t *testing.T) {
	describe := func(r alerts.Rule) string {
		return strings.Join([]string{r.Alert, r.Labels["severity"], r.Labels["subject"], r.Annotations["runbook_url"]}, " ")
	}
	var full []string
	for _, a := range alertRules(t) {
		full = append(full, describe(a.Rule))
	}

	for _, r := range coreAlerts(t) {
		if !slices.Contains(full, describe(r)) {
			t.Errorf("the full set has no alert %s", describe(r))
		}
	}
}

func TestCoreReadsDocumentedMetricsOfAnyJobAndKeepsClustersApart(t *testing.T) {
	known := metricLabels(t)
	for _, r := range coreAlerts(t) {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		if err != nil {
			t.Fatalf("%s: %v", r.Alert, err)
		}

		parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
			switch n := n.(type) {
			case *parser.VectorSelector:
				labels, exists := known[n.Name]
				if !exists || strings.HasPrefix(n.Name, "ALERTS") {
					t.Errorf("%s: nothing exports %s", r.Alert, n)
				}
				for _, m := range n.LabelMatchers {
					if m.Name != "__name__" && m.Name != "cluster" && !slices.Contains(labels, strings.TrimPrefix(m.Name, "exported_")) {
						t.Errorf("%s: the exporter gives %s no label %s", r.Alert, n.Name, m.Name)
					}
				}
			case *parser.AggregateExpr:
				if n.Without || !slices.Contains(n.Grouping, "cluster") {
					t.Errorf("%s: want by (cluster, ...) in %s", r.Alert, n)
				}
			case *parser.BinaryExpr:
				m := n.VectorMatching
				if m == nil || !m.On || slices.Equal(m.MatchingLabels, []string{"job"}) { // this only finds the job of the exporters
					break
				}
				if r.Alert == "ClusterUnreachable" && n.RHS.String() == "pve_cluster_quorum" { // finds a target whose label cluster has changed
					break
				}
				if !slices.Contains(m.MatchingLabels, "cluster") {
					t.Errorf("%s: want on (cluster, ...) in %s", r.Alert, n)
				}
			}
			return nil
		})
	}
}

// The README shows the job for an exporter with only a token, and then the targets for the package.
func TestCoreHasOneJobInAllDocuments(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	nodes := regexp.MustCompile("change the job's targets to `(.*?)`").FindSubmatch(readme)
	job, isLocal := strings.CutSuffix(testkit.CoreConfig(t, "../../../README.md"), "['localhost:9921']\n")
	if nodes == nil || !isLocal {
		t.Fatal("the README lacks the targets for a token, or those for the package")
	}

	want := job + string(nodes[1]) + "\n"
	for _, file := range []string{"../../../alerts/core.yaml", "../../../docs/04-prometheus.md"} {
		if got := testkit.CoreConfig(t, file); got != want {
			t.Errorf("%s has\n%s\nbut the README has\n%s", file, got, want)
		}
	}
}

// With honor_labels, all nodes would write into the same series of such a metric, and Prometheus would count errors.
func TestCoreJobDropsMetricsWithTheLabelsOfATarget(t *testing.T) {
	drop := regexp.MustCompile(`regex: '(.*)', action: drop`).FindStringSubmatch(testkit.CoreConfig(t, "../../../README.md"))
	if drop == nil {
		t.Fatal("the job drops no metric")
	}

	dropped := regexp.MustCompile("^(" + drop[1] + ")$")
	for _, spec := range collector.Specs() {
		for _, f := range spec.Families {
			collides := slices.ContainsFunc(f.Labels, func(l string) bool { return l == "instance" || l == "job" || l == "cluster" })
			if collides != dropped.MatchString(f.Name) {
				t.Errorf("%s has the labels %v; the job should drop it: %t", f.Name, f.Labels, collides)
			}
		}
	}
}
