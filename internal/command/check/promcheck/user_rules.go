package promcheck

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/text/human"
)

const userRulesItem = "your rules"

// checkUserRules warns about each rule of the user that also reads Quorate's targets, or that misses its series.
func (s snapshot) checkUserRules(stored families) (items []check.Item) {
	setup := userrules.Setup{Names: s.names, OthersHave: stored.serve}
	for _, t := range s.targets {
		labels := map[string]string{}
		for name, value := range t.Labels {
			labels[string(name)] = string(value)
		}
		setup.Targets = append(setup.Targets, labels)
	}

	for _, f := range setup.Check(s.userRules) {
		repair := f.Repair()
		renamesAll := len(s.names.Beside) == 0
		if f.Kind == userrules.ReadsRenamedMetric && renamesAll {
			repair += "; or rename only what other exporters have too, with `quorate bundle prometheus --choose-names --write FILE`"
		}
		items = append(items, warning(userRulesItem, f.Problem(), repair))
	}
	return orGood(items, userRulesItem, fmt.Sprintf("%s, no conflict with the bundle", human.Count(len(s.userRules), "rule")))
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
