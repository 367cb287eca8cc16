package alertconfig

import (
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// Path is the file with the user's changes for a cluster. It is in /etc/pve, so each node has it, and no upgrade changes it.
const Path = "/etc/pve/quorate-alerts.yaml"

// MaxSize is the limit of pmxcfs for a file, in bytes.
const MaxSize = 1 << 20

// A Config is the content of the file. The zero value changes nothing.
type Config struct {
	changes  []change
	subjects []subjectSwitch
	groups   *yaml.Node // the groups with the user's own rules; nil if there are none
	own      []OwnRule
	ruleKeys []normal.RuleKey

	spareNodes []normal.Selector
	labelNames map[string]bool // those that were checked
}

// An OwnRule is a rule that the user has added.
type OwnRule struct {
	Record string // "" for an alert
	Expr   string
	Line   int // the line of Expr in the file
}

// A change has the user's settings for one alert. It applies to all rules with the name of that alert.
type change struct {
	alert       string
	line        int
	off         bool
	on          bool // the file has "enabled: true", which keeps the alert if its subject is off
	exempt      []normal.Selector
	threshold   *float64
	overrides   []normal.Override
	forDuration string            // the new value of "for"; "" keeps it
	labels      map[string]string // the labels to set, including severity
}

// An Error is a mistake in the file.
type Error struct {
	Path string
	Line int // 0 if it is about the whole file
	Text string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Path + " " + e.Text
	}
	return fmt.Sprintf("%s, line %d: %s", e.Path, e.Line, e.Text)
}

func errorAt(line int, format string, args ...any) error {
	return &Error{Path: Path, Line: line, Text: fmt.Sprintf(format, args...)}
}

// InFile gives an error of this package the path of the user's file, in place of Path.
func InFile(path string, err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.Path == Path {
		return &Error{Path: path, Line: e.Line, Text: e.Text}
	}
	return err
}

// Parse reads the file. It does not check the names of the alerts, which Apply does, or the user's expressions, which only Prometheus can
// check.
func Parse(data []byte) (c Config, err error) {
	if len(data) > MaxSize {
		return c, errorAt(0, "is larger than 1 MiB")
	}

	docs, invalid := yamlfile.Documents(data)
	var root *yaml.Node
	if invalid == nil && len(docs) > 0 {
		root, invalid = yamlfile.Flatten(docs[0])
	}
	switch {
	case invalid != nil:
		return c, errorAt(invalid.Line, "%s", invalid.Text)
	case len(docs) == 0:
		return c, nil
	case len(docs) > 1:
		return c, errorAt(docs[1].Line, "a second YAML document begins here: remove the --- above")
	}

	c.labelNames = map[string]bool{}
	err = eachKey(root, "the sections subjects:, alerts:, spareNodes: and groups:", func(key, value *yaml.Node) error {
		switch key.Value {
		case "subjects":
			return eachKey(value, "the name of a subject, and a colon", c.readSubject)
		case "alerts":
			return eachKey(value, "the name of an alert, and a colon", c.readChange)
		case "spareNodes":
			return c.readSpareNodes(key, value)
		case "groups":
			return c.readGroups(value)
		}
		return unknownKey(key, "alerts, groups, subjects, spareNodes")
	})
	return c, err
}

// eachKey calls read for each entry of a mapping, and refuses repeated keys. It skips the sections of the file if they are empty.
// expected describes the mapping for the error if the node is not one.
func eachKey(mapping *yaml.Node, expected string, read func(key, value *yaml.Node) error) error {
	if slip := yamlfile.MissingSpace(mapping); slip != nil {
		return errorAt(slip.Line, "%s", slip.Text)
	}
	if mapping.Kind != yaml.MappingNode {
		return errorAt(mapping.Line, "expected %s", expected)
	}

	lines := map[string]int{}
	for i := 0; i < len(mapping.Content); i += 2 {
		key, value := mapping.Content[i], mapping.Content[i+1]
		if first, twice := lines[key.Value]; twice {
			return errorAt(key.Line, "%.40q is already in line %d: write it only once, with all its lines below it", key.Value, first)
		}
		lines[key.Value] = key.Line
		if yamlfile.IsNull(value) && slices.Contains([]string{"alerts", "groups", "subjects", "spareNodes"}, key.Value) {
			continue
		}
		if err := read(key, value); err != nil {
			return err
		}
	}
	return nil
}

func unknownKey(key *yaml.Node, known string) error {
	if slip := yamlfile.MissingSpace(key); slip != nil {
		return errorAt(slip.Line, "%s", slip.Text)
	}
	if cause := textfile.Cause(key.Value); cause != "" {
		return errorAt(key.Line, "the line %s", cause)
	}
	return errorAt(key.Line, "unknown key %.40q: check its indentation, or use one of %s", key.Value, known)
}

// readChange reads the settings of one alert in the section alerts:.
func (c *Config) readChange(name, settings *yaml.Node) error {
	one := change{alert: name.Value, line: name.Line, labels: map[string]string{}}
	const keys = "enabled, threshold, for, severity, labels, except, overrides"
	err := eachKey(settings, "an indented line below the alert, with one of "+keys, func(key, value *yaml.Node) error {
		switch key.Value {
		case "enabled":
			enabled, err := readEnabled(value)
			if err != nil {
				return err
			}
			one.on = enabled
			one.off = !enabled
		case "except":
			return eachKey(value, "a list below except:, such as guests: [100] or nodes: [pve1]", one.readExceptions)
		case "overrides":
			return one.readOverrides(key, value)
		case "threshold":
			number, err := readThreshold(value)
			if err != nil {
				return err
			}
			one.threshold = &number
		case "for":
			if _, err := model.ParseDuration(value.Value); err != nil {
				return errorAt(value.Line, "for: expected a duration such as 30m, 12h or 2d")
			}
			one.forDuration = value.Value
			c.addRuleKey(one.alert, key, value)
		case "severity":
			if err := CheckSeverity(value.Value); err != nil {
				return errorAt(value.Line, "%v; to send no message, use enabled: false", err)
			}
			one.labels["severity"] = value.Value
			c.addRuleKey(one.alert, key, value)
		case "labels":
			return eachKey(value, "labels as NAME: VALUE", func(name, value *yaml.Node) error {
				c.addRuleKey(one.alert, name, value)
				return c.readLabel(name, value, one.labels)
			})
		default:
			return unknownKey(key, keys)
		}
		return nil
	})

	c.changes = append(c.changes, one)
	return err
}

// maxLabelNames limits the different labels in the file, because the check of each reads all rules.
const maxLabelNames = 30

// readLabel checks one entry below labels:, and adds it to labels.
func (c *Config) readLabel(name, value *yaml.Node, labels map[string]string) error {
	if yamlfile.IsNull(value) {
		return errorAt(name.Line, "the label %.40q has no value", name.Value)
	}

	check := CheckLabel
	if c.labelNames[name.Value] {
		check = checkLabelForm
	}
	if err := check(name.Value, value.Value); err != nil {
		return errorAt(name.Line, "%v", err)
	}

	c.labelNames[name.Value] = true
	if len(c.labelNames) > maxLabelNames {
		return errorAt(name.Line, "the file can have at most %d different labels: remove some", maxLabelNames)
	}
	labels[name.Value] = value.Value
	return nil
}

// readGroups reads the section groups:, which has the user's own rules in the format of a Prometheus rule file.
func (c *Config) readGroups(groups *yaml.Node) error {
	if groups.Kind != yaml.SequenceNode {
		return errorAt(groups.Line, "groups: expected a list of rule groups, as in a rule file of Prometheus")
	}
	for _, g := range groups.Content {
		var group struct{ Rules []yaml.Node }
		if g.Decode(&group) != nil {
			return errorAt(g.Line, "expected a group with name: and a list rules:")
		}
		for _, r := range group.Rules {
			if err := c.readRule(r); err != nil {
				return err
			}
		}
		own := ownGroupOf(g)
		c.ruleKeys = append(c.ruleKeys, normal.RuleKey{Line: g.Line, Text: "the group " + own.Name, Sum: own.Sum})
	}

	c.groups = groups
	return nil
}

// readRule records one of the user's rules. An alert must have a known severity, because Alertmanager chooses the receiver by that label.
// Prometheus does not check that.
func (c *Config) readRule(node yaml.Node) error {
	if slip := missingSpaceInRule(node); slip != nil {
		return errorAt(slip.Line, "%s", slip.Text)
	}

	var rule struct {
		Alert  string
		Record string
		Expr   yaml.Node
		Labels map[string]string
	}
	if node.Decode(&rule) != nil {
		return errorAt(node.Line, "expected a rule with alert: or record:, expr: and labels:")
	}
	if rule.Alert != "" && !slices.Contains([]string{"critical", "warning", "info"}, rule.Labels["severity"]) {
		return errorAt(node.Line, "the alert %.40q needs the label severity, with the value critical, warning or info", rule.Alert)
	}

	c.own = append(c.own, OwnRule{Record: rule.Record, Expr: rule.Expr.Value, Line: rule.Expr.Line})
	return nil
}

// missingSpaceInRule finds a missing space after a colon in a rule, its labels or its annotations. The YAML parser reports no error if
// KEY:VALUE is the only entry: it reads that as a string.
func missingSpaceInRule(rule yaml.Node) *yamlfile.Error {
	var parts struct{ Labels, Annotations yaml.Node }
	if rule.Decode(&parts) != nil {
		return yamlfile.MissingSpace(&rule)
	}
	if slip := yamlfile.MissingSpace(&parts.Labels); slip != nil {
		return slip
	}
	return yamlfile.MissingSpace(&parts.Annotations)
}

// OwnRules returns the rules that the user has added.
func (c Config) OwnRules() []OwnRule { return c.own }

// HasOwnRules reports whether the user has added rules.
func (c Config) HasOwnRules() bool { return c.groups != nil }
