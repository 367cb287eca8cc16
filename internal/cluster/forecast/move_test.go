package forecast

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestOnlyTheRulesThatHAAppliesForbidAMove(t *testing.T) {
	pin := func(name, sid string) pve.HARule {
		return pve.HARule{Name: name, Type: "node-affinity", Resources: pve.List{sid}, Nodes: pve.Weights{"pve1": 0}, Strict: pve.Bool{V: true}}
	}
	relation := func(affinity string, sids ...string) pve.HARule {
		return pve.HARule{Name: affinity, Type: "resource-affinity", Affinity: affinity, Resources: sids}
	}
	away := pve.HARule{Name: "away", Type: "node-affinity", Affinity: "negative", Resources: pve.List{"vm:100"}, Nodes: pve.Weights{"pve2": 0}}

	s := clustertest.WithGuest("", nil)
	s.HA.Services = append(s.HA.Services, pve.HAService{SID: "vm:900", Node: "pve2", State: pve.HAServiceStarted})
	for _, tt := range []struct {
		name  string
		rules []pve.HARule
		want  string
	}{
		{"a strict rule", []pve.HARule{pin("a", "vm:100")}, "only on pve1"},
		{"a rule that avoids the node", []pve.HARule{away}, "away from pve2"},
		{"the rule of a partner", []pve.HARule{pin("a", "vm:901"), relation("positive", "vm:100", "vm:901")}, "allows vm:901 only on pve1"},
		{"a rival", []pve.HARule{relation("negative", "vm:100", "vm:900")}, "apart from vm:900, which is on pve2"},
		{"two node rules", []pve.HARule{pin("a", "vm:100"), pin("b", "vm:100")}, ""},
		{"more rivals than nodes", []pve.HARule{relation("negative", "vm:100", "vm:900", "vm:901", "vm:902")}, ""},
	} {
		if got := RuleAgainst(s, tt.rules, "vm:100", "pve2"); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
