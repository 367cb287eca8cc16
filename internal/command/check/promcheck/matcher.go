package promcheck

import (
	"fmt"
	"regexp"
	"strconv"
)

// A labelSet is the labels of an alert.
type labelSet map[string]string

// A matcher is a condition of a route or an inhibition.
type matcher struct {
	name, operator, value string
	pattern               *regexp.Regexp
}

func newMatcher(name, operator, value string) (matcher, error) {
	expr := value
	if operator == "=" || operator == "!=" {
		expr = regexp.QuoteMeta(value)
	}
	pattern, err := regexp.Compile("^(?:" + expr + ")$")
	return matcher{name, operator, value, pattern}, err
}

var matcherForm = regexp.MustCompile(`(?s)^\s*(.+?)\s*(=~|!~|!=|=)\s*(.*?)\s*$`)

// UnmarshalText reads one condition. Alertmanager prints each on its own, also if its file has several in a line.
func (m *matcher) UnmarshalText(text []byte) error {
	parts := matcherForm.FindStringSubmatch(string(text))
	if parts == nil {
		return fmt.Errorf("%q is not a matcher", text)
	}
	value, err := strconv.Unquote(parts[3])
	if err != nil {
		value = parts[3]
	}
	*m, err = newMatcher(parts[1], parts[2], value)
	return err
}

func (m matcher) matches(alert labelSet) bool {
	negated := m.operator[0] == '!'
	return m.pattern.MatchString(alert[m.name]) != negated
}
