package alertconfig

import (
	"crypto/sha256"
	"fmt"
	"io"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// RuleKeys returns the keys that only the rules can apply, in the order of the file.
func (c Config) RuleKeys() []normal.RuleKey { return c.ruleKeys }

// RuleChanges returns what the file changes in the rule of an alert: its wait, or "", and its labels, with the severity.
func (c Config) RuleChanges(alert string) (wait string, labels map[string]string) {
	one := c.changeOf(alert)
	return one.forDuration, one.labels
}

func (c *Config) addRuleKey(alert string, key, value *yaml.Node) {
	c.ruleKeys = append(c.ruleKeys, normal.RuleKey{Line: key.Line, Alert: alert, Text: key.Value + ": " + value.Value + " of " + alert})
}

// An OwnGroup is a group of the user's rules.
type OwnGroup struct {
	Name string
	Sum  string // changes with its content, but not with its comments or layout
	Node *yaml.Node
}

// OwnGroups returns a copy of the user's groups.
func (c Config) OwnGroups() (all []OwnGroup) {
	if c.groups == nil {
		return nil
	}
	for _, node := range withExpressions(c.groups, func(expr string) string { return expr }).Content {
		all = append(all, ownGroupOf(node))
	}
	return all
}

func ownGroupOf(node *yaml.Node) OwnGroup {
	var group struct{ Name string }
	_ = node.Decode(&group) // Prometheus refuses a group without a name

	sum := sha256.New()
	writeValues(sum, node)
	return OwnGroup{Name: group.Name, Sum: fmt.Sprintf("%.6x", sum.Sum(nil)), Node: node}
}

func writeValues(w io.Writer, node *yaml.Node) {
	fmt.Fprintf(w, "%q %d ", node.Value, len(node.Content))
	for _, child := range node.Content {
		writeValues(w, child)
	}
}
