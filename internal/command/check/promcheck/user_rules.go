package promcheck

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/text/promql"
)

const userRulesItem = "your rules"

// userRules returns the rules that the user has written.
func (s snapshot) userRules() (all []userrules.Rule) {
	for _, r := range s.otherRules {
		if !userrules.IsFromQuorate(r.group, r.Name, r.Labels, r.Annotations) {
			all = append(all, userrules.Rule{File: r.file, Name: r.Name, Expr: r.Query})
		}
	}
	return all
}

// reportFailing returns an item for each failing rule that is not Quorate's. It is a failure of this setup if the rule reads a metric of
// Quorate's job, and otherwise a warning.
func (s snapshot) reportFailing(failing []rule, stored families) (items []check.Item) {
	for _, r := range failing {
		found := fmt.Sprintf("%s in %s fails: %s", r.Name, r.file, r.LastError)
		ours := r.metricsAmong(stored.ours)
		shared := r.metricsAmong(stored.shared())

		switch {
		case shared != nil:
			items = append(items, failed(userRulesItem, found+"; both Quorate and another job have "+list(shared), s.renameRepair(shared)))
		case ours != nil:
			items = append(items, failed(userRulesItem, found, "several nodes can export "+list(ours)+": aggregate with `max by (…)` before a join"))
		default:
			items = append(items, warning(userRulesItem, found, "correct this rule, or a recording rule that it reads"))
		}
	}
	return items
}

// metricsAmong returns the metrics of these families that the rule reads, except "up", which each job has.
func (r rule) metricsAmong(stored []family) (metrics []string) {
	reads := map[string]bool{}
	for _, s := range promql.Selectors(r.Query) {
		reads[s.Metric()] = true
	}

	for _, f := range stored {
		if f.metric != "up" && reads[f.metric] {
			metrics = append(metrics, f.metric)
		}
	}
	return metrics
}

// checkUserRules warns about each rule of the user that also reads Quorate's targets, or that misses its series.
func (s snapshot) checkUserRules(stored families) (items []check.Item) {
	setup := userrules.Setup{Names: s.names, OthersHave: stored.serve, HasOnlyTokens: len(s.targets) > 0}
	for _, t := range s.targets {
		setup.HasOnlyTokens = setup.HasOnlyTokens && t.isRemote
		labels := map[string]string{}
		for name, value := range t.Labels {
			labels[string(name)] = string(value)
		}
		setup.Targets = append(setup.Targets, labels)
	}

	for _, f := range setup.Check(s.userRules()) {
		repair := f.Repair()
		renamesAll := len(s.names.Beside) == 0
		if f.Kind == userrules.ReadsRenamedMetric && renamesAll {
			repair += "; or rename only what other exporters have too, with `quorate bundle prometheus --choose-names --write FILE`"
		}
		items = append(items, warning(userRulesItem, f.Problem(), repair))
	}
	return items
}

// serve reports whether a job that the selector accepts has its metric. That can also be the user's own scrape of Quorate.
func (f families) serve(selector userrules.Selector) bool {
	// Some metrics exist only during a fault or with certain hardware, so any metric of the same exporter counts.
	e := exporterWith(selector.Metric)
	if e != "" && slices.ContainsFunc(f.others, func(one family) bool { return one.sharedWith == e && one.isAcceptedBy(selector) }) {
		return true
	}

	return slices.ContainsFunc(slices.Concat(f.ours, f.others), func(one family) bool {
		return one.metric == selector.Metric && one.isAcceptedBy(selector)
	})
}

func (f family) isAcceptedBy(selector userrules.Selector) bool {
	return selector.Accepts("job", f.job) && selector.Accepts("cluster", f.cluster)
}
