package acceptance

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
)

// awaitShippedRules waits until the pager of a node has loaded each shipped rule with today's expression.
func (b booted) awaitShippedRules(t *testing.T) {
	t.Helper()
	b.until(t, "the pager's Prometheus", "curl -sf http://127.0.0.1:9922/-/ready")

	polling.Eventually(t, func() error {
		if missing := b.missingRules(t); missing != nil {
			return fmt.Errorf("the pager lacks %d rules, such as %s", len(missing), missing[0])
		}
		return nil
	})
}

// missingRules returns the shipped rules that the pager of a node has not loaded.
func (b booted) missingRules(t *testing.T) (missing []string) {
	t.Helper()
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		t.Fatal(err)
	}

	loaded := b.loadedRules(t)
	for _, g := range groups {
		for _, r := range g.Rules {
			if rule := comparableRule(t, r.Alert+r.Record, r.Expr); !slices.Contains(loaded, rule) {
				missing = append(missing, rule)
			}
		}
	}
	return missing
}

func (b booted) loadedRules(t *testing.T) (loaded []string) {
	t.Helper()
	var reply struct {
		Data struct {
			Groups []struct {
				Rules []struct{ Name, Query string }
			}
		}
	}
	if err := json.Unmarshal([]byte(b.sh(t, "curl -sf http://127.0.0.1:9922/api/v1/rules")), &reply); err != nil {
		t.Fatal(err)
	}

	for _, g := range reply.Data.Groups {
		for _, r := range g.Rules {
			loaded = append(loaded, comparableRule(t, r.Name, r.Query))
		}
	}
	return loaded
}

// comparableRule prints an expression in one way, because Prometheus returns it with other spaces and another order of its matchers.
func comparableRule(t *testing.T, name, expr string) string {
	t.Helper()
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return name + ": " + tree.String()
}
