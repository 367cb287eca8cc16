package dashboards

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// ofAll is of for all clusters.
func ofAll(expr string) string { return of(strings.ReplaceAll(expr, "CLUSTER", `cluster=~".+"`), "") }

func guestInfo(labels, values string) input {
	return input{`pve_guest_info{template="0",` + labels + `}`, values}
}

func TestTheMenuGuestHasTheUsualNames(t *testing.T) {
	inputs := []input{
		guestInfo(`cluster="a",instance="1",id="qemu/100",name="moves",node="pve1"`, "1 1"),
		guestInfo(`cluster="a",instance="2",id="qemu/100",name="moves",node="pve2"`, "1 1"),
		guestInfo(`cluster="a",id="lxc/101",name="old"`, "1 stale"),
		guestInfo(`cluster="a",id="lxc/101",name="new"`, "_ 1"),
		guestInfo(`cluster="a",id="qemu/102",name="mail"`, "1 1"),
		guestInfo(`cluster="b",id="qemu/102",name="dns"`, "1 1"),
		guestInfo(`cluster="b",id="qemu/103",name="deleted"`, "1 stale"),
	}
	menu := guestMenu(`pve_guest_info{CLUSTER}`)
	query := queryResult.FindStringSubmatch(menu.Query)
	if query == nil {
		t.Fatalf("Grafana does not accept %q", menu.Query)
	}
	expr := "group by (id, what) (" + strings.ReplaceAll(query[1], "$__range", at(1)) + ")"
	promtool(t, inputs, []exprTest{
		{Expr: of(expr, "a"), At: at(1), Samples: []sample{
			{`{id="qemu/100",what="vm:100 (moves)"}`, 1}, {`{id="lxc/101",what="ct:101 (new)"}`, 1}, {`{id="qemu/102",what="vm:102 (mail)"}`, 1},
		}},
		{Expr: ofAll(expr), At: at(1), Samples: []sample{
			{`{id="qemu/100",what="vm:100"}`, 1}, {`{id="lxc/101",what="ct:101"}`, 1}, {`{id="qemu/102",what="vm:102"}`, 1}, {`{id="qemu/103",what="vm:103"}`, 1},
		}},
	})
}

func TestTheTableOfGuestsHasTheChosenOnesAndWhyTheyAreOff(t *testing.T) {
	inputs := append(lostNode(), guestInfo(`cluster="a",id="qemu/100",node="pve3"`, "1"))
	for _, g := range []struct{ id, cause, since, up string }{
		{"qemu/101", "oom_kill", "1", "0"},
		{"qemu/102", "node_lost", "1", "0"},
		{"qemu/103", "oom_kill", "0", "0"},
		{"qemu/104", "node_lost", "1", "1"},
	} {
		labels := `cluster="a",id="` + g.id + `"`
		inputs = append(inputs, guestInfo(labels+`,node="pve1"`, "1"), input{`pve_up{` + labels + `}`, g.up},
			input{`quorate_guest_off_timestamp_seconds{cause="` + g.cause + `",` + labels + `}`, g.since})
	}
	inputs = append(inputs, input{`quorate_guest_outage_level{cluster="a",id="qemu/101",kind="down",own="true"}`, "4"})
	onPVE1 := func(expr string) string {
		return "max by (id, cause) (" + ofAll(strings.ReplaceAll(expr, "$node", "pve1")) + ")"
	}
	promtool(t, inputs, []exprTest{
		{Expr: onPVE1(guestStateColumn(chosenGuests).Expr), At: at(0), Samples: []sample{
			{`{id="qemu/101"}`, 4}, {`{id="qemu/102"}`, 0}, {`{id="qemu/103"}`, 0}, {`{id="qemu/104"}`, 1},
		}},
		{Expr: onPVE1(guestCauses), At: at(0), Samples: []sample{
			{`{id="qemu/101",cause="oom_kill"}`, 1}, {`{id="qemu/102",cause="node_lost"}`, 1}, {`{id="qemu/103"}`, 1}, {`{id="qemu/104"}`, 1},
		}},
	})
}

func TestTheTableOfGuestsShowsNoHaltedVMAsRunning(t *testing.T) {
	words := map[string]string{"": "running", "finish-migrate": "running", "suspended": "paused", "prelaunch": "paused", "io-error": "halted"}
	column := guestStateColumn(chosenGuests)

	inputs := lostNode()
	var want []sample
	for status, word := range words {
		id := `id="qemu/` + status + `"`
		labels := `cluster="a",` + id
		inputs = append(inputs, guestInfo(labels+`,node="pve1"`, "1"), input{`pve_up{` + labels + `}`, "1"})
		if status != "" {
			inputs = append(inputs, input{`quorate_guest_status{` + labels + `,node="pve1",status="` + status + `"}`, "1"})
		}
		i := slices.IndexFunc(column.Words, func(w Word) bool { return w.Text == word })
		want = append(want, sample{"{" + id + "}", float64(column.Words[i].Value)})
	}

	expr := "max by (id) (" + ofAll(strings.ReplaceAll(column.Expr, "$node", "pve1")) + ")"
	promtool(t, inputs, []exprTest{{Expr: expr, At: at(0), Samples: want}})
}

// Grafana's matrix has one row for each value of the first key, whatever the other labels are.
func TestNodesOfTwoClustersDoNotShareARow(t *testing.T) {
	var inputs []input
	for _, cluster := range []string{"a", "b"} {
		labels := `{cluster="` + cluster + `",instance="1",node="pve1"}`
		inputs = append(inputs, input{"corosync_member_up" + labels, "1"}, input{"quorate_node_info" + labels, "1"})
	}
	expr := "count by (observer) (" + ofAll(membershipMatrix().Queries[0].Expr) + ")"
	promtool(t, inputs, []exprTest{{Expr: expr, At: at(0), Samples: []sample{{`{observer="pve1 a"}`, 1}, {`{observer="pve1 b"}`, 1}}}})
}

func TestNoQueryFailsWhileExportersDisagreeAboutGuests(t *testing.T) {
	testkit.ReleaseOnly(t)
	w := readWalk(t)
	movedAndRenamed := strings.NewReplacer(`name="`, `name="new-`, `node="pve1"`, `node="pve2"`, `node="pve2"`, `node="pve3"`, `node="pve3"`, `node="pve1"`)
	var inputs []input
	for _, r := range w.series {
		if strings.Contains(r.labels, walkNode) && (strings.Contains(r.labels, "qemu/") || strings.Contains(r.labels, "lxc/")) {
			r.labels = movedAndRenamed.Replace(r.labels)
		}
		for _, cluster := range []string{"a", "b"} {
			inputs = append(inputs, input{r.name + `{cluster="` + cluster + `",` + r.labels + `}`, r.values})
		}
	}
	var tests []exprTest
	for _, s := range w.states {
		eachQuery(func(expr string, _ When) {
			tests = append(tests, exprTest{Expr: "count(" + ofAll(expr) + ") < 0", At: at(s.step)})
		})
		for _, v := range []Variable{topCPUVariable(), topMemoryVariable(), haBarsVariable()} {
			tests = append(tests, exprTest{Expr: "count(" + ofAll(queryResult.ReplaceAllString(v.Query, "$1")) + ") < 0", At: at(s.step)})
		}
	}
	promtool(t, inputs, tests)
}
