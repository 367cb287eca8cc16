package ammerge

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// A matcher is a condition on one label.
type matcher struct {
	label   string
	value   *regexp.Regexp
	negated bool
}

func (m matcher) matches(value string) bool { return m.value.MatchString(value) != m.negated }

// matchers must all hold.
type matchers []matcher

// match treats the labels that are not known in advance as missing.
func (all matchers) match(a alert) bool {
	return !slices.ContainsFunc(all, func(m matcher) bool { return !m.matches(a[m.label]) })
}

// mayMatch assumes that the labels that are not known in advance match.
func (all matchers) mayMatch(a alert) bool {
	return !slices.ContainsFunc(all, func(m matcher) bool { return a[m.label] != "" && !m.matches(a[m.label]) })
}

var firstMatcher = regexp.MustCompile(`^\s*"?([^\s"=!~,]+)"?\s*(=~|!~|!=|=)\s*(?:"((?s:\\.|[^"\\])*)"|([^,]*?))\s*(?:,\s*|$)`)

// readMatchers reads the keys match, match_re and matchers, each after a prefix.
func readMatchers(n *yaml.Node, prefix string) (matchers, error) {
	invalid := fmt.Errorf("line %d: cannot read a matcher: check the file with `amtool check-config`", n.Line)
	type condition struct{ label, operator, value string }
	var conditions []condition
	for key, operator := range map[string]string{"match": "=", "match_re": "=~"} {
		if labels := yamledit.Get(n, prefix+key); labels != nil && labels.Kind == yaml.MappingNode {
			for pair := range slices.Chunk(labels.Content, 2) {
				conditions = append(conditions, condition{pair[0].Value, operator, textAt(pair[1])})
			}
		}
	}
	unescape := strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\n`, "\n")
	for _, item := range yamledit.Items(n, prefix+"matchers") {
		rest := strings.TrimSpace(strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(item.Value), "{"), "}"))
		for rest != "" {
			found := firstMatcher.FindStringSubmatch(rest)
			if found == nil {
				return nil, invalid
			}
			conditions = append(conditions, condition{found[1], found[2], unescape.Replace(found[3] + found[4])})
			rest = rest[len(found[0]):]
		}
	}
	var all matchers
	for _, c := range conditions {
		if !strings.HasSuffix(c.operator, "~") {
			c.value = regexp.QuoteMeta(c.value)
		}
		value, err := regexp.Compile("^(?:" + c.value + ")$")
		if err != nil {
			return nil, invalid
		}
		all = append(all, matcher{c.label, value, c.operator[0] == '!'})
	}
	return all, nil
}

// textAt returns the string at a path of keys, or "".
func textAt(n *yaml.Node, path ...string) string {
	if n = yamledit.Get(n, path...); n == nil || n.Tag == "!!null" {
		return ""
	}
	return n.Value
}
