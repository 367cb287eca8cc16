package install

import (
	_ "embed"
	"fmt"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

//go:embed rules.yaml
var pagerRules []byte

// PagerRules returns the rule file that only a pager has. The caller must not change it.
func PagerRules() []byte { return pagerRules }

// ruleFiles returns the rules of a pager by the name of their file, with the changes of the user.
func (c Config) ruleFiles(limits Limits) (map[string][]byte, error) {
	facts, err := c.factRules(limits)
	if err != nil {
		return nil, err
	}
	return c.Alerts.Apply(metricname.DefaultNames(), map[string][]byte{"pager.yaml": pagerRules, "pager-facts.yaml": facts})
}

// factRules returns recording rules with constants that the alerts about the pager need: its memory limit, and the nodes that have a pager.
func (c Config) factRules(limits Limits) ([]byte, error) {
	group := alerts.Group{Name: "quorate-pager-facts", Interval: "15s", Rules: []alerts.Rule{{
		Record: "quorate:pager_memory_limit:bytes", Expr: fmt.Sprintf("vector(%d)", limits.Memory), Labels: map[string]string{"cluster": c.Cluster},
	}}}
	for _, p := range c.Pagers {
		labels := map[string]string{"cluster": c.Cluster, "node": p.Name}
		group.Rules = append(group.Rules, alerts.Rule{Record: "quorate:pager_node", Expr: "vector(1)", Labels: labels})
	}
	return marshal(struct{ Groups []alerts.Group }{[]alerts.Group{group}})
}
