package dashboards

import "testing"

// pastRows expects the rows of the table of past alerts in a range that ends after three hours. The inputs have a sample each minute.
func pastRows(t *testing.T, inputs []input, by string, want ...sample) {
	t.Helper()
	rows := "count by (" + by + ") (" + of(pastAlertsTable().Columns[0].Expr, "a") + ")"
	loadsTheFuture := exprTest{"count(up)", "6h", []sample{{"{}", 1}}} // promtool loads no sample after its last test
	runPromtool(t, nil, "1m", append(inputs, input{`up{cluster="a"}`, "1x600"}), []exprTest{{rows, "3h", want}, loadsTheFuture})
}

// firing returns an alert of the cluster a that has no wait.
func firing(labels, values string) input {
	return input{`ALERTS{cluster="a",alertstate="firing",subject="x",` + labels + `}`, values}
}

// On Monday, a look at Friday night must show the fault that began then and is still open.
func TestARangeOfThePastHasTheAlertsThatWentOnForLongAfterIt(t *testing.T) {
	inputs := []input{
		firing(`alertname="Open"`, "_x170 1x430"),
		firing(`alertname="EndedSoon"`, "_x170 1x30 stale"),
		firing(`alertname="EndedAndBack"`, "_x150 1x10 stale _x100 1x300"),
		firing(`alertname="Later"`, "_x200 1x400"),
	}
	pastRows(t, inputs, "alertname, state",
		sample{`{alertname="Open",state="no end seen"}`, 1},
		sample{`{alertname="EndedSoon",state="ended"}`, 1},
		sample{`{alertname="EndedAndBack",state="ended"}`, 1})
}

func TestTwoFaultsOfOneNodeThatEndTogetherHaveTwoRows(t *testing.T) {
	const first, second = "_x150 1x30 stale", "_x170 1x10 stale"
	var inputs []input
	var want []sample
	for alert, label := range map[string]string{"NodeServiceDown": "daemon", "DiskFailing": "serial", "NodeRebootedUnexpectedly": "boot"} {
		labels := `alertname="` + alert + `",node="pve1",` + label
		inputs = append(inputs, firing(labels+`="1"`, first), firing(labels+`="2"`, second))
		want = append(want, sample{`{alertname="` + alert + `"}`, 2})
	}
	pastRows(t, inputs, "alertname", want...)
}
