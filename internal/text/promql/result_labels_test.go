package promql

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func hasInstance(expr string) bool {
	return ResultHas(expr, "instance", func(s Selector) bool { return s.Metric() != "bare" })
}

func resultCases() map[string]bool {
	return map[string]bool{
		`up == 0`:                                true,
		`bare == 0`:                              false,
		`{__name__="up", job!="a+b"} offset -5m`: true,
		`100 - 1e-3 * (-rate(x[5m:1m])) > bool 5`: true,
		`time() - x > 60`:                         true,
		`scalar(x) * bare`:                        false,
		`topk(3, x)`:                              true,
		`histogram_quantile(0.9, sum by (le) (rate(x[5m])))`: false,
		`sum(x) == 0`:                                           false,
		`SUM BY (job, instance) (x) > 1`:                        true,
		`sum(x) by (instance) > 1`:                              true,
		`sum(x) by (job) > 1`:                                   false,
		`avg without (cpu) (x)`:                                 true,
		`avg(x) without (cpu, instance)`:                        false,
		`count(sum by (instance) (x))`:                          false,
		`vector(1)`:                                             false,
		`hour() > 22`:                                           false,
		`absent(up{job="a"})`:                                   false,
		`absent(up{instance="a"})`:                              true,
		`absent(up{instance=~"a"})`:                             false,
		`up == 0 or absent(up)`:                                 false,
		`up == 0 or on (job) x`:                                 true,
		`x and on () hour() > 8`:                                true,
		`bare unless x`:                                         false,
		`x / on (job) y`:                                        false,
		`x / on (instance) y`:                                   true,
		`x / ignoring (instance) y`:                             false,
		`x * on (job) group_left (name) bare`:                   true,
		`bare * on (job) group_left (instance) x`:               true,
		`bare * on (job) group_right x`:                         true,
		`x * on (job) group_right () bare`:                      false,
		`label_replace(bare, "instance", "$1", "host", "(.*)")`: true,
		`label_replace(bare, "host", "$1", "instance", "(.*)")`: false,
	}
}

func TestTheLabelsOfAResult(t *testing.T) {
	for expr, want := range resultCases() {
		if got := hasInstance(expr); got != want {
			t.Errorf("%s has the label instance: %t", expr, got)
		}
	}
}

// The rule files of a user can be invalid.
func TestParenthesesChangeNoLabelAndAnInvalidExpressionIsRead(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for expr, want := range resultCases() {
		if hasInstance("(("+expr+") + 1)") != want {
			t.Errorf("parentheses change %s", expr)
		}

		var tokens []string
		for token := range Tokens(expr) {
			tokens = append(tokens, token.Text)
		}
		for range 20 {
			random.Shuffle(len(tokens), func(i, j int) { tokens[i], tokens[j] = tokens[j], tokens[i] })
			hasInstance(strings.Join(tokens[:random.IntN(len(tokens)+1)], " "))
		}
	}
}

func TestOneSideOfOrIsEnoughForALabelThatAResultCanHave(t *testing.T) {
	for expr, want := range map[string]bool{
		"max by (cluster) (a) or max by (cluster, node) (b)": true,
		"max by (cluster) (a) or absent(b)":                  false,
		"count by (cluster) (group by (cluster, node) (a))":  false,
	} {
		if got := ResultCanHave(expr, "node"); got != want {
			t.Errorf("%s can have the label node: %t", expr, got)
		}
	}
}
