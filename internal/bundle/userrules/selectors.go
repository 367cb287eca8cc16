package userrules

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Selector is a metric with its label matchers, as a rule reads it.
type Selector struct {
	Metric   string
	matchers []matcher
}

type matcher struct {
	label, operator, value string
}

const (
	quoted      = `"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`"
	comment     = `#.*`
	labelList   = `(?i:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)`
	matcherList = `\{(?:` + comment + `|` + quoted + `|[^{}"'` + "`" + `])*\}`
)

var (
	// exprToken captures a word with its matchers, or matchers alone. It also matches the parts whose words are no metrics. The PromQL
	// parser is not used, because linking it would add much to the memory of the exporter, which is the same program.
	exprToken = lazyregexp.New(quoted + `|` + comment + `|` + labelList + `|([\w:]+)\s*(` + matcherList + `)?|(` + matcherList + `)`)
	// matcherToken captures label, operator and value. A quoted word without an operator is the name of the metric.
	matcherToken = lazyregexp.New(comment + `|(\w+|` + quoted + `)(?:\s*(=~|!~|!=|=)\s*(` + quoted + `))?`)
)

// selectorsIn returns the selectors of an expression whose metric is in the set.
func selectorsIn(expr string, metrics map[string]bool) (all []Selector) {
	for _, token := range exprToken.FindAllStringSubmatch(expr, -1) {
		if s := parseSelector(token[1], token[2]+token[3]); metrics[s.Metric] {
			all = append(all, s)
		}
	}
	return all
}

func parseSelector(metric, matchers string) Selector {
	s := Selector{Metric: metric}
	for _, token := range matcherToken.FindAllStringSubmatch(matchers, -1) {
		m := matcher{label: unquote(token[1]), operator: token[2], value: unquote(token[3])}
		switch {
		case m.label == "": // a comment
		case m.operator == "":
			s.Metric = m.label
		case m.label == "__name__" && m.operator == "=":
			s.Metric = m.value
		default:
			s.matchers = append(s.matchers, m)
		}
	}
	return s
}

// unquote returns the value of a PromQL string. It returns other text unchanged.
func unquote(text string) string {
	if strings.HasPrefix(text, "'") {
		toDoubleQuotes := strings.NewReplacer(`\\`, `\\`, `\'`, `'`, `"`, `\"`, `'`, `"`)
		text = toDoubleQuotes.Replace(text)
	}
	if value, err := strconv.Unquote(text); err == nil {
		return value
	}
	return text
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
