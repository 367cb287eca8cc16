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

func TestAllGuestsRunOnlyIfEachExporterSaysSo(t *testing.T) {
	second := func(up, overview string) []input {
		return []input{{`up{cluster="a",instance="2"}`, up}, {`quorate_guests_overview{cluster="a",instance="2"}`, overview}}
	}
	for name, c := range map[string]struct {
		more []input
		want string
	}{
		"all run":             {nil, "All guests run"},
		"one lists no guests": {second("1", "4"), "All guests run"},
		"a stopped guest":     {second("1", "2"), "No guest is down; some are stopped or paused"},
		"a hanging guest":     {second("1", "1"), ""},
		"one hangs elsewhere": {[]input{{`up{cluster="b"}`, "1"}, {`quorate_guests_overview{cluster="b"}`, "1"}}, "All guests run"},
		"an unread node":      {second("1", "0"), ""},
		"a silent target":     {second("0", "3"), ""},
		"a lost guest":        {[]input{{`quorate_guest_outage_level{cluster="a",id="qemu/101",node="pve3",kind="lost"}`, "8"}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withoutRules(t, append(withToken("pve1"), c.more...), wantAllClear(reportedOffTable(), c.want))
		})
	}
}

// Without the privilege VM.Audit, the API reports no error. It lists no guest, and none without a backup job.
func TestAnEmptyListOfGuestsIsNoAllClear(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a"}`:                      "1",
		`pve_cluster_quorum{cluster="a"}`:      "1",
		`quorate_guests_overview{cluster="a"}`: "4",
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
	words := map[string]string{"5": "to be restarted by HA", "6": "restart unknown", "7": "may not restart", "8": "stays off"} // by level and ID
	inputs := lostNode()
	lose := func(instance, id, level string) {
		inputs = append(inputs, input{fmt.Sprintf(`quorate_guest_outage_level{cluster="a",instance=%q,node="pve3",id=%q}`, instance, id), level})
	}
	for level := range words {
		lose("1", level, level)
	}
	lose("1", "differs", "5")
	lose("2", "differs", "6")
	words["differs"] = "restart unknown"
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
