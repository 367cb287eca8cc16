package rulegen

import (
	"fmt"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/promql"
)

// NamesRecord is a recorded series whose labels have the Names, so that other programs can read them from Prometheus. It does not exist
// for the DefaultNames. The bundles that users have installed record these labels, so their names never change.
const NamesRecord = "quorate:names"

// RecordFile returns a rule file that records NamesRecord.
func (n Names) RecordFile() ([]byte, error) {
	labels := map[string]string{"jobs": strings.Join(n.Jobs(), ",")}
	switch {
	case len(n.Beside) > 0:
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

// OwnQuery is like Query, but for a rule of the user. Such a rule can also read other exporters, so OwnQuery changes only the metrics for
// which isOurs is true, and "up" of the default NodeJob. A selector that names another job stays as it is.
func (n Names) OwnQuery(query string, isOurs func(metric string) bool) string {
	return promql.ReplaceSelectors(query, func(s promql.Selector) string {
		job, hasJob := jobMatcher(s.Matchers)
		switch {
		case s.Name != "up" && !isOurs(s.Name):
			return s.Text
		case !hasJob && s.Name == "up":
			return s.Text
		case hasJob && job.Value != DefaultNames().NodeJob && job.Value != n.NodeJob:
			return s.Text
		}

		// Query appends a matcher, which must not follow a comment or a comma.
		matchers := strings.TrimRight(promql.WithoutComments(s.Matchers), ", \t\r\n")
		return n.Query(s.Name + "{" + matchers + "}")
	})
}
