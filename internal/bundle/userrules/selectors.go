package userrules

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/promql"
)

// A Selector is a metric with its label matchers, as a rule reads it.
type Selector struct {
	Metric   string
	matchers []matcher
}

type matcher struct {
	label, operator, value string
}

// selectorsIn returns the selectors of an expression whose metric is in the set.
func selectorsIn(expr string, metrics map[string]bool) (all []Selector) {
	for _, found := range promql.Selectors(expr) {
		s := Selector{Metric: found.Metric()}
		if !metrics[s.Metric] {
			continue
		}

		for _, m := range promql.Matchers(found.Matchers) {
			if !m.IsName() {
				s.matchers = append(s.matchers, matcher{label: m.Label, operator: m.Operator, value: m.Value})
			}
		}
		all = append(all, s)
	}
	return all
}

func (m matcher) accepts(value string) bool {
	isNegated := strings.HasPrefix(m.operator, "!")
	if !strings.HasSuffix(m.operator, "~") {
		return (value == m.value) != isNegated
	}
	matches, err := regexp.MatchString("^(?s:"+m.value+")$", value)
	return err == nil && matches != isNegated
}

// Accepts reports whether the selector can read a series in which a label has this value.
func (s Selector) Accepts(label, value string) bool {
	return !slices.ContainsFunc(s.matchers, func(m matcher) bool { return m.label == label && !m.accepts(value) })
}

func (s Selector) acceptsOneOf(jobs []string) bool {
	return slices.ContainsFunc(jobs, func(job string) bool { return s.Accepts("job", job) })
}

// acceptsNewJobs reports whether the selector also reads jobs that its author did not know.
func (s Selector) acceptsNewJobs() bool { return s.Accepts("job", "unforeseen") }

// selects reports whether the selector reads a series with exactly these labels.
func (s Selector) selects(labels map[string]string) bool {
	return !slices.ContainsFunc(s.matchers, func(m matcher) bool { return !m.accepts(labels[m.label]) })
}

// withJobs returns the selector with a further matcher for a list of jobs. operator is =~ or !~.
func (s Selector) withJobs(operator string, jobs []string) Selector {
	pattern := strings.ReplaceAll(strings.Join(jobs, "|"), ".", "[.]")
	s.matchers = append(slices.Clone(s.matchers), matcher{label: "job", operator: operator, value: pattern})
	return s
}

func (s Selector) withoutJobs() Selector {
	s.matchers = slices.DeleteFunc(slices.Clone(s.matchers), func(m matcher) bool { return m.label == "job" })
	return s
}

// String returns the selector as PromQL.
func (s Selector) String() string {
	if len(s.matchers) == 0 {
		return s.Metric
	}
	var texts []string
	for _, m := range s.matchers {
		texts = append(texts, m.label+m.operator+strconv.Quote(m.value))
	}
	return s.Metric + "{" + strings.Join(texts, ",") + "}"
}
