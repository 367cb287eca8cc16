package metricname

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/promql"
)

// Names say how Prometheus stores the series of the exporters.
type Names struct {
	// NodeJob is the job label of the main scrape of each node. If this scrape fails, the node does not answer.
	NodeJob string
	// OtherJobs are the job labels of further scrapes of the same exporters, such as the one for Ceph.
	OtherJobs []string
	// Prefix is put before the metric names that Beside selects.
	Prefix string
	// Beside limits the Prefix to the names that these exporters have too. If it is empty, all CompatibleMetrics get the Prefix.
	Beside []Exporter
}

// CompatibleMetrics is a regular expression for the names that begin like those of an Exporter. Some of them exist only in Quorate.
const CompatibleMetrics = `(?:pve|ceph|node|smartctl)_.+`

// DefaultNames returns the names that the shipped rules and dashboards use.
func DefaultNames() Names {
	return Names{NodeJob: "proxmox", OtherJobs: []string{"ceph", "quorate-ceph"}}
}

// Jobs returns the job label of each scrape that the rules read.
func (n Names) Jobs() []string { return append([]string{n.NodeJob}, n.OtherJobs...) }

// IsDefault reports whether n are the DefaultNames.
func (n Names) IsDefault() bool {
	return n.Prefix == "" && slices.Equal(n.Jobs(), DefaultNames().Jobs())
}

var (
	jobName    = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_./-]{0,99}$`)
	namePrefix = lazyregexp.New(`^(?:[A-Za-z_][A-Za-z0-9_]{0,49})?$`)
)

// Validate refuses names that would need escapes in a query.
func (n Names) Validate() error {
	for _, job := range n.Jobs() {
		if !jobName.MatchString(job) {
			return fmt.Errorf("%.110q cannot be the name of a job: use up to 100 letters, digits and _ . / -", job)
		}
	}
	if !namePrefix.MatchString(n.Prefix) {
		return fmt.Errorf("%.60q cannot be the prefix of metrics: use up to 50 letters, digits and _, and no digit first", n.Prefix)
	}
	for _, e := range n.Beside {
		if !slices.Contains(Exporters(), e) {
			return fmt.Errorf("%.60q is no exporter that shares metric names with Quorate: choose from %s", e, JoinExporters(Exporters()))
		}
	}
	return nil
}

// JobPattern returns a regular expression for all jobs. It writes a dot as [.], because a backslash would have to be doubled for each
// level of quotes.
func (n Names) JobPattern() string {
	return strings.ReplaceAll(strings.Join(n.Jobs(), "|"), ".", "[.]")
}

var (
	// exportedMetric matches the metric names that a scrape of the exporter gives. Names of recording rules differ by a colon.
	exportedMetric   = lazyregexp.New(`^(?:up|(?:corosync|qemu|quorate|scrape|process|go)_\w+|` + CompatibleMetrics + `)$`)
	compatibleMetric = lazyregexp.New(`^` + CompatibleMetrics + `$`)
	templateAction   = lazyregexp.New(`\{\{(?:[^"` + "`" + `]|"(?:[^"\\]|\\.)*"|` + "`[^`]*`" + `)*?\}\}`)
	singleWord       = lazyregexp.New(`^.\w+.$`)
	templateString   = lazyregexp.New(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`")
)

// Query rewrites a query that was written for the DefaultNames. Each metric of the exporter gets its stored name, and a matcher
// for the jobs of n. A selector that names the default NodeJob, or all default jobs, gets the corresponding jobs of n. A selector that
// names any other job keeps it.
func (n Names) Query(query string) string { return n.query(query, `"`) }

// WithJobVariables replaces the jobs of the DefaultNames in a query by the dashboards' variables: $main_job for the NodeJob, and $job
// for all jobs.
func WithJobVariables(query string) string {
	n := DefaultNames()
	return strings.NewReplacer(`job="`+n.NodeJob+`"`, `job=~"$main_job"`, `job=~"`+n.JobPattern()+`"`, `job=~"$job"`).Replace(query)
}

// WithoutOtherExporters restricts the CompatibleMetrics in a query to the jobs of the DefaultNames, so that the query reads no series of
// other exporters. Unlike Query, it leaves all other metrics unrestricted, because a pager also scrapes some of them under another job.
func WithoutOtherExporters(query string) string {
	return promql.ReplaceSelectors(query, func(s promql.Selector) string {
		if !compatibleMetric.MatchString(s.Name) {
			return s.Text
		}
		return DefaultNames().Query(s.Text)
	})
}

// Template applies Query to each string literal in an alert template. A literal of one word is probably a label value, so it is not
// changed. The exception is a literal in a {{ … }} that has the word "query": there, the word can be a metric name.
func (n Names) Template(text string) string {
	return templateAction.ReplaceAllStringFunc(text, func(action string) string {
		return templateString.ReplaceAllStringFunc(action, func(literal string) string {
			if singleWord.MatchString(literal) && !strings.Contains(action, "query") {
				return literal
			}
			quote := literal[:1]
			content := literal[1 : len(literal)-1]
			return quote + n.query(content, "'") + quote
		})
	})
}

func (n Names) query(query, quote string) string {
	if !n.IsDefault() {
		query = otherCephFilter.ReplaceAllString(query, "") // not needed, because withJob replaces AnyJob
	}

	return promql.ReplaceSelectors(query, func(s promql.Selector) string {
		if !isExported(s.Name) {
			return s.Text
		}
		return n.Metric(s.Name) + "{" + n.withJob(s.Matchers, quote) + "}"
	})
}

func isExported(name string) bool {
	isLabel := name == "ceph_daemon" || name == "node_id"
	return exportedMetric.MatchString(name) && !strings.Contains(name, ":") && !isLabel
}

// withJob returns the matchers of a selector with a matcher for the jobs of n. It adds one, or replaces the default jobs.
func (n Names) withJob(matchers, quote string) string {
	found, hasJob := jobMatcher(matchers)
	if !hasJob {
		job := "job=~" + quote + n.JobPattern() + quote
		if strings.TrimSpace(matchers) == "" {
			return job
		}
		return matchers + ", " + job
	}

	quote = found.Literal[:1]
	value := strings.TrimSuffix(found.Literal[1:], quote) // with its escapes
	switch value {
	case DefaultNames().NodeJob:
		value = n.NodeJob
	case DefaultNames().JobPattern():
		value = n.JobPattern()
	case AnyJob:
		if !n.IsDefault() {
			value = n.JobPattern()
		}
	}
	return matchers[:found.Start] + "job" + found.Operator + quote + value + quote + matchers[found.End:]
}

// jobMatcher returns the first of a selector's matchers that is for the label job.
func jobMatcher(matchers string) (m promql.Matcher, found bool) {
	for _, m := range promql.Matchers(matchers) {
		if m.Label == "job" {
			return m, true
		}
	}
	return m, false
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
