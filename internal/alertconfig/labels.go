package alertconfig

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

var (
	labelName  = lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9_]{0,62}$`)
	labelValue = lazyregexp.New(`^[^\pC{}]{1,200}$`)
	// labelUse matches the places where a rule file names labels: a list such as by (...), a matcher, a template, an argument of
	// label_replace, or a YAML key.
	labelUse = lazyregexp.New(`\b(?:by|on|without|ignoring|group_left|group_right) ?\(([\w, ]+)\)|(\w+)(?:=|=~|!=|!~)["%]|[lL]abels\.(\w+)|"(\w+)", "|(?m)^ {10}(\w+): `)
	word     = lazyregexp.New(`\w+`)
)

// droppedLabelsPrefix is how a certain "without" list begins in the rules. Some recording rules read the series ALERTS, and the rule of an
// alert reads their result again. This list must drop each label that the alert's rule adds. Otherwise that rule gets two series for one
// subject, and fails.
const droppedLabelsPrefix = "without (alertstate"

// CheckSeverity checks the severity that a user gives to an alert, and accepts only critical and warning. With info, the alert would send
// no message but still inhibit others. With any other value, the dashboards and `quorate status` would not show it.
func CheckSeverity(severity string) error {
	if severity != "critical" && severity != "warning" {
		return fmt.Errorf("severity %.20q: expected critical or warning", severity)
	}
	return nil
}

// CheckLabel refuses a label that a user cannot add to an alert.
func CheckLabel(name, value string) error {
	if err := checkLabelForm(name, value); err != nil {
		return err
	}

	used, err := rulesUseLabel(name)
	if used {
		return fmt.Errorf("the rules of Quorate use the label %s: choose another name", name)
	}
	return err
}

func checkLabelForm(name, value string) error {
	switch {
	case !labelName.MatchString(name):
		return fmt.Errorf("%.70q cannot be the name of a label: use letters, digits and _", name)
	case !labelValue.MatchString(value):
		return fmt.Errorf("label %s: expected a text of 1 to 200 characters in one line, without { and }", name)
	case name == "severity":
		return fmt.Errorf("%s is a setting of its own: do not list it with the labels", name)
	}
	return nil
}

// rulesUseLabel reports whether the shipped rules use a label. It applies labelUse only to the lines that contain the name, because that
// regular expression is slow on the whole text.
func rulesUseLabel(name string) (bool, error) {
	files, err := glob.Read(alerts.Rules(), "*.yaml")
	for _, text := range files {
		for line := range strings.Lines(string(rulegen.WithoutComments(text))) {
			if !strings.Contains(line, name) {
				continue
			}
			for _, found := range labelUse.FindAllStringSubmatch(line, -1) {
				captured := strings.Join(found[1:], " ")
				if slices.Contains(word.FindAllString(captured, -1), name) {
					return true, nil
				}
			}
		}
	}
	return false, err
}

// EditAlerts calls edit for each alert in the rule files, except in OwnFile, and stores the result in files. edit may change the
// expression, the labels and the annotations.
func EditAlerts(files map[string][]byte, edit func(*alerts.Rule)) error {
	added := map[string]bool{}
	for name, text := range files {
		if name == OwnFile {
			continue
		}
		edited, err := editFile(text, func(r *alerts.Rule) {
			before := maps.Clone(r.Labels)
			edit(r)
			for label := range r.Labels {
				if _, had := before[label]; !had {
					added[label] = true
				}
			}
		})
		if err != nil {
			return fmt.Errorf("rule file %s: %w", name, err)
		}
		files[name] = edited
	}

	// The rules that read the series ALERTS must drop the added labels too.
	list := strings.Join(append([]string{droppedLabelsPrefix}, slices.Sorted(maps.Keys(added))...), ", ")
	for name, text := range files {
		if name != OwnFile {
			files[name] = bytes.ReplaceAll(text, []byte(droppedLabelsPrefix), []byte(list))
		}
	}
	return nil
}

func editFile(text []byte, edit func(*alerts.Rule)) ([]byte, error) {
	f, err := rulegen.ParseFile(text)
	if err != nil {
		return nil, err
	}
	for _, g := range f.Groups {
		for i, r := range g.Rules {
			if r.Alert != "" {
				edit(&g.Rules[i].Rule)
			}
		}
	}
	return f.Marshal(Header)
}
