package lab

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"
)

// A Pace is how many times faster than written the alert rules of a lab run. It divides all durations of Prometheus and
// Alertmanager, so that their proportions stay:
//
//   - for, keep_firing_for and interval of rules, and ranges, subqueries and offsets in their expressions
//   - intervals of scrapes and evaluations, the lookback, the delay after which alerts are sent again
//   - group_wait, group_interval and repeat_interval of routes
//
// It does not change numbers, also not numbers of seconds ("time() - x > 120"): the daemons keep their own time.
type Pace float64

// Of is a duration at this pace.
func (p Pace) Of(d time.Duration) time.Duration {
	if p == 0 {
		return d
	}
	return time.Duration(float64(d) / float64(p)).Round(time.Millisecond)
}

// duration divides a duration as Prometheus writes it. A duration above 0 stays above 0. Other text does not change.
func (p Pace) duration(text string) string {
	d, err := model.ParseDuration(text)
	if err != nil || d == 0 {
		return text
	}
	return model.Duration(max(p.Of(time.Duration(d)), time.Millisecond)).String()
}

var (
	// Strings and comments are matched so that nothing is changed in them.
	durationsInExpr = regexp.MustCompile("\"(?:\\\\.|[^\"\\\\])*\"|'(?:\\\\.|[^'\\\\])*'|`[^`]*`|#.*|\\[[^\\]]*\\]|(?i:\\boffset\\s+-?\\s*)\\d\\w*")
	durationInRange = regexp.MustCompile(`\d\w*`)
)

// Expr returns a PromQL expression with its ranges, subqueries and offsets at this pace.
func (p Pace) Expr(expr string) string {
	return durationsInExpr.ReplaceAllStringFunc(expr, func(part string) string {
		if strings.ContainsAny(part[:1], "\"'`#") {
			return part
		}
		return durationInRange.ReplaceAllStringFunc(part, p.duration)
	})
}

// File returns a file of rules or a configuration of Alertmanager at this pace.
func (p Pace) File(text []byte) (map[string]any, error) {
	var file map[string]any
	err := yaml.Unmarshal(text, &file)
	p.scale("", file)
	return file, err
}

func (p Pace) scale(key string, value any) any {
	keys := []string{"interval", "query_offset", "for", "keep_firing_for", "group_wait", "group_interval", "repeat_interval",
		"scrape_interval", "scrape_timeout", "evaluation_interval"}
	switch value := value.(type) {
	case map[string]any:
		for k, v := range value {
			value[k] = p.scale(k, v)
		}
	case []any:
		for i, v := range value {
			value[i] = p.scale("", v)
		}
	case string:
		if key == "expr" {
			return p.Expr(value)
		}
		if slices.Contains(keys, key) {
			return p.duration(value)
		}
	}
	return value
}
