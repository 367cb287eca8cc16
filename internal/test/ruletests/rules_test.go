package ruletests

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/test/testkit"
)

var (
	severities = []string{"critical", "warning", "info"}
	subjects   = []string{"quorum", "boot", "links", "network", "exporter", "ceph", "ha", "guests", "migration", "backups", "hardware"}
)

// Names that published rule sets and tutorials use.
func TestRulesHaveTheFieldsNames(t *testing.T) {
	var names []string
	for _, a := range alertRules(t) {
		names = append(names, a.Alert)
	}
	for _, want := range []string{"ClusterQuorumLost", "NodeDown", "CephHealthError", "HAMigrationFailed"} {
		if !slices.Contains(names, want) {
			t.Errorf("no alert is named %s", want)
		}
	}
}

func TestRulesAreLabelledAndAnnotated(t *testing.T) {
	seen := map[string]string{}
	for _, a := range alertRules(t) {
		t.Run(a.Alert, func(t *testing.T) {
			id := a.Alert + a.Labels["guests"] + a.Labels["quorum"] // NodeDown has further rules with these labels
			if other, dup := seen[id]; dup {
				t.Errorf("is in %s and in %s: give one another name", other, a.file)
			}
			seen[id] = a.file
			if !slices.Contains(severities, a.Labels["severity"]) {
				t.Errorf("severity %q is none of %q", a.Labels["severity"], severities)
			}
			if got := a.Labels["subject"]; got != a.subject() || !slices.Contains(subjects, got) {
				t.Errorf("subject %q in file %s: move the alert to a file that begins with a known subject", got, a.file)
			}
			for _, name := range []string{"summary", "description"} {
				if strings.TrimSpace(a.Annotations[name]) == "" {
					t.Errorf("has no %s: add title and description in alerts/source", name)
				}
			}
			if !strings.Contains(a.Annotations["description"]+a.Annotations["summary"], "{{") {
				t.Error("neither summary nor description has a value: name the subject, as with {{ $labels.node }}")
			}
			if want := "https://github.com/quorate/quorate/blob/main/docs/runbooks/" + a.Alert + ".md"; a.Annotations["runbook_url"] != want {
				t.Errorf("runbook_url is %q, want %q", a.Annotations["runbook_url"], want)
			}
			if a.For == "" {
				t.Error("has no for: add it, also if it is 0s")
			}
		})
	}
}

// A number that nobody derived is one that nobody dares to change.
func TestRulesSayWhereForComesFrom(t *testing.T) {
	for _, name := range filesNamed(t, "../../../alerts/source/*.yaml") {
		if name == "../../../alerts/source/pager-ends.yaml" { // it has texts, and no rule
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var doc yaml.Node
		if err := yaml.Unmarshal(text, &doc); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		eachMapping(&doc, func(m *yaml.Node) {
			alert, comment := "", ""
			for i := 0; i+1 < len(m.Content); i += 2 {
				key, value := m.Content[i], m.Content[i+1]
				switch key.Value {
				case "alert":
					alert = value.Value
				case "for":
					comment = key.HeadComment + key.LineComment + value.LineComment
				}
				if i > 0 && m.Content[i].Value == "for" { // a comment above may be taken for the end of the key before
					comment += m.Content[i-2].FootComment
				}
			}
			if alert != "" && len(strings.Trim(comment, "# \n")) < 10 {
				t.Errorf("%s: %s: no comment says what for is derived from: add the reason beside it", name, alert)
			}
		})
	}
}

func eachMapping(n *yaml.Node, do func(*yaml.Node)) {
	if n.Kind == yaml.MappingNode {
		do(n)
	}
	for _, c := range n.Content {
		eachMapping(c, do)
	}
}

// A rule on a metric or a label that does not exist never fires, and nobody notices.
func TestRulesUseWhatExists(t *testing.T) {
	known := metricLabels(t)
	groups := loaded(t)
	recorded := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Record != "" {
				if recorded[r.Record] {
					t.Errorf("%s: a second rule records %s, and each ends the series of the other: rename one", g.File, r.Record)
				}
				recorded[r.Record] = true
				if !strings.Contains(r.Record, ":") {
					t.Errorf("%s: recording rule %s has no colon in its name: call it quorate:NAME", g.File, r.Record)
				}
			}
		}
	}
	for _, g := range groups {
		for _, r := range g.Rules {
			read, err := testkit.ReadPromQL(r.Expr)
			if err != nil {
				t.Errorf("%s: %s%s: %v", g.File, r.Alert, r.Record, err)
			}
			for _, s := range read.Selectors {
				labels, ok := known[s.Name]
				if !ok && !recorded[s.Name] {
					t.Errorf("%s: %s%s: nothing exports %s: use a metric of docs/reference/metrics.md", g.File, r.Alert, r.Record, s.Name)
				}
				for _, m := range s.Matchers {
					ofRule := s.Name == "ALERTS" && slices.Contains([]string{"guests", "network", "node", "pool_id"}, m.Label)
					if ok && !ofRule && !slices.Contains(labels, m.Label) && !slices.Contains(targetLabels, m.Label) {
						t.Errorf("%s: %s%s: %s has no label %s: see docs/reference/metrics.md", g.File, r.Alert, r.Record, s.Name, m.Label)
					}
				}
			}
		}
	}
}

// readSeries reads a series as in promtool's tests: NAME{LABEL="VALUE", …}.
func readSeries(text string) (name string, labels map[string]string, err error) {
	matchers, err := parser.NewParser(parser.Options{}).ParseMetricSelector(text) // ParseMetric drops empty labels
	labels = map[string]string{}
	for _, m := range matchers {
		labels[m.Name] = m.Value
	}
	name = labels[model.MetricNameLabel]
	delete(labels, model.MetricNameLabel)
	if err == nil && name == "" {
		err = fmt.Errorf("%q has no metric name", text)
	}
	return name, labels, err
}

// What is not in a test's input as the exporter has it proves nothing.
func TestRuleTestsUseWhatExists(t *testing.T) {
	known := metricLabels(t)
	for _, u := range unitTests(t) {
		for _, test := range u.Tests {
			for _, in := range test.Input {
				name, have, err := readSeries(in.Series)
				if err != nil {
					t.Errorf("%s: %s: %v", u.file, test.Name, err)
					continue
				}
				labels, ok := known[name]
				if !ok {
					t.Errorf("%s: %s: nothing exports %s: use a metric of docs/reference/metrics.md", u.file, test.Name, in.Series)
					continue
				}
				if strings.HasPrefix(name, "ALERTS") { // each alert has other labels
					continue
				}
				// The rules do not read other jobs, so a test that keeps an alert silent would prove nothing.
				if have["job"] == "" {
					t.Errorf("%s: %s: %s lacks label job: add job=\"proxmox\"", u.file, test.Name, in.Series)
				}
				for l := range have {
					if !slices.Contains(labels, l) && !slices.Contains(targetLabels, l) {
						t.Errorf("%s: %s: %s has no label %s: see docs/reference/metrics.md", u.file, test.Name, name, l)
					}
				}
				for _, l := range labels {
					if _, ok := have[l]; !ok && !strings.HasSuffix(name, "_info") && !strings.HasSuffix(name, "_metadata") {
						t.Errorf("%s: %s: %s lacks label %s: add it, also if it is empty", u.file, test.Name, in.Series, l)
					}
				}
			}
		}
	}
}

// Without a cluster in by and on, one cluster's good state hides another's loss of quorum.
func TestRulesKeepClustersApart(t *testing.T) {
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			read, err := testkit.ReadPromQL(r.Expr)
			if err != nil {
				t.Fatal(err)
			}
			name := g.File + ": " + r.Alert + r.Record
			for _, bare := range read.Bare {
				t.Errorf("%s: %s without by or without: add by (cluster)", name, bare)
			}
			for _, gr := range read.Groupings {
				has := slices.Contains(gr.Labels, "cluster")
				switch gr.Word {
				case "by", "on":
					if !has {
						t.Errorf("%s: %s (%s) lacks cluster: add it", name, gr.Word, strings.Join(gr.Labels, ", "))
					}
				case "without", "ignoring":
					if has {
						t.Errorf("%s: %s drops cluster: take it out of that list", name, gr.Word)
					}
				}
			}
			for _, call := range []string{"absent", "absent_over_time", "scalar"} {
				// That there are no targets at all can be said of no cluster.
				if slices.Contains(read.Calls, call) && r.Alert != "QuorateNoTargets" {
					t.Errorf("%s: %s() loses the cluster: join with on (cluster)", name, call)
				}
			}
		}
	}
}

func TestRulesAllHaveTwoTests(t *testing.T) {
	fires, silent := map[string]bool{}, map[string]bool{}
	for _, u := range unitTests(t) {
		if strings.HasSuffix(u.file, "copied_test.yaml") {
			continue
		}
		for _, test := range u.Tests {
			if test.Name == "" {
				t.Errorf("%s: a test has no name: say in the key name what happens", u.file)
			}
			for _, a := range test.alertChecks(t) {
				if len(a.Expected) > 0 {
					fires[a.Name] = true
				} else {
					silent[a.Name] = true
				}
				for _, e := range a.Expected {
					if _, ok := e.Labels["instance"]; ok {
						t.Errorf("%s: %s: %s has the label instance: aggregate, as with max by (cluster, node)", u.file, test.Name, a.Name)
					}
				}
			}
		}
	}
	for _, a := range alertRules(t) {
		if !fires[a.Alert] {
			t.Errorf("%s: no test makes %s fire: add a check with exp_alerts to alerts/tests", a.file, a.Alert)
		}
		if !silent[a.Alert] {
			t.Errorf("%s: no test keeps %s silent: add a check without exp_alerts to alerts/tests", a.file, a.Alert)
		}
	}
	for _, a := range alertRules(t) {
		delete(fires, a.Alert)
		delete(silent, a.Alert)
	}
	for name := range fires {
		t.Errorf("a test expects %s, which is no alert: correct the name, or run make rules", name)
	}
	for name := range silent {
		t.Errorf("a test keeps %s silent, which is no alert: correct the name, or run make rules", name)
	}
}

// A test that has none of the series that an alert reads keeps it silent whatever the rule says.
func TestRulesAreKeptSilentByWhatTheyRead(t *testing.T) {
	reads := metricsOf(t)
	for _, u := range unitTests(t) {
		if strings.HasSuffix(u.file, "copied_test.yaml") {
			continue
		}
		for _, test := range u.Tests {
			have := map[string]bool{}
			for _, in := range test.Input {
				name, _, err := readSeries(in.Series)
				if err != nil {
					t.Fatal(err)
				}
				have[name] = true
			}
			for _, a := range test.alertChecks(t) {
				if metrics, ok := reads[a.Name]; ok && len(a.Expected) == 0 && !slices.ContainsFunc(metrics, func(m string) bool { return have[m] }) {
					t.Errorf("%s: %s: nothing that %s reads is there: add its metric with a healthy value", u.file, test.Name, a.Name)
				}
			}
		}
	}
}

// metricsOf are the metrics that each alert reads, also by way of recording rules.
func metricsOf(t *testing.T) map[string][]string {
	direct := map[string][]string{} // by alert or recording rule
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			read, err := testkit.ReadPromQL(r.Expr)
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range read.Selectors {
				direct[r.Alert+r.Record] = append(direct[r.Alert+r.Record], s.Name)
			}
		}
	}
	var follow func(name string, seen map[string]bool)
	follow = func(name string, seen map[string]bool) {
		for _, n := range direct[name] {
			if !seen[n] {
				seen[n] = true
				follow(n, seen)
			}
		}
	}
	all := map[string][]string{}
	for _, a := range alertRules(t) {
		seen := map[string]bool{}
		follow(a.Alert, seen)
		for n := range seen {
			all[a.Alert] = append(all[a.Alert], n)
		}
	}
	return all
}

// A label that the alert does not have is an empty word in the text of a page.
func TestRulesNameLabelsThatTheAlertHas(t *testing.T) {
	has := map[string]map[string]bool{}
	for _, u := range unitTests(t) {
		for _, test := range u.Tests {
			for _, a := range test.alertChecks(t) {
				for _, e := range a.Expected {
					for l := range e.Labels {
						if has[a.Name] == nil {
							has[a.Name] = map[string]bool{}
						}
						has[a.Name][l] = true
					}
				}
			}
		}
	}
	label := regexp.MustCompile(`\$labels\.(\w+)`)
	for _, a := range alertRules(t) {
		if has[a.Alert] == nil {
			continue // TestRulesAllHaveTwoTests tells
		}
		for _, text := range a.Annotations {
			for _, m := range label.FindAllStringSubmatch(text, -1) {
				if m[1] != "cluster" && !has[a.Alert][m[1]] {
					t.Errorf("%s: in no test %s has the label %s that its text names: add such a case, or correct the text", a.file, a.Alert, m[1])
				}
			}
		}
	}
}

// Labels have qemu/100, lxc/101 or a VMID. A message has vm:100 (mail), or vm:100.
func TestMessagesNameGuestsInOneForm(t *testing.T) {
	var (
		printsID   = regexp.MustCompile(`\{\{-? [$.\w]*(?i:labels)\.(?:id|vmid)\b[^}]*\}\}|\{\{[^}]*label "(?:id|vmid)"[^}]*\}\}`)
		convertsID = regexp.MustCompile(`\{\{-? [$.\w]+\.id \| reReplaceAll "qemu/" "vm:" \| reReplaceAll "lxc/" "ct:" \}\}|vm:\{\{ \$labels\.vmid \}\}`)
		printsName = regexp.MustCompile(`\{\{[^}]*(?:\.name\b|label "name")[^}]*\}\}`)
		// The name follows the ID in brackets, from a label or from a query. Proxmox VE reports VM 100 or CT101 for a guest without one.
		realName  = regexp.QuoteMeta(` | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }})`)
		idAndName = regexp.MustCompile(`GUEST ?\{\{-? with (?:[$.\w]+\.name` + realName + `|` +
			`printf "pve_guest_info[^|]*name!~'\|\(VM \|CT\)\[1-9\]\[0-9\]\[0-9\]\+'.*?query \}\} \(\{\{ \. \| first \| label "name" \}\}\))`)
	)
	for _, a := range alertRules(t) {
		if a.Alert == "ReplicationFailed" { // its label id is a job, such as 100-0
			continue
		}
		for name, text := range a.Annotations {
			text = convertsID.ReplaceAllString(text, "GUEST")
			if found := printsID.FindString(text); found != "" {
				t.Errorf("%s: the %s has %s, which is not in the form vm:100: use a macro of source/texts.yaml", a.Alert, name, found)
			}
			if !strings.Contains(text, "GUEST") {
				continue
			}
			if found := printsName.FindString(idAndName.ReplaceAllString(text, "")); found != "" {
				t.Errorf("%s: the %s has %s, which is not in the form vm:100 (mail): use a macro of source/texts.yaml", a.Alert, name, found)
			}
		}
	}
}

var runbookSections = []string{"What to do", "Never", "Meaning", "Confirm", "Likely causes"}

// laterRunbookSections can follow the others. A runbook has "Over when" if the end of its alert is not just the end of the fault.
var laterRunbookSections = []string{"Over when", "If this is normal here"}

func TestRulesHaveRunbooks(t *testing.T) {
	pages := map[string]bool{}
	for _, name := range filesNamed(t, runbooksDir+"/[A-Z]*.md") { // lowercase pages describe repairs by hand
		if base := filepath.Base(name); base != "README.md" {
			pages[strings.TrimSuffix(base, ".md")] = true
		}
	}
	heading := regexp.MustCompile(`(?m)^## (.*)$`)
	for _, a := range alertRules(t) {
		t.Run(a.Alert, func(t *testing.T) {
			delete(pages, a.Alert)
			text, err := os.ReadFile(filepath.Join(runbooksDir, a.Alert+".md"))
			if err != nil {
				t.Fatalf("%v: write this runbook, with the sections %q", err, runbookSections)
			}
			if !strings.HasPrefix(string(text), "# "+a.Alert+"\n") {
				t.Errorf("the page does not begin with # %s", a.Alert)
			}
			parts := heading.FindAllStringSubmatchIndex(string(text), -1)
			var have []string
			for i, p := range parts {
				title, end := string(text[p[2]:p[3]]), len(text)
				have = append(have, title)
				if i+1 < len(parts) {
					end = parts[i+1][0]
				}
				body := strings.TrimSpace(string(text[p[1]:end]))
				if len(body) < 20 {
					t.Errorf("section %s says nothing: write at least one sentence", title)
				}
				if title == "Confirm" && !strings.Contains(body, "```") {
					t.Error("section Confirm has no command in a ``` block")
				}
				if title == "What to do" {
					checkFirstStep(t, body)
				}
			}

			want := slices.Clone(runbookSections)
			for _, title := range laterRunbookSections {
				if slices.Contains(have, title) {
					want = append(want, title)
				}
			}
			if !slices.Equal(have, want) {
				t.Errorf("sections are %q, want %q", have, want)
			}
		})
	}
	for page := range pages {
		t.Errorf("runbook %s.md is of no alert: run make rules, or remove the page", page)
	}
}

// The pager sends the first step with the alert, as plain text and without the lines below it.
func checkFirstStep(t *testing.T, steps string) {
	t.Helper()
	first, next, _ := strings.Cut(steps, "\n")
	switch {
	case !strings.HasPrefix(first, "1. "):
		t.Errorf("the section does not begin with a numbered step: %q", first)
	case strings.HasPrefix(next, " "):
		t.Errorf("the first step is longer than one line: %q", first)
	case len(first) > 200:
		t.Errorf("the first step has %d characters, more than 200", len(first))
	case strings.Contains(first, "]("):
		t.Errorf("the first step contains a link: %q", first)
	}
}

var subjectTitles = map[string]string{
	"quorum": "Quorum and nodes", "links": "Corosync links", "exporter": "Exporter", "ceph": "Ceph", "ha": "HA",
	"guests": "Guests", "migration": "VMs and migrations", "backups": "Storages, backups and replication",
	"hardware": "Disks and temperatures",
	"boot":     "Resets",
	"network":  "Ports and the networks of Ceph",
}

func TestAlertsDocIsCurrent(t *testing.T) {
	var b strings.Builder
	for _, subject := range subjects {
		fmt.Fprintf(&b, "\n## %s\n| alert | severity | for | meaning |\n| --- | --- | --- | --- |\n", subjectTitles[subject])
		for _, a := range alertRules(t) {
			if a.Labels["quorum"] != "" && a.subject() == subject {
				fmt.Fprintf(&b, "| [%s](../runbooks/%s.md) | %s | %s | The same during a loss of quorum: see the label `quorum`. |\n", a.Alert, a.Alert, a.Labels["severity"], a.For)
			} else if a.Labels["guests"] != "" && a.subject() == subject {
				fmt.Fprintf(&b, "| [%s](../runbooks/%s.md) | %s | %s | The same if guests ran on it: see the label `guests`. |\n", a.Alert, a.Alert, a.Labels["severity"], a.For)
			} else if a.subject() == subject {
				fmt.Fprintf(&b, "| [%s](../runbooks/%s.md) | %s | %s | %s |\n", a.Alert, a.Alert, a.Labels["severity"], a.For, strings.ReplaceAll(runbooks.Meaning(a.Alert), "|", "\\|"))
			}
		}
	}
	b.WriteString("\n")
	generated(t, alertsDoc, b.String())
}

func TestRunbookIndexIsCurrent(t *testing.T) {
	var b strings.Builder
	for _, subject := range subjects {
		fmt.Fprintf(&b, "\n## %s\n", subjectTitles[subject])
		for _, a := range alertRules(t) {
			if a.subject() == subject && a.Labels["guests"] == "" {
				fmt.Fprintf(&b, "- [%s](%s.md) (%s)\n", a.Alert, a.Alert, a.Labels["severity"])
			}
		}
	}
	b.WriteString("\n")
	generated(t, filepath.Join(runbooksDir, "README.md"), b.String())
}
