package dashboards

import (
	"fmt"
	"slices"
	"testing"
)

// A line of Grafana's grid takes 38 pixels, and its bars at the top about 130. So a screen of 1080 has 25 lines.
func TestTheFirstScreenOfClusterHasTheFaultsAndTheLoad(t *testing.T) {
	var missing []string
	for _, p := range []Panel{alertTable(), nodeOverviewTable(), busiestGuestsTable(), highestLoadGraph(), cephTrafficGraph(), fullestStoragesTable()} {
		missing = append(missing, uidCluster+": "+p.Title)
	}

	eachDrawn(t, func(where string, d drawn) {
		height := d.GridPos.H
		if d.Title == busiestGuestsTable().Title {
			height = 6 // its first four rows
		}
		if d.GridPos.Y+height <= 25 {
			missing = slices.DeleteFunc(missing, func(name string) bool { return name == where })
		}
	})
	if len(missing) > 0 {
		t.Errorf("the first screen lacks %q", missing)
	}
}

// wantAllClear expects the text of a table's all-clear for the cluster "a", or that it has none.
func wantAllClear(p Panel, text string) exprTest { return wantSummary(p, allClearValue, text) }

// wantNote is wantAllClear for a note.
func wantNote(p Panel, text string) exprTest { return wantSummary(p, noteValue, text) }

func wantSummary(p Panel, value int, text string) exprTest {
	test := exprTest{Expr: fmt.Sprintf("group by (all_clear) ((%s) == %d)", of(p.Queries[0].Expr, "a"), value), At: at(5)}
	if text != "" {
		test.Samples = []sample{{fmt.Sprintf("{all_clear=%q}", text), 1}}
	}
	return test
}

func TestWithoutProofOfTheRulesNoAlertsIsOnlyANote(t *testing.T) {
	table := alertTable()
	withoutRules(t, constant(map[string]string{`up{cluster="a"}`: "0"}), wantNote(table, ""))

	answers := constant(map[string]string{`up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1"})
	withoutRules(t, answers, wantNote(table, "No alerts, if core.yaml is loaded"))
}

func TestNoAlertsNeedsRulesAndData(t *testing.T) {
	const (
		rules  = `quorate:instance_node{cluster="a"}`
		up     = `up{cluster="a"}`
		quorum = `pve_cluster_quorum{cluster="a"}`
	)
	for name, c := range map[string]struct {
		series map[string]string
		want   string
	}{
		"all is there":          {map[string]string{up: "1", quorum: "1", rules: "1"}, "No alerts"},
		"no rules":              {map[string]string{up: "1", quorum: "1"}, ""},
		"another cluster":       {map[string]string{up: "1", quorum: "1", `quorate:instance_node{cluster="b"}`: "1"}, ""},
		"rules for another job": {map[string]string{up: "1", quorum: "1", `quorate:instance_node{cluster="a",instance="other"}`: "1"}, ""},
		"no quorum":             {map[string]string{up: "1", quorum: "0", rules: "1"}, ""},
		"the API is not read":   {map[string]string{up: "1", rules: "1"}, ""},
		"one exporter is down":  {map[string]string{up: "1", quorum: "1", rules: "1", `up{cluster="a",instance="pve2"}`: "0"}, ""},
		"a pending alert":       {map[string]string{up: "1", quorum: "1", rules: "1", `ALERTS{cluster="a",alertstate="pending",subject="ha"}`: "1"}, ""},
	} {
		t.Run(name, func(t *testing.T) { withoutRules(t, constant(c.series), wantAllClear(alertTable(), c.want)) })
	}
}

func TestAllGuestsRunNeedsTheStateOfEach(t *testing.T) {
	const someRest = "No guest is down; some are stopped or paused"
	running := append(withToken("pve1"), guestInfo(`cluster="a",id="qemu/100"`, "1"), input{`pve_up{cluster="a",id="qemu/100"}`, "1"})
	second := guestInfo(`cluster="a",id="qemu/101"`, "1")
	notOnBoot := input{`pve_onboot_status{cluster="a",id="qemu/101"}`, "0"}

	for name, c := range map[string]struct {
		more []input
		want string
	}{
		"all run":             {nil, "All guests run"},
		"a stopped guest":     {[]input{second, notOnBoot, {`pve_up{cluster="a",id="qemu/101"}`, "0"}}, someRest},
		"no pvestatd":         {[]input{second, notOnBoot}, ""},
		"a hanging guest":     {[]input{{`quorate_guest_affected_info{cluster="a",id="qemu/100",effect="storage"}`, "1"}}, ""},
		"one hangs elsewhere": {[]input{{`quorate_guest_affected_info{cluster="b",id="qemu/100",effect="storage"}`, "1"}}, "All guests run"},
		"a paused guest":      {[]input{{`quorate_guest_status{cluster="a",id="qemu/100",status="paused"}`, "1"}}, someRest},
		"an unread guest":     {[]input{second}, ""},
		"an unread node":      {constant(map[string]string{`up{cluster="a",instance="2"}`: "1", `quorate_guests_known{cluster="a",instance="2"}`: "0"}), ""},
		"a silent target":     {[]input{{`up{cluster="a",instance="pve2"}`, "0"}}, ""},
		"a lost guest":        {[]input{{`quorate_guest_outage_info{cluster="a",id="qemu/101",node="pve3",state="stays_off"}`, "1"}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withoutRules(t, slices.Concat(running, c.more), wantAllClear(reportedOffTable(), c.want))
		})
	}
}

// An exporter that has just started does not yet know that the values of a node stand still, and exports the old status.
func TestAllGuestsRunOnlyIfTheExportersAgree(t *testing.T) {
	const ofSecond = `cluster="a",instance="2",id="qemu/100"`
	inputs := slices.Concat(twoTokens(withToken("pve1")), []input{
		guestInfo(`cluster="a",instance="1",id="qemu/100"`, "1"), {`pve_up{cluster="a",instance="1",id="qemu/100"}`, "1"},
		guestInfo(ofSecond, "1"),
	})
	table := reportedOffTable()

	withoutRules(t, inputs, wantAllClear(table, ""))
	withoutRules(t, append(inputs, input{`pve_up{` + ofSecond + `}`, "0"}), wantAllClear(table, "No guest is down; some are stopped or paused"))
	withoutRules(t, append(inputs, input{`pve_up{` + ofSecond + `}`, "1"}), wantAllClear(table, "All guests run"))
}

// Without the privilege VM.Audit, the API reports no error. It lists no guest, and none without a backup job.
func TestAnEmptyListOfGuestsIsNoAllClear(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a"}`:                      "1",
		`pve_cluster_quorum{cluster="a"}`:      "1",
		`quorate_guests_known{cluster="a"}`:    "1",
		`pve_not_backed_up_total{cluster="a"}`: "0",
	})
	inputs = append(inputs, guestInfo(`cluster="b",id="qemu/100"`, "1"))

	withoutRules(t, inputs, wantNote(reportedOffTable(), "No guests are listed"), wantAllClear(withoutBackupTable(), ""))
}

func TestAllGuestsAreInABackupJobOnlyIfProxmoxVESaysSo(t *testing.T) {
	table := withoutBackupTable()
	inputs := append(withToken("pve1"), guestInfo(`cluster="a",id="qemu/100"`, "1"))
	withoutRules(t, inputs, wantAllClear(table, ""))
	withoutRules(t, append(inputs, input{`pve_not_backed_up_total{cluster="a"}`, "0"}), wantAllClear(table, "All guests are in a backup job"))
}

func TestEachTableSaysWhatHappensToAGuestOfALostNode(t *testing.T) {
	words := map[string]string{
		"restarting": "to be restarted by HA", "may_not_restart": "may not restart", "stays_off": "stays off", "restart_unknown": "restart unknown",
	}
	inputs := lostNode()
	lose := func(id, state string) {
		inputs = append(inputs, input{fmt.Sprintf(`quorate_guest_outage_info{cluster="a",node="pve3",id=%q,state=%q}`, id, state), "1"})
	}
	for state := range words {
		lose(state, state)
	}
	lose("disputed", "restarting")
	lose("disputed", "restart_unknown")
	words["disputed"] = "restart unknown"
	for id := range words {
		inputs = append(inputs, guestInfo(`cluster="a",node="pve3",id="`+id+`"`, "1"))
	}

	var tests []exprTest
	for _, p := range []Panel{reportedOffTable(), busiestGuestsTable(), guestTable()} {
		state := p.Columns[0]
		var want []sample
		for id, text := range words {
			i := slices.IndexFunc(state.Words, func(w Word) bool { return w.Text == text })
			want = append(want, sample{`{id="` + id + `"}`, float64(state.Words[i].Value)})
		}
		tests = append(tests, exprTest{"max by (id) (" + of(state.Expr, "a") + ")", at(5), want})
	}
	withoutRules(t, inputs, tests...)
}

func TestGuestsThatAreDownComeFirst(t *testing.T) {
	for _, p := range []Panel{busiestGuestsTable(), guestTable()} {
		words := slices.SortedFunc(slices.Values(p.Columns[0].Words), func(a, b Word) int { return a.Value - b.Value })
		if p.order[0] != (sorting{"State", true}) || !slices.Equal(words[len(words)-len(downWords()):], downWords()) {
			t.Errorf("%s is sorted by %v, with the words %v", p.Title, p.order, words)
		}
	}
}

func TestInfoSortsAfterWarning(t *testing.T) {
	if !slices.IsSorted([]string{"critical", "warning", lowestSeverity}) {
		t.Errorf("%q does not sort last", lowestSeverity)
	}

	inputs := constant(map[string]string{`ALERTS{cluster="a",subject="ha",severity="info"}`: "1"})
	expr := "group by (severity) (" + of(alertTable().Columns[1].Expr, "a") + ")"
	withoutRules(t, inputs, exprTest{expr, at(5), []sample{{`{severity="` + lowestSeverity + `"}`, 1}}})
}

func TestAQuietClusterHasNoRowBetweenTheAlertsOfAnother(t *testing.T) {
	quiet := constant(map[string]string{
		`up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1",
		`up{cluster="b"}`: "1", `pve_cluster_quorum{cluster="b"}`: "1", `quorate:instance_node{cluster="b"}`: "1",
	})
	rows := func(want ...sample) exprTest {
		return exprTest{"group by (cluster, all_clear) (" + ofAll(alertTable().Queries[0].Expr) + ")", at(5), want}
	}

	withoutRules(t, quiet, rows(sample{`{cluster="a",all_clear="No alerts, if core.yaml is loaded"}`, 1}, sample{`{cluster="b",all_clear="No alerts"}`, 1}))
	withoutRules(t, append(quiet, input{`ALERTS{cluster="b",subject="ha"}`, "1"}), rows(sample{`{cluster="b"}`, 1}))
}

func TestWhereNamesEachPlaceOnce(t *testing.T) {
	inputs := constant(map[string]string{
		`ALERTS{cluster="a",subject="ceph",ceph_daemon="osd.0",hostname="pve1",node="pve1"}`: "1",
		`ALERTS{cluster="a",subject="exporter",instance="pve2:9921",node="pve2"}`:            "1",
	})
	words := `label_replace(` + of(alertTable().Columns[1].Expr, "a") + `, "words", "$1,$2", "where", " *([^ ]+) *([^ ]*) *")`
	withoutRules(t, inputs, exprTest{"group by (words) (" + words + ")", at(5), []sample{{`{words="osd.0,pve1"}`, 1}, {`{words="pve2,"}`, 1}}})
}
