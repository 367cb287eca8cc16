package amroute

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// Labels are the labels of an alert.
type Labels map[string]string

// A Matcher is a condition on one label.
type Matcher struct {
	Label   string
	value   *regexp.Regexp
	negated bool
}

func (m Matcher) matches(value string) bool { return m.value.MatchString(value) != m.negated }

// String returns a canonical form of the matcher, whether it was written with match, match_re or matchers.
func (m Matcher) String() string {
	if m.negated {
		return m.Label + "!~" + m.value.String()
	}
	return m.Label + "=~" + m.value.String()
}

// Matchers are conditions that must all be true.
type Matchers []Matcher

// Match reports whether all matchers match an alert that has exactly the labels a.
func (all Matchers) Match(a Labels) bool {
	for _, m := range all {
		if !m.matches(a[m.Label]) {
			return false
		}
	}
	return true
}

// MayMatch reports whether all matchers can match an alert of which only the labels a are known. A matcher on any other label is assumed to
// match.
func (all Matchers) MayMatch(a Labels) bool {
	for _, m := range all {
		if value := a[m.Label]; value != "" && !m.matches(value) {
			return false
		}
	}
	return true
}

// firstMatcher matches the first matcher of a list. Its groups are the label, the operator, a value in quotes, and a value without them.
var firstMatcher = regexp.MustCompile(`^\s*("[^"]+"|[^\s"=!~,]+)\s*(=~|!~|!=|=)\s*(?:"((?s:\\.|[^"\\])*)"|([^,]*?))\s*(?:,\s*|$)`)

// ReadMatchers reads the keys match, match_re and matchers of a route or an inhibition rule. prefix is put before each key: "" for a route,
// and "source_" or "target_" for an inhibition rule.
func ReadMatchers(n *yaml.Node, prefix string) (Matchers, error) {
	invalid := fmt.Errorf("line %d: cannot read a matcher: check the file with `amtool check-config`", n.Line)
	type condition struct{ label, operator, value string }
	var conditions []condition

	for key, operator := range map[string]string{"match": "=", "match_re": "=~"} {
		if labels := yamledit.Get(n, prefix+key); labels != nil && labels.Kind == yaml.MappingNode {
			for pair := range slices.Chunk(labels.Content, 2) {
				conditions = append(conditions, condition{pair[0].Value, operator, yamledit.Text(pair[1])})
			}
		}
	}

	unescape := strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\n`, "\n")
	for _, item := range yamledit.Items(n, prefix+"matchers") {
		// One entry can have several matchers with commas between them, and braces around them.
		rest := strings.TrimPrefix(strings.TrimSpace(item.Value), "{")
		rest = strings.TrimSpace(strings.TrimSuffix(rest, "}"))
		for rest != "" {
			found := firstMatcher.FindStringSubmatch(rest)
			if found == nil {
				return nil, invalid
			}
			conditions = append(conditions, condition{
				label:    strings.Trim(found[1], `"`),
				operator: found[2],
				value:    unescape.Replace(found[3] + found[4]), // with or without quotes; the other group is empty
			})
			rest = rest[len(found[0]):]
		}
	}

	// Each condition becomes an anchored regular expression.
	var all Matchers
	for _, c := range conditions {
		if !strings.HasSuffix(c.operator, "~") {
			c.value = regexp.QuoteMeta(c.value)
		}
		value, err := regexp.Compile("^(?:" + c.value + ")$")
		if err != nil {
			return nil, invalid
		}
		all = append(all, Matcher{Label: c.label, value: value, negated: c.operator[0] == '!'})
	}
	return all, nil
}
