package dashboards

import (
	"fmt"
	"strings"
	"testing"
)

// wantNoValue expects that a tile of the cluster "a" has no value after 15 s.
func wantNoValue(t *testing.T, uid, title string) exprTest {
	t.Helper()
	return exprTest{Expr: of(panelQuery(t, uid, title), "a"), At: at(5)}
}

// Without a master, HA reports only the requested states.
func TestAnHAGuestOfALostNodeIsNotOKWithoutAMaster(t *testing.T) {
	inputs := append(lostNode(),
		guestInfo(`cluster="a",id="qemu/100",node="pve1"`, "1"), input{`pve_up{cluster="a",id="qemu/100"}`, "1"},
		guestInfo(`cluster="a",id="qemu/300",node="pve3"`, "1"),
		input{`pve_ha_requested_state{cluster="a",id="qemu/100",state="started"}`, "1"},
		input{`pve_ha_requested_state{cluster="a",id="qemu/300",state="started"}`, "1"})
	withoutRules(t, inputs, wantTile(t, uidCluster, "HA guests", "a", 3))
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
		{`quorate_guest_outage_info{cluster="a",id="qemu/100",node="pve3",state="stays_off"}`, "1"},
		{`quorate_guest_outage_info{cluster="a",id="qemu/101",state="off"}`, "1"},
		{`quorate_guest_down{cluster="a",id="qemu/102"}`, "1"},
		{`quorate_guest_down{cluster="a",id="qemu/103"}`, "1x50"},
	}
	before, after := wantTile(t, uidCluster, "Guests down", "a", 4), wantTile(t, uidCluster, "Guests down", "a", 1)
	before.At = "1m"
	after.At = "2m"
	withoutRules(t, inputs, before, after)
}

// pve1 has booted without quorum, and still has the files from before HA moved vm:100 to pve2.
func TestAGuestThatHAHasMovedIsNotOffOnItsOldNode(t *testing.T) {
	inputs := constant(map[string]string{
		`quorate_guests_running{cluster="a",instance="pve2",node="pve2"}`:                 "1",
		`pve_ha_service_node_info{cluster="a",instance="pve2",id="qemu/100",node="pve2"}`: "1",
	})
	for _, id := range []string{"qemu/100", "qemu/101"} {
		inputs = append(inputs, input{`quorate_guest_outage_info{cluster="a",instance="pve1",node="pve1",state="not_started",id="` + id + `"}`, "1"})
	}
	withoutRules(t, inputs, columnTest(reportedOffTable(), 0, sample{`{id="qemu/101",node="pve1"}`, 4}))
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
		{`quorate_guest_outage_info{cluster="a",id="qemu/100",node="pve3",state="stays_off"}`, "1x2"},
		{`quorate_guest_outage_info{cluster="a",id="qemu/101",state="off"}`, "1x2"},
		{`quorate_guest_down{cluster="a",id="qemu/102"}`, "1x2"},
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
		`quorate_guest_outage_info{cluster="a",id="qemu/100",node="pve1",state="paused_after_migration"}`: "1",
		`quorate_guest_outage_info{cluster="a",id="qemu/101",node="pve1",state="paused_after_migration"}`: "1",
		`qemu_migration_source_paused_timestamp_seconds{cluster="a",instance="pve2",vmid="101"}`:          "1",
	})...)
	withoutRules(t, inputs, columnTest(reportedOffTable(), 0, sample{`{id="qemu/100",node="pve1"}`, 9}))
}

func TestAGuestThatOneExporterExcusesIsNotDown(t *testing.T) {
	inputs := append(withToken("pve1"), constant(map[string]string{
		`quorate_guest_down{cluster="a",id="qemu/100"}`:                                 "0",
		`quorate_guest_off_timestamp_seconds{cluster="a",id="qemu/100",cause="onboot"}`: "1",
		`quorate_guest_down{cluster="a",id="qemu/101"}`:                                 "1",
		`quorate_guest_excused{cluster="a",instance="pve2",id="qemu/101"}`:              "1",
	})...)
	withoutRules(t, inputs, wantTile(t, uidCluster, "Guests down", "a", 0))
}

func TestAnExporterThatIsTooOldGivesNoAllClearForGuests(t *testing.T) {
	old := constant(map[string]string{
		`up{cluster="a",instance="old"}`:                                                   "1",
		`pve_cluster_quorum{cluster="a",instance="old"}`:                                   "1",
		`quorate_guests_running{cluster="a",instance="old",node="pve2"}`:                   "1",
		`pve_guest_info{cluster="a",instance="old",id="qemu/100",node="pve2"}`:             "1",
		`pve_up{cluster="a",instance="old",id="qemu/100"}`:                                 "1",
		`pve_ha_requested_state{cluster="a",instance="old",id="qemu/100",state="started"}`: "1",
	})
	const ok, unknown = 0, 1

	for _, inputs := range [][]input{old, append(withToken("pve1"), old...)} {
		withoutRules(t, inputs, wantNoValue(t, uidCluster, "Guests down"), wantAllClear(reportedOffTable(), ""),
			wantTile(t, uidCluster, "HA guests", "a", unknown))
	}

	upgraded := append(old, input{`quorate_guests_known{cluster="a",instance="old"}`, "1"})
	withoutRules(t, upgraded, wantTile(t, uidCluster, "Guests down", "a", 0), wantAllClear(reportedOffTable(), "All guests run"),
		wantTile(t, uidCluster, "HA guests", "a", ok))
}

func TestAnHAGuestIsOKOnlyIfAnExporterWouldSeeItsFault(t *testing.T) {
	// Each exporter lists vm:100 on pve1 and vm:200 on pve2. guestUp is the series pve_up of vm:200, or "" for none.
	exporter := func(instance, up, guestUp string) []input {
		of := func(labels string) string { return `{cluster="a",instance="` + instance + `"` + labels + `}` }
		series := map[string]string{`up` + of(""): up, `pve_cluster_quorum` + of(""): "1", `quorate_guests_known` + of(""): "1"}
		for id, node := range map[string]string{"qemu/100": "pve1", "qemu/200": "pve2"} {
			series[`pve_guest_info`+of(`,id="`+id+`",node="`+node+`"`)] = "1"
			series[`pve_ha_requested_state`+of(`,id="`+id+`",state="started"`)] = "1"
		}
		series[`pve_up`+of(`,id="qemu/100"`)] = "1"
		if guestUp != "" {
			series[`pve_up`+of(`,id="qemu/200"`)] = guestUp
		}
		if instance == "token" {
			series[`quorate_remote_up`+of("")] = "1"
		} else {
			series[`quorate_guests_running`+of(`,node="`+instance+`"`)] = "1"
		}
		return constant(series)
	}
	const ok, unknown, starting = 0, 1, 2

	for name, tt := range map[string]struct {
		inputs []input
		want   float64
	}{
		"both exporters answer":          {append(exporter("pve1", "1", "1"), exporter("pve2", "1", "1")...), ok},
		"that of one node is down":       {append(exporter("pve1", "1", "1"), exporter("pve2", "0", "1")...), unknown},
		"one node has none":              {exporter("pve1", "1", "1"), unknown},
		"another exporter knows a fault": {append(exporter("pve1", "1", "0"), exporter("pve2", "0", "1")...), starting},
		"a token stands in":              {append(exporter("token", "1", "1"), exporter("pve2", "0", "1")...), ok},
		"a token lacks one status":       {exporter("token", "1", ""), unknown},
	} {
		t.Run(name, func(t *testing.T) { withoutRules(t, tt.inputs, wantTile(t, uidCluster, "HA guests", "a", tt.want)) })
	}
}
