package dashboards

import (
	"slices"
	"strings"
	"testing"
)

func TestNoPanelShowsTheLabelOfAGuest(t *testing.T) {
	check := func(title, expr string, showsWhat bool, texts ...string) {
		t.Helper()
		text := strings.Join(texts, " ")
		text = strings.ReplaceAll(text, guestLegend, "")
		if strings.Contains(text, "{{id}}") || strings.Contains(text, "{{vmid}}") {
			t.Errorf("%s shows only the ID of a guest: use guestLegend", title)
		}
		showsWhat = showsWhat || strings.Contains(text, "{{what}}")
		if showsWhat && !strings.Contains(expr, `"vm:$1"`) {
			t.Errorf("%s shows the label what without namingGuests", title)
		}
	}
	for _, d := range All() {
		for _, p := range d.Panels() {
			hasColumn := slices.ContainsFunc(p.Keys, func(k Key) bool { return k.Label == "what" })
			for _, q := range p.Queries {
				check(p.Title, q.Expr, hasColumn, q.Legend)
			}
		}
	}
	for _, a := range Annotations() {
		check(a.Name, a.Expr, false, a.Title, a.Text)
	}
}

func TestPanelsNameAGuestAsMessagesDo(t *testing.T) {
	var inputs []input
	var want []sample
	for labels, what := range map[string]string{
		`id="qemu/100",name="mail",what="100 mail"`: "vm:100 (mail)",
		`id="lxc/101",name="dns",what="101 dns"`:    "ct:101 (dns)",
		`id="qemu/102"`:                             "vm:102",
		`id="lxc/103",what="103 "`:                  "ct:103",
		`id="qemu/104",name="VM 104"`:               "vm:104",
		`id="lxc/105",name="CT105"`:                 "ct:105",
		`name="POOL_FULL",what="cluster"`:           "cluster",
		`id="node/pve1",what="pve1"`:                "pve1",
		`node="pve2",what="osd.1 on pve2"`:          "osd.1 on pve2",
	} {
		inputs = append(inputs, input{"subject{" + labels + "}", "1"})
		want = append(want, sample{`{what="` + what + `"}`, 1})
	}
	promtool(t, inputs, []exprTest{{Expr: "max by (what) (" + namingGuests("subject") + ")", At: at(0), Samples: want}})
}
