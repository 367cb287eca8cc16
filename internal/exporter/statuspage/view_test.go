package statuspage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// tilesOf returns each tile with its details, by its title.
func tilesOf(v view) map[string]string {
	all := map[string]string{}
	for _, t := range v.Tiles {
		all[t.Title] = fmt.Sprintf("%s: %s, %s", t.Severity, t.Value, t.Note)
		for _, l := range t.Lines {
			all[t.Title] += "; " + l.Name + ": " + l.Text
		}
	}
	return all
}

func TestAHealthyClusterHasTilesWithoutDetails(t *testing.T) {
	want := map[string]string{
		"Quorum":    "ok: yes, 3 of 3 votes, needs 2",
		"Nodes":     "ok: 3 of 3, online",
		"Guests":    "ok: 11 running, 1 stopped",
		"HA":        "ok: 8 of 8, as requested, armed",
		"Ceph":      "ok: HEALTH_OK, 6 of 6 OSDs up",
		"Node loss": "info: 1 guest stays off, at worst, if pve1 fails",
		"Alerts":    "ok: 0 firing, ",
	}
	if d := cmp.Diff(want, tilesOf(sample{nodes: 3, guests: 12}.fullView(t, time.Now()))); d != "" {
		t.Error(d)
	}
}

func TestEachTileIsUnknownIfNothingWasRead(t *testing.T) {
	tiles := tilesOf(viewOf(told(t, "quorate_source_up{source=\"pmxcfs\"} 0\n"), time.Now(), remembered{}))
	if len(tiles) < 6 {
		t.Errorf("tiles are missing: %v", tiles)
	}
	for title, text := range tiles {
		if !strings.HasPrefix(text, "unknown: ") {
			t.Errorf("%s is %q", title, text)
		}
	}
}

func TestGuestsThatHangAreNamedAndTheWorstDetailsAreFirst(t *testing.T) {
	v := sample{nodes: 3, guests: 3, faults: true}.fullView(t, time.Now(), `ceph_pg_active{pool_id="1"} 100`,
		`ceph_health_detail{name="PG_AVAILABILITY"} 1`, `quorate_source_up{source="qemu"} 0`)
	want := []verdict.Line{
		{Severity: cluster.Critical, Name: "1 guest (node is offline)", Text: "vm:102 (db1)"},
		{Severity: cluster.Critical, Name: "2 guests (storage rbd: I/O is blocked)", Text: "vm:100 (gateway1), vm:101 (web1)"},
	}
	if d := cmp.Diff(want, v.Affected); d != "" {
		t.Error(d)
	}
	var titles []string
	for _, tile := range v.Details() {
		titles = append(titles, tile.Title)
	}
	if d := cmp.Diff([]string{"Ceph", "Node loss", "Exporter"}, titles); d != "" {
		t.Error(d)
	}
}

func TestAPoolHasTheStateOfItsPlacementGroups(t *testing.T) {
	for change, want := range map[string]string{
		`ceph_health_status 0`:                        "ok active",
		`ceph_pg_total{pool_id="1"} 0`:                "unknown unknown",
		`corosync_member_up{node="pve3"} 0`:           "unknown unknown",
		`ceph_pg_active{pool_id="1"} 100`:             "critical I/O is blocked",
		`ceph_pg_stale{pool_id="1"} 1`:                "unknown unknown",
		`ceph_pg_undersized{pool_id="1"} 1`:           "warning too few copies",
		`ceph_pg_clean{pool_id="1"} 100`:              "info data moves",
		`ceph_health_detail{name="POOL_FULL"} 1`:      "unknown may be full",
		`ceph_health_detail{name="OBJECT_UNFOUND"} 1`: "info active",
	} {
		state := listOf(t, sample{nodes: 3}.fullView(t, time.Now(), change), "Pools").Rows[0][2]
		if got := string(state.Severity) + " " + state.Text; got != want {
			t.Errorf("with %s: got %q, want %q", change, got, want)
		}
	}
	const want = "rbd|replicated|active|3 configured, 2 needed|128 of 128 clean|38 % 2.7 TiB|4.5 TiB"
	if got := linesOf(listOf(t, sample{nodes: 3}.fullView(t, time.Now()), "Pools"))[1]; got != want {
		t.Errorf("the row is %q", got)
	}
}

func TestALinkShowsItsProbesAndIsNotGreenWithALoss(t *testing.T) {
	for want, probes := range map[string]cluster.LinkProbes{
		"ok 0.21 ms, 0 % loss": {Sent: 60, RTT: 210 * time.Microsecond},
		"info 35 ms, 2 % loss": {Sent: 60, Lost: 1, RTT: 35 * time.Millisecond},
		"info up, 100 % loss":  {Sent: 60, Lost: 60},
		"ok up, not measured":  {},
	} {
		known := remembered{probes: map[cluster.Link]cluster.LinkProbes{{Peer: "pve2", Number: "0"}: probes}}
		l := viewOf(told(t, healthy), time.Now(), known).Diagram.Boxes[1].Links[0]
		if got := string(l.Severity) + " " + l.Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheNetworkOfCephIsMarkedAtItsBrokenEnd(t *testing.T) {
	const toPVE2 = `quorate_ceph_network_peer_state{node="pve1",network="ceph-public",peer="pve2"}`
	const ownPort = `quorate_network_fault_info{node="pve1",network="ceph-public",text="eno3 has no carrier"}`
	for change, want := range map[string]string{
		toPVE2 + " 1":  " eno3, MTU 9000|ok up|ok up",
		toPVE2 + " 0":  " eno3, MTU 9000|warning no answer|ok up",
		toPVE2 + " 3":  " eno3, MTU 9000|warning loses large packets|ok up",
		ownPort + " 1": "critical down|unknown unknown|unknown unknown",
	} {
		var ends []string
		for _, b := range (sample{nodes: 3}).fullView(t, time.Now(), change).Diagram.Boxes {
			ends = append(ends, string(b.Links[2].Severity)+" "+b.Links[2].Text)
		}
		if got := strings.Join(ends, "|"); got != want {
			t.Errorf("with %s: got %q, want %q", change, got, want)
		}
	}
}

func TestLinksIntoProxmoxVELeaveOutALostNode(t *testing.T) {
	v := sample{nodes: 3, guests: 3, faults: true}.fullView(t, time.Now())
	const osds1, osds2 = "v1:0:=node%2Fpve1:4:=ceph-osdtree", "v1:0:=node%2Fpve2:4:=ceph-osdtree"
	for title, want := range map[string][]place{
		"Nodes":    {"", "v1:0:=node%2Fpve2", "v1:0:=node%2Fpve1"},
		"Guests":   {"", "v1:0:=qemu%2F100", "v1:0:=qemu%2F101"},
		"Storages": {"v1:0:=storage%2Fpve1%2Frbd"},
		"Pools":    {"v1:0:=node%2Fpve1:4:=ceph-pools"},
		"OSDs":     {"", "", osds1, osds1, osds2, osds2},
		"Backups":  {"v1:0:=qemu%2F100:4:::::=backup:=backup", "v1:0:=qemu%2F101:4:::::=backup:=backup", ""},
	} {
		var got []place
		for _, row := range listOf(t, v, title).Rows {
			got = append(got, row[0].Place)
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: %s", title, d)
		}
	}
}

func TestCommandsAreCodeAndStayText(t *testing.T) {
	if got := prose("run `a <b>` or ` c"); got != "run <code>a &lt;b&gt;</code> or ` c" {
		t.Error(got)
	}
}

func TestGuestsHangWithTheCephNetworkOfTheirNode(t *testing.T) {
	v := sample{nodes: 3, guests: 3}.fullView(t, time.Now(), `quorate_network_fault_info{node="pve1",network="ceph-public",text="no carrier"} 1`)
	want := []verdict.Line{{Severity: cluster.Critical, Name: "1 guest (Ceph network is down)", Text: "vm:100 (gateway1)"}}
	if d := cmp.Diff(want, v.Affected); d != "" {
		t.Error(d)
	}
}

func TestTheDetailsExplainACheckOfCeph(t *testing.T) {
	v := sample{nodes: 3}.fullView(t, time.Now(), `ceph_health_status 1`, `ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"} 1`)
	if got := tilesOf(v)["Ceph"]; got != "warning: HEALTH_WARN, 6 of 6 OSDs up; SLOW_OPS: requests are slow or blocked" {
		t.Error(got)
	}
}

func TestTheTileOfCephIsNoBetterThanItsProblems(t *testing.T) {
	for change, want := range map[string]string{
		`quorate_ceph_paused 1`:                  "critical: HEALTH_OK, 6 of 6 OSDs up; flags: pause",
		`ceph_health_detail{name="POOL_FULL"} 1`: "critical: HEALTH_OK, 6 of 6 OSDs up; POOL_FULL: a pool is full, and writes stop",
		`ceph_osd_in{ceph_daemon="osd.0"} 0`:     "ok: HEALTH_OK, 6 of 6 OSDs up; OSDs: 1 of 6 out",
		`corosync_member_up{node="pve3"} 0`:      "unknown: HEALTH_OK, 6 of 6 OSDs up; OSDs: some are up for Ceph, but their node is not reached",

		`quorate_network_fault_info{node="pve1",network="ceph-public",text="no carrier"} 1`: "critical: HEALTH_OK, 6 of 6 OSDs up",
	} {
		if got := tilesOf(sample{nodes: 3}.fullView(t, time.Now(), change))["Ceph"]; got != want {
			t.Errorf("with %s: got %q, want %q", change, got, want)
		}
	}
}

func TestTheTileOfGuestsCountsEachGuest(t *testing.T) {
	s := told(t, sample{nodes: 3, guests: 3}.metrics()).ClusterState(time.Now())
	guests := verdict.GuestConditions(s, nil)
	guests[0].Condition = verdict.Condition{Text: "prelaunch"}
	if got := tilesOf(view{Tiles: verdict.Tiles(s, nil, guests)})["Guests"]; got != "ok: 2 running, 1 prelaunch" {
		t.Error(got)
	}
}

func TestAnUnknownQuorumIsNotShownAsLost(t *testing.T) {
	if got := tilesOf(viewOf(told(t, ""), time.Now(), remembered{}))["Nodes"]; got != "unknown: unknown, quorum is unknown" {
		t.Error(got)
	}
}

func TestGuestsThatTheProblemsNameAreNotRepeatedAboveThem(t *testing.T) {
	v := sample{nodes: 3, guests: 90, faults: true}.fullView(t, time.Now())
	isNamed := slices.ContainsFunc(v.Problems, func(p cluster.Problem) bool { return strings.Contains(p.Sentence(), "vm:102 (db1)") })
	if !isNamed || v.Affected != nil {
		t.Errorf("the affected guests are %v, and the problems %v", v.Affected, v.Problems)
	}
}

func TestTheAffectedGuestsAreAboveTheProblemsAndFewAreNamed(t *testing.T) {
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := h.page.Execute(&page, sample{nodes: 20, guests: 500, faults: true}.fullView(t, time.Now(), `ceph_pg_active{pool_id="1"} 100`)); err != nil {
		t.Fatal(err)
	}

	above, _, _ := strings.Cut(page.String(), "pve20 is offline")
	for _, want := range []string{"<b>23 guests (node is offline):</b> ct:119 (wiki3), ", " and 11 more</div>"} {
		if !strings.Contains(above, want) {
			t.Errorf("%q is not above the first problem", want)
		}
	}
}
