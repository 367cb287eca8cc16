package dashboards

import (
	"fmt"
	"strings"
	"testing"
)

// The columns of forecastTable.
const (
	outcomeColumn = 0
	reasonColumn  = 2
)

func failoverOf(id, outcome string) input {
	return input{fmt.Sprintf(`quorate_guest_failover_info{cluster="a",id=%q,node="pve1",target="pve2",outcome=%q}`, id, outcome), "1"}
}

func TestAStartedHAGuestIsUnknownWhileThereIsNoForecast(t *testing.T) {
	inputs := append(withToken("pve1"),
		input{`pve_ha_state{cluster="a",id="qemu/100",state="started"}`, "1"},
		input{`pve_ha_state{cluster="a",id="qemu/101",state="started"}`, "0"})
	withoutRules(t, inputs, columnTest(forecastTable(), outcomeColumn, sample{`{id="qemu/100"}`, 1}))
	withoutRules(t, append(inputs, failoverOf("qemu/100", "starts")), columnTest(forecastTable(), outcomeColumn, sample{`{id="qemu/100"}`, 0}))
}

func TestWithATokenTheForecastNamesTheReasonOrTheTarget(t *testing.T) {
	inputs := append(withToken("pve1"),
		input{`quorate_quorum_at_risk{cluster="a"}`, "1"},
		failoverOf("qemu/100", "stays-off"),
		failoverOf("qemu/101", "stays-off"),
		failoverOf("qemu/102", "may-not-start"),
		failoverOf("qemu/103", "starts"),
		input{`quorate_guest_failover_issue{cluster="a",id="qemu/101",reason="LocalDisk",text="local disk"}`, "1"})
	withoutRules(t, inputs, columnTest(forecastTable(), reasonColumn,
		sample{`{id="qemu/100",text="quorum can be lost"}`, 1},
		sample{`{id="qemu/101",text="local disk"}`, 1},
		sample{`{id="qemu/102",text="quorum, Ceph or HA: see the status page"}`, 1},
		sample{`{id="qemu/103",text="probably on pve2"}`, 1}))
}

func TestTheForecastListsTheWorstGuestsFirstAndNamesNoCommandOfThePackage(t *testing.T) {
	p := forecastTable()
	if last := forecastWords()[len(forecastWords())-1]; p.order[0] != (sorting{p.Columns[outcomeColumn].Title, true}) || last.Text != "would stay off" {
		t.Errorf("the table is sorted by %v, and the highest value is %q", p.order, last.Text)
	}
	if texts := p.About + p.Columns[reasonColumn].Expr; strings.Contains(texts, "quorate what-if") {
		t.Errorf("the table names a command that needs the package: %s", texts)
	}
}
