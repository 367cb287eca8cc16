package dashboards

import (
	"fmt"
	"slices"
	"testing"
)

func TestOnlyAWorkingHAAgentTriesToStartAGuest(t *testing.T) {
	var inputs []input
	var want []sample
	for _, g := range []struct{ id, node, state, silence, text string }{
		{"qemu/100", "pve1", "started", "0", "HA tries to start it"},
		{"qemu/200", "pve2", "started", "200", "no change until pve-ha-lrm works"},
		{"qemu/300", "pve3", "freeze", "200", "no change until pve-ha-lrm works"},
	} {
		inputs = append(inputs,
			input{fmt.Sprintf(`quorate:problem{cluster="a",alertname="GuestDown",id=%q}`, g.id), "100+0x10"},
			input{fmt.Sprintf(`cluster_id_state:pve_ha_state:max{cluster="a",id=%q,state=%q}`, g.id, g.state), "1+0x10"},
			input{fmt.Sprintf(`quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",id=%q,node=%q,cause="ha"}`, g.id, g.node), "1+0x10"},
			input{fmt.Sprintf(`quorate:ha_condition:seconds{cluster="a",condition="agent",node=%q}`, g.node), g.silence + "+0x10"},
		)
		index := slices.IndexFunc(outlooks(), func(o outlook) bool { return o.text == g.text })
		want = append(want, sample{fmt.Sprintf("{id=%q}", g.id), float64(index)})
	}
	promtool(t, inputs, []exprTest{{Expr: "sum by (id) (" + of(outlookExpr(), "a") + ")", At: at(5), Samples: want}})
}
