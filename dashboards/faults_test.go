package dashboards

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// wantNoValue expects that a tile of the cluster "a" has no value after 15 s.
func wantNoValue(t *testing.T, uid, title string) exprTest {
	t.Helper()
	return exprTest{Expr: of(panelQuery(t, uid, title), "a"), At: at(5)}
}

// haLevel returns the level of an HA guest that should run, from an exporter of the cluster "a".
func haLevel(labels, witness, level string) []input {
	return []input{
		{`quorate_ha_guest_level{cluster="a",` + labels + `,witness="` + witness + `"}`, level},
		{`pve_ha_requested_state{cluster="a",` + labels + `,state="started"}`, "1"},
	}
}

func TestTheWorstHAGuestCountsButNoStoppedOne(t *testing.T) {
	inputs := append(lostNode(), haLevel(`id="qemu/100"`, "true", "0")...)
	inputs = append(inputs, input{`quorate_ha_guest_level{cluster="a",id="qemu/101",witness="true"}`, "1"})
	withoutRules(t, inputs, wantTile(t, uidCluster, "HA guests", "a", 0))
	withoutRules(t, append(inputs, haLevel(`id="qemu/300"`, "false", "3")...), wantTile(t, uidCluster, "HA guests", "a", 3))
}

func TestANodeWithoutCorosyncIsNoWitnessOfALostQuorumWhileAnotherIsSilent(t *testing.T) {
	blindBeside := func(up string) []input {
		return constant(map[string]string{
			`up{cluster="a",instance="pve1"}`:                                  up,
			`up{cluster="a",instance="pve2"}`:                                  "1",
			`pve_cluster_quorum{cluster="a",instance="pve2"}`:                  "0",
			`quorate_source_up{cluster="a",instance="pve2",source="corosync"}`: "0",
		})
	}
	withoutRules(t, blindBeside("0"), wantNoValue(t, uidCluster, "Quorum"))
	withoutRules(t, blindBeside("1"), wantTile(t, uidCluster, "Quorum", "a", 0))
}

// A series that ends while Prometheus restarts is not marked as stale.
func TestGuestsThatCameBackDuringARestartOfPrometheusAreNotOff(t *testing.T) {
	inputs := []input{
		{`up{cluster="a"}`, "1x50"},
		{`pve_cluster_quorum{cluster="a"}`, "1x50"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/100",node="pve3",kind="lost"}`, "8"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/101",kind="off"}`, "4"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/102",kind="down",own="true"}`, "4"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/103",kind="down",own="true"}`, "4x50"},
	}
	before, after := wantTile(t, uidCluster, "Guests down", "a", 4), wantTile(t, uidCluster, "Guests down", "a", 1)
	before.At = "1m"
	after.At = "2m"
	withoutRules(t, inputs, before, after)
}

func TestOnlyAnExporterThatAnswersDisputesAnOutageOfItsKind(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a",instance="pve3"}`: "0",
		`quorate_guest_outage_disputed{cluster="a",instance="pve2",id="qemu/100",kind="lost"}`: "1",
		`quorate_guest_outage_disputed{cluster="a",instance="pve2",id="qemu/101",kind="down"}`: "1",
		`quorate_guest_outage_disputed{cluster="a",instance="pve3",id="qemu/102",kind="lost"}`: "1",
	})
	for _, id := range []string{"qemu/100", "qemu/101", "qemu/102"} {
		inputs = append(inputs, input{`quorate_guest_outage_level{cluster="a",instance="pve1",node="pve1",kind="lost",id="` + id + `"}`, "4"})
	}
	withoutRules(t, inputs, columnTest(reportedOffTable(), 0, sample{`{id="qemu/101",node="pve1"}`, 4}, sample{`{id="qemu/102",node="pve1"}`, 4}))
}

func TestANodeWithoutQuorumIsBelievedOnlyAboutItsOwnGuests(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a",instance="pve1"}`: "1", `pve_cluster_quorum{cluster="a",instance="pve1"}`: "0",
		`up{cluster="a",instance="pve2"}`: "1", `pve_cluster_quorum{cluster="a",instance="pve2"}`: "1",
		`quorate_guest_outage_level{cluster="a",instance="pve1",node="pve1",id="qemu/100",kind="down",own="true"}`: "4",
		`quorate_guest_outage_level{cluster="a",instance="pve1",node="pve2",id="qemu/200",kind="absent"}`:          "6",
	})
	withoutRules(t, inputs, columnTest(reportedOffTable(), 0, sample{`{id="qemu/100",node="pve1"}`, 4}))
}

func TestAGuestOfALostNodeKeepsItsNameAndItsLastBackup(t *testing.T) {
	inputs := append(lostNode(),
		input{`pve_guest_info{cluster="a",id="qemu/300",node="pve3"}`, "1"},
		input{`quorate_guest_lost_info{cluster="a",id="qemu/300",node="pve3",name="mail"}`, "1"},
		input{`quorate_guest_backup_timestamp_seconds{cluster="a",instance="pve3",id="qemu/300"}`, "7 stale"})
	withoutRules(t, inputs,
		columnTest(oldestBackupsTable(), 0, sample{`{id="qemu/300"}`, 15 - 7}),
		exprTest{"group by (name) (" + of(guestsWithNames, "a") + ")", at(5), []sample{{`{name="mail"}`, 1}}})
}

// Grafana prints the name of a label that the series of a mark lacks.
func TestEachMarkOfAnAlertHasTheLabelOfItsText(t *testing.T) {
	const firing = `ALERTS{cluster="a",alertstate="firing",severity="critical",subject="quorum",`
	inputs := []input{{firing + `alertname="NodeDown",node="pve3"}`, "_x4 1x5"}, {firing + `alertname="ClusterQuorumLost"}`, "_x4 1x5"}}

	marks := Annotations()[1]
	label := strings.Trim(marks.Text, "{}")
	trimmed := fmt.Sprintf(`label_replace(%s, "text", "$1", %q, " *([^ ]+) *")`, of(marks.Expr, "a"), label)
	withoutRules(t, inputs, exprTest{"group by (text) (" + trimmed + ")", at(5), []sample{{`{text="pve3"}`, 1}, {`{text="-"}`, 1}}})
}

func TestGuestsStayOffBetweenTwoRareScrapes(t *testing.T) {
	inputs := []input{
		{`up{cluster="a"}`, "1x2"},
		{`pve_cluster_quorum{cluster="a"}`, "1x2"},
		{`quorate_guests_running{cluster="a",node="pve1"}`, "1x2"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/100",node="pve3",kind="lost"}`, "8x2"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/101",kind="off"}`, "4x2"},
		{`quorate_guest_outage_level{cluster="a",id="qemu/102",kind="down",own="true"}`, "4x2"},
	}
	want := wantTile(t, uidCluster, "Guests down", "a", 3)
	want.At = "230s"
	runPromtool(t, nil, "2m", inputs, []exprTest{want})
}

func TestANodeThatWasShutDownIsNeitherOnlineNorDown(t *testing.T) {
	inputs := append(lostNode(), input{`quorate_node_failed{cluster="a",node="pve3"}`, "0"})
	for _, uid := range []string{uidQuorum, uidGuests} {
		withoutRules(t, inputs, wantTile(t, uid, "Nodes online", "a", 1), wantTile(t, uid, "Nodes down", "a", -1)) // "some shut down"
	}
}

func TestANodeThatIsOffOnPurposeHidesNoFailedNode(t *testing.T) {
	const pve2, maintenance = `pve_up{cluster="a",id="node/pve2"}`, `pve_ha_state{cluster="a",id="node/pve2",state="maintenance"}`
	shutDown := []input{{pve2, "0"}, {`quorate_node_failed{cluster="a",node="pve2"}`, "0"}}
	online := []input{{pve2, "1"}, {maintenance, "1"}, {`corosync_quorate{cluster="a"}`, "1"}}
	unplugged := []input{{pve2, "0"}, {maintenance, "1"}, {`corosync_quorate{cluster="a"}`, "1"}, {`quorate_node_down{cluster="a",node="pve2"}`, "1"}}
	healthy := constant(map[string]string{`up{cluster="a"}`: "1", `pve_cluster_quorum{cluster="a"}`: "1", `pve_up{cluster="a",id="node/pve1"}`: "1"})

	withoutRules(t, append(lostNode(), shutDown...), wantTile(t, uidCluster, "Nodes down", "a", 1))
	withoutRules(t, append(lostNode(), unplugged...), wantTile(t, uidCluster, "Nodes down", "a", 1))
	withoutRules(t, append(unplugged, healthy...), wantTile(t, uidCluster, "Nodes down", "a", -1))
	withoutRules(t, append(online, healthy...), wantTile(t, uidCluster, "Nodes down", "a", 0))
}

func TestAGuestOfASilentNodeCountsAsRunningIfItHasAProcess(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a"}`:                                                 "1",
		`pve_cluster_quorum{cluster="a"}`:                                 "1",
		`pve_up{cluster="a",id="node/pve1"}`:                              "1",
		`quorate_guest_process_up{cluster="a",id="qemu/100",node="pve1"}`: "1",
		`quorate_guest_process_up{cluster="a",id="qemu/101",node="pve1"}`: "0",
	})
	inputs = append(inputs, guestInfo(`cluster="a",id="qemu/100",node="pve1"`, "1"), guestInfo(`cluster="a",id="qemu/101",node="pve1"`, "1"))
	withoutRules(t, inputs, wantTile(t, uidGuests, "Guests running", "a", 1))
}

func TestAVMThatIsPausedAfterItsMigrationIsHaltedUnlessItWasPausedBefore(t *testing.T) {
	inputs := append(withToken("pve1"), constant(map[string]string{
		`quorate_guest_outage_level{cluster="a",id="qemu/100",node="pve1",kind="paused"}`: "9",
		`quorate_guest_outage_level{cluster="a",id="qemu/101",node="pve1",kind="paused"}`: "9",
	})...)
	inputs = append(inputs, input{`quorate_guest_outage_disputed{cluster="a",instance="pve2",id="qemu/101",kind="paused"}`, "1 stale"})
	withoutRules(t, inputs, columnTest(reportedOffTable(), 0, sample{`{id="qemu/100",node="pve1"}`, 9}))

	withoutRules(t, append(inputs, haLevel(`id="qemu/101"`, "true", "0")...), wantTile(t, uidHA, "Worst guest", "a", 0))
	withoutRules(t, append(inputs, haLevel(`id="qemu/100"`, "true", "0")...), wantTile(t, uidHA, "Worst guest", "a", 5))
}

func TestAnExporterThatIsTooOldGivesNoAllClearForGuests(t *testing.T) {
	old := constant(map[string]string{
		`up{cluster="a",instance="old"}`:                                                   "1",
		`pve_cluster_quorum{cluster="a",instance="old"}`:                                   "1",
		`quorate_guests_known{cluster="a",instance="old"}`:                                 "1",
		`pve_guest_info{cluster="a",instance="old",id="qemu/100",node="pve2"}`:             "1",
		`pve_up{cluster="a",instance="old",id="qemu/100"}`:                                 "1",
		`pve_ha_requested_state{cluster="a",instance="old",id="qemu/100",state="started"}`: "1",
	})
	const ok, unknown = 0, 1

	for _, inputs := range [][]input{old, append(withToken("pve1"), old...)} {
		withoutRules(t, inputs, wantNoValue(t, uidCluster, "Guests down"), wantAllClear(reportedOffTable(), ""),
			wantTile(t, uidCluster, "HA guests", "a", unknown))
	}

	upgraded := append(old, input{`quorate_guests_overview{cluster="a",instance="old"}`, "3"},
		input{`quorate_ha_guest_level{cluster="a",instance="old",id="qemu/100",witness="true"}`, "0"})
	withoutRules(t, upgraded, wantTile(t, uidCluster, "Guests down", "a", 0), wantAllClear(reportedOffTable(), "All guests run"),
		wantTile(t, uidCluster, "HA guests", "a", ok))
}

func TestAnHAGuestIsOKOnlyIfAnExporterWouldSeeItsFault(t *testing.T) {
	// Each exporter lists vm:100 on pve1, and vm:200 with this level on pve2.
	exporter := func(instance, up, level string) []input {
		of := `instance="` + instance + `"`
		witnessOf := func(node string) string { return strconv.FormatBool(instance == node || instance == "token") }
		return slices.Concat(
			[]input{{`up{cluster="a",` + of + `}`, up}, {`pve_cluster_quorum{cluster="a",` + of + `}`, "1"}},
			haLevel(of+`,id="qemu/100"`, witnessOf("pve1"), "0"), haLevel(of+`,id="qemu/200"`, witnessOf("pve2"), level))
	}
	const ok, unknown, starting = 0, 1, 2

	for name, tt := range map[string]struct {
		inputs []input
		want   float64
	}{
		"both exporters answer":          {append(exporter("pve1", "1", "0"), exporter("pve2", "1", "0")...), ok},
		"that of one node is down":       {append(exporter("pve1", "1", "0"), exporter("pve2", "0", "0")...), unknown},
		"one node has none":              {exporter("pve1", "1", "0"), unknown},
		"another exporter knows a fault": {append(exporter("pve1", "1", "2"), exporter("pve2", "0", "0")...), starting},
		"a token stands in":              {append(exporter("token", "1", "0"), exporter("pve2", "0", "0")...), ok},
		"a token lacks one status":       {exporter("token", "1", "_"), unknown},
	} {
		t.Run(name, func(t *testing.T) { withoutRules(t, tt.inputs, wantTile(t, uidCluster, "HA guests", "a", tt.want)) })
	}
}
