package rulegen

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Settings are the user's changes to the shipped rules.
type Settings struct {
	Names   metricname.Names
	Changes map[string]Change // by the name of the alert; unknown names change nothing
}

// A Change applies to all rules with the same alert name.
type Change struct {
	Off       bool       // omit the alert; UnusedRecords finds the recording rules that only it has read
	For       string     // a duration of Prometheus; "" for the shipped one
	Threshold *float64   // in the unit of Threshold.Meaning
	Overrides []Override // the first one that matches counts
}

// An Override is the threshold of some series.
type Override struct {
	Matcher   string // what follows "and" to select them, such as: on (node) QUERY
	Threshold float64
}

// Header is the first line of each generated file.
const Header = "# Generated from alerts/source in the repository of Quorate. Do not edit.\n"

const (
	runbookBase   = "https://github.com/quorate/quorate/blob/main/docs/runbooks/"
	clusterSuffix = "{{ with $labels.cluster }} ({{ . }}){{ end }}"
)

// Generate returns the rule files by name, such as quorum.yaml.
func Generate(s Settings) (map[string][]byte, error) { return generate(alerts.Source(), s) }

func generate(source fs.FS, s Settings) (map[string][]byte, error) {
	if err := s.Names.Validate(); err != nil {
		return nil, err
	}
	files, err := readSource(source)
	if err != nil {
		return nil, err
	}

	g := newGenerator(files, s)
	groups := map[string][]Group{}
	for _, file := range files {
		for _, group := range file.Groups {
			generated, err := g.group(file.name, group)
			if err != nil {
				return nil, fmt.Errorf("alerts/source/%s: %w", file.name, err)
			}
			groups[file.name] = append(groups[file.name], generated)
		}
	}
	g.memory.addGroups(groups, s.Names)

	texts := map[string][]byte{}
	for _, file := range files {
		if len(groups[file.name]) == 0 {
			continue
		}
		generated := File{Groups: groups[file.name], comment: file.comment}
		if texts[file.name], err = generated.Marshal(Header); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", file.name, err)
		}
	}
	return texts, nil
}

type generator struct {
	Settings
	functions map[string]function // by name; only those that all rules can call
	memory    *memory
}

func newGenerator(files []sourceFile, s Settings) generator {
	g := generator{Settings: s, functions: map[string]function{}, memory: &memory{}}
	for _, file := range files {
		for _, m := range file.Macros {
			g.functions[m.Name] = m.call
		}
	}

	g.functions["jobs"] = constant(metricname.DefaultNames().JobPattern())
	g.functions["any_job"] = constant(`job=~"` + metricname.AnyJob + `"`)
	g.functions["inhibited"] = inhibited
	g.functions["last_known"] = g.memory.lastKnown
	g.functions["threshold"] = thresholdFunction(thresholdsOf(files), s.Changes)
	return g
}

func (g generator) group(file string, source sourceGroup) (Group, error) {
	g.memory.file = file
	group := Group{Name: source.Name, Interval: source.Interval, comments: source.comments}
	for _, rule := range source.Rules {
		rules, err := g.rules(file, source.Interval, rule)
		if err != nil {
			return group, fmt.Errorf("%s%s: %w", rule.Alert, rule.Record, err)
		}
		for _, generated := range g.withComments(rule, rules) {
			isAlertSwitchedOff := generated.Alert != "" && g.Changes[generated.Alert].Off
			if !isAlertSwitchedOff {
				group.Rules = append(group.Rules, generated)
			}
		}
	}
	return group, nil
}

// rules returns the Prometheus rules for one rule of the source, with all macros expanded. interval is that of its group.
func (g generator) rules(file, interval string, source sourceRule) ([]alerts.Rule, error) {
	rules := []alerts.Rule{{Record: source.Record, Expr: source.Expr, Labels: source.Labels}}
	functions := g.functions
	var err error
	if source.Alert != "" {
		functions = maps.Clone(functions)
		if rules, err = g.alertRules(file, interval, source, functions); err != nil {
			return nil, err
		}
	}

	for i, rule := range rules {
		expr, err := expand(strings.TrimSpace(rule.Expr), functions, 0)
		if err != nil {
			return nil, err
		}
		rules[i].Expr = g.Names.FromAnyCephJob(g.Names.Query(expr), `"`)

		for _, name := range slices.Sorted(maps.Keys(rule.Annotations)) {
			text, err := expand(rule.Annotations[name], functions, 0)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			rule.Annotations[name] = g.Names.FromAnyCephJob(g.Names.Template(text), "'")
		}
	}
	return rules, nil
}

// alertRules returns the recording rules that keep an alert firing without data, followed by the alert itself. It adds the macros that
// are specific to this alert, such as $held(), to functions.
func (g generator) alertRules(file, interval string, source sourceRule, functions map[string]function) ([]alerts.Rule, error) {
	changedFor := g.Changes[source.Alert].For
	alert := alerts.Rule{
		Alert:  source.Alert,
		Expr:   source.Expr,
		For:    cmp.Or(changedFor, source.For),
		Labels: map[string]string{"severity": source.Severity, "subject": subjectOf(file)},
		Annotations: map[string]string{
			"summary":     source.Title + clusterSuffix,
			"description": source.Description,
			"runbook_url": runbookBase + source.Alert + ".md",
		},
	}
	maps.Copy(alert.Labels, source.Labels)

	wait, err := model.ParseDuration(alert.For)
	if err != nil {
		return nil, fmt.Errorf("for: %w", err)
	}
	functions["twice_for"] = constant(inSeconds(2 * time.Duration(wait)).String())

	// $unless_for_is_changed(TEXT) gives its argument, or nothing if the user has changed "for".
	unlessChanged := macro{Parameters: []string{"TEXT"}}
	if changedFor == "" {
		unlessChanged.Text = "TEXT"
	}
	functions["unless_for_is_changed"] = unlessChanged.call

	if source.Fault == "" && source.Expr == "" {
		return nil, errors.New("an alert needs fault or expr")
	}
	if source.Fault == "" {
		return []alerts.Rule{alert}, nil
	}

	step, err := model.ParseDuration(cmp.Or(interval, "1m")) // the default of Prometheus
	if err != nil {
		return nil, fmt.Errorf("the interval of its group: %w", err)
	}
	h, err := holdOf(source, time.Duration(wait), time.Duration(step))
	if err != nil {
		return nil, err
	}
	functions["held"] = constant(h.held)
	functions["firing"] = constant("(" + h.firing + ")")
	alert.Expr = cmp.Or(source.Expr, h.firing)
	return append(h.records, alert), nil
}

// subjectOf returns the label "subject" for the alerts in a file, which is the first word of its name: ceph for ceph-osd.yaml.
func subjectOf(file string) string {
	subject, _, _ := strings.Cut(strings.TrimSuffix(file, ".yaml"), "-")
	return subject
}
