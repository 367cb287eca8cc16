package statuspage

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/manual/site"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// warningsOf names each part of a page that has the color of a warning.
func warningsOf(v view) (all []string) {
	add := func(severity cluster.Severity, name ...string) {
		if severity == cluster.Warning {
			all = append(all, strings.Join(name, " "))
		}
	}

	add(v.Worst(), v.Verdict())
	for _, tile := range v.Tiles {
		add(tile.Severity, "tile", tile.Title)
	}
	for _, c := range v.Cards {
		add(c.Severity, "card", c.Answer)
	}
	for _, b := range v.Diagram.Boxes {
		add(b.Severity, "box", b.Name)
		for _, m := range b.Guests {
			add(m.Severity, "mark", m.Name)
		}
	}
	for _, t := range v.Lists {
		for _, row := range t.Rows {
			for i, c := range row {
				add(c.Severity, t.Title, row[0].Text, t.Columns[i])
			}
		}
	}
	return all
}

func TestAWarningIsOrangeFromTheHeadlineToItsCell(t *testing.T) {
	const headline = "healthy, but with 1 warning"
	for name, tt := range map[string]struct{ changes, want []string }{
		"nothing": {},
		"the disk of a container": {
			changes: []string{
				`pve_guest_info{id="lxc/200",name="logs",node="pve2",template="0"} 1`, `pve_up{id="lxc/200"} 1`, `pve_cpu_usage_ratio{id="lxc/200"} 0.1`,
				`pve_disk_size_bytes{id="lxc/200"} 8589934592`, `pve_disk_usage_bytes{id="lxc/200"} 8160437862`,
			},
			want: []string{
				headline, "tile Guests", "card 1 container low on space", "mark ct:200 (logs)", "Guests ct:200 (logs) Faults", "Guests ct:200 (logs) Disk",
			},
		},
		"a pool without a storage": {
			changes: []string{`ceph_pool_metadata{pool_id="2",name="k8s",type="replicated"} 1`, `ceph_pool_percent_used{pool_id="2"} 0.9`},
			want:    []string{headline, "tile Ceph", "Pools k8s Used"},
		},
		"a guest without a backup job is too new for a warning": {changes: []string{`pve_not_backed_up_info{id="qemu/101"} 1`}},
	} {
		if d := cmp.Diff(tt.want, warningsOf(remoteView(t, tt.changes...))); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestWithThePackageAWarningChangesTheHeadlineToo(t *testing.T) {
	boot := cluster.Alert{Code: cluster.NodeRebootedUnexpectedly, Severity: cluster.Warning, Node: "pve2", Firing: true}
	known := remembered{pager: &cluster.AlertState{Alerts: []cluster.Alert{boot}}, failover: &pve.Failover{}}
	got := warningsOf(viewOf(told(t, sample{nodes: 3, guests: 3}.metrics()), time.Now(), known))

	for _, want := range []string{"healthy, but with 1 warning", "tile Nodes", "box pve2", "Nodes pve2 Faults"} {
		if !slices.Contains(got, want) {
			t.Errorf("%q is not among the warnings %q", want, got)
		}
	}
}

func TestEachCodeLinksToAPageOfTheManual(t *testing.T) {
	manual := http.NewServeMux()
	site.Register(manual)

	links := map[string]bool{}
	for code := range allCodes(t) {
		links[runbookOf(cluster.Problem{Code: code})] = true
	}
	for link := range links {
		path, heading, _ := strings.Cut(link, "#")
		answer := httptest.NewRecorder()
		manual.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if answer.Code != http.StatusOK || heading != "" && !strings.Contains(answer.Body.String(), fmt.Sprintf("id=%q", heading)) {
			t.Errorf("%s has the status %d, or lacks that heading", link, answer.Code)
		}
	}
}

func TestAGuestWithAProblemIsNotShownAsMigrated(t *testing.T) {
	row := func(vmid int, phase migration.Phase) migrationRow {
		return migrationRow{migration.Progress{Guest: pve.GuestID{Kind: pve.KindVM, VMID: vmid}, Phase: phase}}
	}
	all := migrations{All: []migrationRow{row(100, migration.Done), row(101, migration.Done), row(102, migration.Failed)}}
	problems := []cluster.Problem{{Guests: []cluster.Guest{{ID: "vm:100"}, {ID: "vm:102"}}}}

	if got := all.withoutFalseSuccesses(problems).All; !slices.Equal(got, all.All[1:]) {
		t.Errorf("the page shows %v", got)
	}
}
