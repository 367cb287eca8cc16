package statuspage

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// largeOutage returns the page of pve1 after 11 of 20 nodes went off.
func largeOutage(t *testing.T) view {
	changes := []string{`pve_cluster_quorum 0`, `pve_ha_quorate 0`}
	for n := 10; n <= 20; n++ {
		changes = append(changes, fmt.Sprintf(`corosync_member_up{node="pve%d"} 0`, n))
		for osd := 2*n - 2; osd < 2*n; osd++ {
			changes = append(changes, fmt.Sprintf(`ceph_osd_up{ceph_daemon="osd.%d"} 0`, osd))
		}
	}
	changes = append(changes, `pve_ha_state{id="node/pve10",state="online"} 1`)
	return viewOf(told(t, with(sample{nodes: 20, guests: 80}.metrics(), changes...)), time.Now(), remembered{})
}

func TestSimilarProblemsOfManyNodesAreFolded(t *testing.T) {
	var summaries []string
	shown := 0
	for _, l := range largeOutage(t).ProblemLines() {
		if l.Summary != "" {
			summaries = append(summaries, l.Summary)
		}
		if l.Fold == "" {
			shown++
		}
	}

	want := []string{
		"10 more nodes are not reached: pve11, pve12, pve13, pve14 and 6 more; 36 guests there may be off",
		"10 more of this kind: pve11, pve12, pve13, pve14 and 6 more",
	}
	if d := cmp.Diff(want, summaries); d != "" || shown > 5 {
		t.Errorf("%d lines are not folded\n%s", shown, d)
	}
}

func TestANodeWithAFailedFailoverIsNeverFolded(t *testing.T) {
	var problems []cluster.Problem
	for n := 1; n <= 5; n++ {
		down := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Critical, Subject: fmt.Sprint("pve", n)}
		effect := cluster.Problem{Code: cluster.CephOSDDown, Severity: cluster.Warning, Cause: down.AsCause()}
		if n == 3 {
			effect.Code = cluster.HAFailoverFailed
			effect.Severity = cluster.Critical
		}
		problems = append(problems, down, effect)
	}

	var folded []bool
	for _, l := range foldAlike("", problems) {
		folded = append(folded, l.Fold != "")
	}
	if want := []bool{false, false, true, true, false, false, true, true, true, true}; !slices.Equal(folded, want) {
		t.Errorf("these are folded: %v", folded)
	}
}

func TestWithoutQuorumTheNodesHaveNoOldHAState(t *testing.T) {
	if columns := listOf(t, largeOutage(t), "Nodes").Columns; slices.Contains(columns, "HA") {
		t.Errorf("the columns are %q", columns)
	}
}

func TestAfterAResetThePageHasTheLastKnownGuestsAndAllTabs(t *testing.T) {
	metrics := regexp.MustCompile(`(?m)^pve_.*\n`).ReplaceAllString(sample{nodes: 3}.metrics(), "") + "pve_cluster_quorum 0\n"
	lost := []cluster.LastSeen{
		{VMID: 105, Kind: pve.KindContainer, Name: "dns", Ran: true},
		{VMID: 100, Kind: pve.KindVM, Name: "mail", Ran: true},
	}
	v := viewOf(told(t, metrics), time.Now(), remembered{pager: &cluster.AlertState{Lost: lost}})

	const want = "2 guests may still be off: ct:105 (dns), vm:100 (mail)"
	if problems, _ := cluster.Sentences(v.Problems); !slices.Contains(problems, want) {
		t.Errorf("the problems are %q", problems)
	}
	if d := cmp.Diff([]string{"Guest|State", "vm:100 (mail)|may be off", "ct:105 (dns)|may be off"}, linesOf(listOf(t, v, "Guests"))); d != "" {
		t.Error(d)
	}
	for _, title := range []string{"Guests", "Storages", "Backups"} {
		if tab := listOf(t, v, title); tab.Fault() != cluster.Unknown || tab.Note == "" {
			t.Errorf("the tab %s is %q, and says %q", title, tab.Fault(), tab.Note)
		}
	}
}

func TestAFullOSDIsNamedAndMarked(t *testing.T) {
	full := []string{
		`ceph_health_status 2`, `ceph_health_detail{name="OSD_FULL",severity="HEALTH_ERR"} 1`,
		`ceph_osd_stat_bytes_used{ceph_daemon="osd.3"} 3.84e12`, `ceph_osd_stat_bytes_used{ceph_daemon="osd.1"} 3.5e12`,
	}
	withPackage := viewOf(told(t, with(sample{nodes: 3, guests: 3}.metrics(), append(full, `ceph_osd_full_ratio 0.95`)...)), time.Now(), remembered{})

	for _, v := range []view{withPackage, remoteView(t, full...)} {
		const want = "Ceph reports OSD_FULL: an OSD is full, and writes stop; the fullest is osd.3 with 96 %"
		if got := v.Problems[0].Sentence(); got != want {
			t.Errorf("the first problem is %q", got)
		}

		var states []string
		for _, row := range listOf(t, v, "OSDs").Rows[:3] {
			states = append(states, fmt.Sprint(row[0].Text, " ", row[3].Text, " ", row[4].Severity))
		}
		if d := cmp.Diff([]string{"osd.3 full critical", "osd.1 nearly full warning", "osd.0 up "}, states); d != "" {
			t.Error(d)
		}

		if !slices.ContainsFunc(v.Cards, func(c card) bool { return c.Answer == "osd.3 on pve2: full now" }) {
			t.Errorf("the cards are %+v", v.Cards)
		}
	}
}
