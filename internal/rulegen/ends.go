package rulegen

import (
	"fmt"
	"regexp"
	"strings"
	"text/template"
	"time"

	"github.com/quorate/quorate/alerts"
)

// An End is the text of the message that is sent when an alert stops firing.
type End struct {
	// Title is the sentence after "Solved:". It is not capitalized, and does not have the name of the cluster.
	Title string
	// If is a query that proves Title: it has a result only if Title is true. For example, deleting a guest ends its alert too, and the
	// title "runs again" would then be false. If is "" where the end of the alert is proof enough.
	If string
	// Delay is how long the rule keeps the alert firing after the repair.
	Delay time.Duration
}

// Ends has the templates of the ends, by the name of the alert.
type Ends map[string]endTemplates

type endTemplates struct {
	title, condition *template.Template
	delay            time.Duration
}

// ReadEnds returns the ends of the shipped alerts.
func ReadEnds() (Ends, error) {
	files, err := readSource(alerts.Source())
	if err != nil {
		return nil, err
	}
	functions := newGenerator(files, Settings{}).functions

	ends := Ends{}
	for _, file := range files {
		for _, rule := range append(file.allRules(), file.OtherAlerts...) {
			if rule.End == "" {
				continue
			}

			title, err := parseEnd(rule.End, functions)
			if err != nil {
				return nil, fmt.Errorf("alerts/source/%s: end of %s: %w", file.name, rule.Alert, err)
			}
			condition, err := parseEnd(rule.EndIf, functions)
			if err != nil {
				return nil, fmt.Errorf("alerts/source/%s: end_if of %s: %w", file.name, rule.Alert, err)
			}
			ends[rule.Alert] = endTemplates{title, condition, rule.EndDelay}
		}
	}
	return ends, nil
}

// parseEnd parses the template of an end. It has the syntax of Prometheus, but can read only $labels: an alert that has ended has no
// series to query.
func parseEnd(text string, functions map[string]function) (*template.Template, error) {
	text, err := expand(text, functions, 0)
	if err != nil {
		return nil, err
	}
	end := template.New("").Option("missingkey=zero").Funcs(template.FuncMap{"reReplaceAll": reReplaceAll})
	return end.Parse("{{ $labels := . }}" + text)
}

func reReplaceAll(pattern, replacement, text string) (string, error) {
	re, err := regexp.Compile(pattern)
	if err != nil {
		return "", err
	}
	return re.ReplaceAllString(text, replacement), nil
}

// Of returns the End for the alert with these labels. It returns the zero value for an alert without one, such as a user's own rule.
func (e Ends) Of(labels map[string]string) (End, error) {
	templates, exists := e[labels["alertname"]]
	if !exists {
		return End{}, nil
	}

	var title, condition strings.Builder
	if err := templates.title.Execute(&title, labels); err != nil {
		return End{}, err
	}
	if err := templates.condition.Execute(&condition, labels); err != nil {
		return End{}, err
	}
	return End{Title: title.String(), If: condition.String(), Delay: templates.delay}, nil
}
