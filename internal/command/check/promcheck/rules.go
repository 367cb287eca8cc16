package promcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/promql"
)

// A rule is an alerting or recording rule of Quorate, either as this program ships it or as Prometheus has loaded it.
type rule struct {
	prom.LoadedRule
	file, group string
	frequent    bool // its group runs at least every 15 s, so the check waits for its first evaluation
}

func (r rule) isRecord() bool { return strings.Contains(r.Name, ":") }

func shippedRules() ([]rule, error) {
	groups, err := alerts.Load(alerts.Rules())
	return rulesOf(groups), err
}

func rulesOf(groups []alerts.Group) (all []rule) {
	for _, g := range groups {
		for _, r := range g.Rules {
			definition := prom.LoadedRule{Name: cmp.Or(r.Alert, r.Record), Query: r.Expr, Labels: r.Labels}
			all = append(all, rule{LoadedRule: definition, file: g.File, group: g.Name})
		}
	}
	return all
}

func byName(rules []rule) map[string][]rule {
	named := map[string][]rule{}
	for _, r := range rules {
		named[r.Name] = append(named[r.Name], r)
	}
	return named
}

// splitRules returns the rules of Quorate that Prometheus has loaded, from any group and file. An alert of the user can have the same name
// as one of Quorate, so an alert counts only if it also has the label "subject" and a runbook URL. others are all remaining rules.
func splitRules(groups []prom.RuleGroup, shipped []rule) (ours, others []rule) {
	known := byName(shipped)
	for _, g := range groups {
		for _, loaded := range g.Rules {
			r := rule{LoadedRule: loaded, file: g.File, group: g.Name, frequent: g.Interval <= 15}
			isOurAlert := r.Labels["subject"] != "" && r.Annotations["runbook_url"] != "" && path.Base(g.File) != alertconfig.OwnFile
			switch {
			case known[r.Name] != nil && (r.isRecord() || isOurAlert):
				ours = append(ours, r)
			default:
				others = append(others, r)
			}
		}
	}
	return ours, others
}

func namesIn(rules []rule) (names metricname.Names, readsAllJobs bool) {
	var expressions []string
	for _, r := range rules {
		expressions = append(expressions, r.Query)
	}
	return rulegen.NamesIn(expressions)
}

// recordedNames returns the names in the rule metricname.NamesRecord. Only they show the prefix of metrics that no rule reads.
func recordedNames(groups []prom.RuleGroup) (names metricname.Names, found bool) {
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Name != metricname.NamesRecord {
				continue
			}
			series := model.Metric{}
			for name, value := range r.Labels {
				series[model.LabelName(name)] = model.LabelValue(value)
			}
			names, err := metricname.NamesOfRecord(series)
			return names, err == nil
		}
	}
	return names, false
}

// selectsNodeJob reports whether a rule confirms the name of the job for the nodes.
func selectsNodeJob(rules []rule, names metricname.Names) bool {
	selector := fmt.Sprintf("up{job=%q}", names.NodeJob)
	return slices.ContainsFunc(rules, func(r rule) bool { return strings.Contains(r.Query, selector) })
}

// expectedSignatures returns the valid signatures (see signature) for each shipped rule, by the name of the rule. If the user changes the
// "for" of an alert, some generated rules lose a part of their expression. So the rules are generated again with each "for" changed, and
// those signatures are valid too.
func expectedSignatures(shipped []rule, names metricname.Names) (map[string][]string, error) {
	signatures := map[string][]string{}
	changes := map[string]rulegen.Change{}
	for _, r := range shipped {
		signatures[r.Name] = append(signatures[r.Name], signature(names.Query(r.Query)))
		changes[r.Name] = rulegen.Change{For: "1h"}
	}

	files, err := rulegen.Generate(rulegen.Settings{Names: metricname.DefaultNames(), Changes: changes})
	if err != nil {
		return nil, err
	}
	for _, text := range files {
		var file struct{ Groups []alerts.Group }
		if err := yaml.Unmarshal(text, &file); err != nil {
			return nil, err
		}
		for _, r := range rulesOf(file.Groups) {
			signatures[r.Name] = append(signatures[r.Name], signature(names.Query(r.Query)))
		}
	}
	return signatures, nil
}

// labelsOfAlert matches a clause "without (…, alertstate, …)". A signature leaves it out, because it also lists the labels that the user
// has added to alerts.
var labelsOfAlert = regexp.MustCompile(`without\s*\([^)]*\balertstate\b[^)]*\)`)

// signature reduces a PromQL expression to its sorted names, strings and operators, so that two rules can be compared. The signature stays
// the same if Prometheus reformats the expression, or if a user changes a threshold or an exemption.
func signature(expr string) string {
	expr = alertconfig.WithoutExemptions(expr)

	var tokens []string
	for token := range promql.Tokens(labelsOfAlert.ReplaceAllString(expr, "")) {
		switch {
		case token.Text == "by", token.Text == "ignoring": // Prometheus omits these words if their list of labels is empty
		case token.Kind == promql.Comparison, token.Text == "*", token.Text == "/":
			tokens = append(tokens, token.Text)
		case token.Kind == promql.Word, token.Kind == promql.String:
			text, _, _ := strings.Cut(token.Value(), ":for_") // the rules for Mimir use copies of recording rules, named NAME:for_…
			tokens = append(tokens, strings.ToLower(text))
		}
	}
	slices.Sort(tokens)
	return strings.Join(tokens, " ")
}

func (s snapshot) checkRules(ctx context.Context, p prom.Client, shipped []rule) []check.Item {
	core, full := s.filesOfSets()
	switch {
	case s.rulesErr != nil:
		return []check.Item{unreadable("rules", s.rulesErr)}
	case len(s.rules) == 0:
		return []check.Item{failed("rules", "Prometheus has no rules of Quorate", s.loadRulesRepair())}
	case core != nil && full != nil:
		return []check.Item{failed("rules", "both the core ("+list(core)+") and the full set ("+slices.Min(full)+") are loaded, so alerts come twice",
			"delete the files of one set or remove them from rule_files, and reload Prometheus")}
	case s.core != nil:
		return append(s.compareCore(), checkEvaluation(ctx, p, s.rules)...)
	}

	needed := slices.DeleteFunc(slices.Clone(shipped), func(r rule) bool { return s.leftOut[r.Name] })
	return append(compareRules(s.rules, needed, s.names), checkEvaluation(ctx, p, s.rules)...)
}

// loadRulesRepair returns the advice for a Prometheus without rules of Quorate.
func (s snapshot) loadRulesRepair() string {
	if s.usesBundle() {
		return "run `quorate bundle write DIR` and `quorate bundle prometheus --write FILE`, and reload Prometheus"
	}
	return "put core.yaml beside prometheus.yml, add it to the list rule_files there, and reload Prometheus; with a token, `quorate connect NODE` does that"
}

// compareRules reports the rules that Prometheus has loaded twice, in another version, or not at all. A missing alert is usually no fault,
// because the user may have switched it off. It is a fault if the alert is one of alertconfig.Causes, on which other rules rely.
func compareRules(loaded, shipped []rule, names metricname.Names) (items []check.Item) {
	const name = "rules"
	expected, err := expectedSignatures(shipped, names)
	if err != nil {
		return []check.Item{unknown(name, "cannot be compared with those of this program: "+err.Error(), "report this as a fault of Quorate")}
	}

	have := byName(loaded)
	var off, missing, missingFiles, different, twice []string
	for ruleName, want := range byName(shipped) {
		got := have[ruleName]
		switch {
		case len(got) == 0 && !want[0].isRecord() && !slices.Contains(alertconfig.Causes(), ruleName):
			off = append(off, ruleName)
		case len(got) < len(want):
			missing = append(missing, ruleName)
			missingFiles = append(missingFiles, want[0].file)
		case len(got) > len(want) && groupCount(got) > groupCount(want):
			twice = append(twice, ruleName)
		}
		for _, r := range got {
			if !slices.Contains(expected[ruleName], signature(r.Query)) {
				different = append(different, ruleName)
			}
		}
	}

	if twice != nil {
		var files []string
		for _, r := range have[slices.Min(twice)] {
			files = append(files, r.file)
		}
		items = append(items, failed(name, fmt.Sprintf("%s loaded twice, such as %s from %s", human.Count(len(twice), "rule"), slices.Min(twice), list(files)),
			"remove one copy from rule_files, and reload Prometheus"))
	}

	switch {
	case different != nil: // checked first, because another version also explains why rules are missing
		items = append(items, failed(name, "from an older or newer version of Quorate, or edited: "+list(different),
			"run `quorate bundle write` again with the newest version, and reload Prometheus; for a pager, run `quorate pager install`"))
	case missing != nil:
		items = append(items, failed(name, "partly loaded: rules of "+list(missingFiles)+" are missing, such as "+slices.Min(missing),
			"run `quorate bundle write DIR` again, check that rule_files has DIR/rules/*.yaml, and reload Prometheus"))
	}

	found := human.Count(len(loaded), "rule") + " loaded"
	if off != nil {
		found += "; switched off or removed: " + list(off)
	}
	return orGood(items, name, found)
}

func groupCount(rules []rule) int {
	groups := map[[2]string]bool{}
	for _, r := range rules {
		groups[[2]string{r.file, r.group}] = true
	}
	return len(groups)
}

// withHealth returns the rule with its health. If Prometheus has not evaluated the rule yet, which can take an hour, withHealth runs its
// expression as a query, and marks the rule as bad if the execution fails.
func withHealth(ctx context.Context, p prom.Client, r rule) (rule, error) {
	if r.Health == v1.RuleHealthGood || r.Health == v1.RuleHealthBad {
		return r, nil
	}
	_, err := p.Query(ctx, r.Query, time.Time{})
	if refused, ok := errors.AsType[*v1.Error](err); ok && refused.Type == v1.ErrExec {
		r.Health = v1.RuleHealthBad
		r.LastError = refused.Msg
		return r, nil
	}
	return r, err
}

// failingRules returns the rules whose evaluation fails. If that is unknown for some, it also returns an item with this name.
func failingRules(ctx context.Context, p prom.Client, rules []rule, name string) (failing []rule, items []check.Item) {
	const parallelQueries = 4
	rules, err := parallel.MapLimit(rules, parallelQueries, func(r rule) (rule, error) { return withHealth(ctx, p, r) })
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		items = append(items, unknown(name, "some rules are not evaluated yet, and their query fails: "+first, runAgain))
	}
	return slices.DeleteFunc(rules, func(r rule) bool { return r.Health != v1.RuleHealthBad }), items
}

func checkEvaluation(ctx context.Context, p prom.Client, rules []rule) []check.Item {
	const name = "evaluation"
	failing, items := failingRules(ctx, p, rules, name)
	if len(failing) > 0 {
		repair := "remove targets and rules that exist twice, or raise the limit that the error names"
		if strings.HasPrefix(failing[0].LastError, "write to WAL") { // the words of Prometheus
			repair = "Prometheus cannot write to its disk: run `df -h` on its machine, and free some space"
		}
		items = append(items, failed(name, fmt.Sprintf("%s failing, such as %s: %s", human.Count(len(failing), "rule"), failing[0].Name, failing[0].LastError),
			repair+"; "+prom.WithoutLogin(p.Prometheus)+"/rules shows all errors"))
	}
	return orGood(items, name, "no rule of Quorate fails")
}
