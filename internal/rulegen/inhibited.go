package rulegen

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/packaging"
)

const inhibitionsFile = "packaging/" + packaging.Alertmanager

// inhibited implements $inhibited(SERIES). SERIES has the labels of alerts. The result selects those that the shipped inhibition rules of
// Alertmanager suppress.
func inhibited(arguments []string) (string, error) {
	if len(arguments) != 1 {
		return "", errors.New("it needs the arguments (SERIES)")
	}

	text, err := fs.ReadFile(packaging.Examples(), packaging.Alertmanager)
	if err != nil {
		return "", err
	}
	var config struct {
		Rules []struct {
			Source []string `yaml:"source_matchers"`
			Target []string `yaml:"target_matchers"`
			Equal  []string
		} `yaml:"inhibit_rules"`
	}
	if err := yaml.Unmarshal(text, &config); err != nil {
		return "", fmt.Errorf("%s: %w", inhibitionsFile, err)
	}

	lines := []string{`# generated from the inhibition rules in ` + inhibitionsFile + ` by "make rules"`}
	for i, rule := range config.Rules {
		effect, targetErr := alertSelector(arguments[0], rule.Target)
		cause, sourceErr := alertSelector(arguments[0], rule.Source)
		if err := errors.Join(targetErr, sourceErr); err != nil {
			return "", fmt.Errorf("%s: inhibition %d: %w", inhibitionsFile, i+1, err)
		}

		if i > 0 {
			lines = append(lines, "or")
		}
		lines = append(lines, effect, fmt.Sprintf("and on (%s) %s", strings.Join(rule.Equal, ", "), cause))
	}
	return strings.Join(append(lines, "# end of the generated part"), "\n    "), nil
}

var alertMatcher = lazyregexp.New(`^(\w+)\s*(=~|!~|!=|=)\s*"?(.*?)"?$`)

// alertSelector converts matchers of Alertmanager to a selector of PromQL.
func alertSelector(series string, matchers []string) (string, error) {
	var converted []string
	for _, matcher := range matchers {
		part := alertMatcher.FindStringSubmatch(matcher)
		if part == nil {
			return "", fmt.Errorf(`cannot read the matcher %q: write it as label = "value"`, matcher)
		}
		converted = append(converted, fmt.Sprintf("%s%s%q", part[1], part[2], part[3]))
	}
	return series + "{" + strings.Join(converted, ", ") + "}", nil
}
