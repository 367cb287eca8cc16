package statuspage

import (
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
	"github.com/quorate/quorate/internal/text/metricname"
)

// needsANode matches the series of a sample that an exporter with only a token lacks.
var needsANode = regexp.MustCompile(`(?m)^(corosync_|ceph_pg_).*\n`)

// remoteView returns the page of an exporter with only a token at the Unix time 100000. The cluster has a guest on each of three nodes.
func remoteView(t *testing.T, changes ...string) view {
	t.Helper()
	metrics := needsANode.ReplaceAllString(sample{nodes: 3, guests: 3}.metrics(), "") + `quorate_remote_up 1
pve_up{id="cluster/lab"} 1
ceph_pool_metadata{pool_id="1",name="rbd",type="replicated"} 1
ceph_pg_total{pool_id=""} 128
ceph_pg_active{pool_id=""} 128
ceph_pg_clean{pool_id=""} 128
`
	return viewOf(told(t, with(metrics, changes...)), time.Unix(100000, 0), remembered{historyErr: history.ErrNoPrometheus})
}

func savedAt(vmid, unixTime int) string {
	return fmt.Sprintf(`quorate_guest_backup_timestamp_seconds{id="qemu/%d"} %d`, vmid, unixTime)
}

func TestWithATokenOnlyTheFooterMentionsThePackage(t *testing.T) {
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}

	for _, change := range []string{`pve_cluster_quorum 1`, `pve_cluster_quorum 0`, `pve_not_backed_up_info{id="qemu/100"} 1`} {
		answer := httptest.NewRecorder()
		h.write(answer, remoteView(t, change))

		above, footer, _ := strings.Cut(answer.Body.String(), "<footer>")
		if found := regexp.MustCompile(`.{0,60}(package|Prometheus|pager).{0,60}`).FindString(above); found != "" {
			t.Errorf("with %s, the page has %q", change, found)
		}
		if n := strings.Count(footer, "The package"); n != 1 {
			t.Errorf("with %s, the footer mentions the package %d times", change, n)
		}
	}
}

func TestWithATokenAHealthyClusterHasNoEmptyOrMarkedTab(t *testing.T) {
	for _, tab := range remoteView(t).Lists {
		if len(tab.Rows) == 0 || tab.Fault() != "" {
			t.Errorf("the tab %s has the mark %q and the rows %q", tab.Title, tab.Fault(), linesOf(tab))
		}
	}
}

func TestWithATokenEachCardHasData(t *testing.T) {
	const storage = "Fullest storage: rbd: 38 % used | rbd 38 % used | root disk of pve1 20 % used | root disk of pve2 20 % used"
	booted := dayAndTime(time.Unix(99400, 0), time.Unix(100000, 0))
	for name, tt := range map[string]struct {
		changes []string
		want    []string
	}{
		"no backup was read": {want: []string{storage}},
		"no quorum":          {changes: []string{`pve_cluster_quorum 0`, savedAt(100, 96400)}},
		"all guests are saved": {
			changes: []string{savedAt(100, 96400), savedAt(101, 89200), savedAt(102, 92800)},
			want: []string{"Oldest backups: task OK, 3h 0m ago | vm:101 (web1) task OK, 3h 0m ago | vm:102 (db1) task OK, 2h 0m ago | vm:100 (gateway1) task OK, 1h 0m ago" +
				"All guests: 3 task OK.", storage},
		},
		"one has no backup, and one is stopped": {
			changes: []string{savedAt(100, 96400), `pve_up{id="qemu/102"} 0`},
			want: []string{"Oldest backups: unknown for 1 guest | vm:101 (web1) no backup known | vm:100 (gateway1) task OK, 1h 0m ago" +
				"All guests: 1 task OK, 2 none known.", storage},
		},
		"one has no job": {
			changes: []string{savedAt(100, 96400), `pve_not_backed_up_info{id="qemu/101"} 1`},
			want:    []string{"Guests without a recent backup: at least 1 guest | vm:101 (web1) no backup job", storage},
		},
		"a task has failed": {
			changes: []string{`quorate_node_backup_failed{node="pve1"} 0`, `quorate_node_backup_failed{node="pve2"} 1`},
			want:    []string{"Guests without a recent backup: unknown | pve2 a backup task failed", storage},
		},
		"a node was reset": {
			changes: []string{
				`pve_uptime_seconds{id="node/pve2"} 600`,
				fmt.Sprintf(`%s{node="pve2",reason="unknown",journal=%q} 99400`, metricname.BootTimestamp, bootreason.OnlyTasks),
			},
			want: []string{storage, "Boots of the last 24 hours: 1 node | " + booted + " pve2 booted without a shutdown"},
		},
	} {
		var got []string
		for _, c := range remoteView(t, tt.changes...).Cards {
			text := c.Title + ": " + c.Answer
			for _, l := range c.Lines() {
				text += " | " + l.Name + " " + l.Text
			}
			got = append(got, text+c.Note)
		}

		if d := cmp.Diff(tt.want, got); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestWithATokenTheTableOfBackupsHasAllNodes(t *testing.T) {
	v := remoteView(t, savedAt(100, 96400), savedAt(101, 92800), `pve_replication_info{id="101-0",target="node/pve3"} 1`,
		`pve_replication_last_sync_timestamp_seconds{id="101-0"} 99700`, `quorate_source_up{source="replication"} 1`)
	want := []string{
		"vm:100 (gateway1)|pve1|yes|task OK, 1h 0m ago|",
		"vm:101 (web1)|pve2|yes|task OK, 2h 0m ago|to pve3: synced 5m 0s ago",
		"vm:102 (db1)|pve3|yes|unknown|",
	}
	if d := cmp.Diff(want, linesOf(listOf(t, v, "Backups"))[1:]); d != "" {
		t.Error(d)
	}
}

func TestWithATokenAGuestWhoseReplicationWasNotReadMayHaveAJob(t *testing.T) {
	v := remoteView(t, `pve_replication_info{id="101-0",target="node/pve3"} 1`, `quorate_source_up{source="replication"} 0`)

	const want = "vm:100 (gateway1)|pve1|yes|unknown|unknown"
	if got := linesOf(listOf(t, v, "Backups"))[1]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWithATokenTheLastBootMentionsNoJournal(t *testing.T) {
	for journal, want := range map[bootreason.JournalState]string{
		bootreason.OnlyTasks:      "last boot: without a shutdown (power loss, reset or freeze)",
		bootreason.JournalMissing: "",
	} {
		boot := fmt.Sprintf(`%s{node="pve1",reason="unknown",journal=%q} 99400`, metricname.BootTimestamp, journal)
		nodes := listOf(t, remoteView(t, `pve_uptime_seconds{id="node/pve1"} 600`, boot), "Nodes")

		if got := nodes.Rows[0][slices.Index(nodes.Columns, "Up for")].Note; got != want {
			t.Errorf("with the journal %s: got %q, want %q", journal, got, want)
		}
	}
}

func TestWithATokenNoPoolIsBlamedForThePlacementGroupsOfAll(t *testing.T) {
	for change, want := range map[string]string{
		`ceph_health_status 0`:                  "ok active",
		`ceph_pg_total{pool_id=""} 0`:           "unknown unknown",
		`ceph_pg_clean{pool_id=""} 100`:         "info may be affected",
		`ceph_pg_active{pool_id=""} 100`:        "info may be affected",
		`ceph_pg_active{pool_id=""} 0`:          "critical I/O is blocked",
		`ceph_pg_stale{pool_id=""} 1`:           "info may be affected",
		`ceph_health_detail{name="OSD_FULL"} 1`: "critical an OSD in Ceph is full",
	} {
		state := listOf(t, remoteView(t, change), "Pools").Rows[0][2]
		if got := string(state.Severity) + " " + state.Text; got != want {
			t.Errorf("with %s: got %q, want %q", change, got, want)
		}
	}

	allDegraded := remoteView(t, `ceph_pg_clean{pool_id=""} 0`, `ceph_pg_degraded{pool_id=""} 128`)
	if got := listOf(t, allDegraded, "Pools").Rows[0][2].Text; got != "too few copies" {
		t.Errorf("if all placement groups are degraded, the state is %q", got)
	}
}

func TestWithATokenAndWithoutQuorumThePageNamesTheMissingNodes(t *testing.T) {
	down := func(node string) string { return `pve_up{id="node/` + node + `"} 0` }
	unknown := []string{"pve1: ", "pve2: ", "pve3: "}
	for name, tt := range map[string]struct{ changes, want []string }{
		"two nodes are missing, but Ceph reaches them": {
			changes: []string{down("pve1"), down("pve3")},
			want: []string{
				"pve1: not reached", "pve2: no quorum", "pve3: not reached",
				"pve1 is not reached from pve2, but it answers on another network, and 1 guest there may still run: vm:100 (gateway1)",
				"pve3 is not reached from pve2, but it answers on another network, and 1 guest there may still run: vm:102 (db1)",
			},
		},
		"corosync is down on the node that answers": {want: unknown},
		"it is down after the loss of another node": {changes: []string{down("pve3")}, want: unknown},
		"pmxcfs has not joined":                     {changes: []string{down("pve1"), down("pve2"), down("pve3")}, want: unknown},
	} {
		v := remoteView(t, append(tt.changes, `pve_cluster_quorum 0`)...)

		var got []string
		for _, b := range v.Diagram.Boxes {
			got = append(got, b.Name+": "+b.State.Text)
		}
		for _, p := range v.Problems[1:] {
			got = append(got, p.Sentence())
		}
		if d := cmp.Diff(tt.want, got); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
