package rulegen

import (
	"fmt"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// NamesRecord is a recorded series whose labels have the Names, so that other programs can read them from Prometheus. It does not exist
// for the DefaultNames.
const NamesRecord = "quorate:names"

// RecordFile returns a rule file that records NamesRecord.
func (n Names) RecordFile() ([]byte, error) {
	labels := map[string]string{"jobs": strings.Join(n.Jobs(), ",")}
	switch {
	case len(n.Beside) > 0: // without the label prefix, which version 0.9.0 on a node would put before all CompatibleMetrics
		labels["beside"] = JoinExporters(n.Beside)
		labels["beside_prefix"] = n.Prefix
	case n.Prefix != "":
		labels["prefix"] = n.Prefix
	}
	rule := alerts.Rule{Record: NamesRecord, Expr: "vector(1)", Labels: labels}
	return File{Groups: []Group{{Name: "quorate-names", Interval: "15s", Rules: []Rule{{Rule: rule}}}}}.Marshal(Header)
}

// NamesOfRecord returns the names in a series of NamesRecord.
func NamesOfRecord(series model.Metric) (Names, error) {
	jobs := strings.Split(string(series["jobs"]), ",")
	n := Names{NodeJob: jobs[0], OtherJobs: jobs[1:], Prefix: string(series["prefix"])}
	if series["beside"] != "" {
		n.Beside = SplitExporters(string(series["beside"]))
		n.Prefix = string(series["beside_prefix"])
	}

	if err := n.Validate(); err != nil {
		return n, fmt.Errorf("the series %s is not valid: %w", NamesRecord, err)
	}
	return n, nil
}

// looseToken is queryToken for a query that can have spaces between a name and its matchers.
var looseToken = lazyregexp.New(quoted + `|#.*|[\w:]+(?:\s*` + matcherList + `)?|` + matcherList)

// OwnQuery is like Query, but for a rule of the user. Such a rule can also read other exporters, so OwnQuery changes only the metrics for
// which isOurs is true, and "up" of the default NodeJob. A selector that names another job stays as it is.
func (n Names) OwnQuery(query string, isOurs func(metric string) bool) string {
	return looseToken.ReplaceAllStringFunc(query, func(token string) string {
		name, matchers, hasMatchers := strings.Cut(token, "{")
		name = strings.TrimSpace(name)
		if name != "up" && !isOurs(name) {
			return token
		}
		if hasMatchers {
			matchers = strings.TrimRight(strings.TrimSuffix(matchers, "}"), ", \t\n")
			matchers = spacedJob.ReplaceAllString(matchers, "job$1")
		}

		job := jobMatcher.FindStringSubmatch(matchers)
		switch {
		case job == nil && name == "up":
			return token
		case job != nil && job[2] != DefaultNames().NodeJob && job[2] != n.NodeJob:
			return token
		}
		return n.Query(name + "{" + matchers + "}")
	})
}

var spacedJob = lazyregexp.New(`\bjob\s*(=~|!~|!=|=)\s*`)
