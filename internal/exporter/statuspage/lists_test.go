package statuspage

import (
	"errors"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
)

func listOf(t *testing.T, v view, title string) table {
	t.Helper()
	i := slices.IndexFunc(v.Lists, func(l table) bool { return l.Title == title })
	if i < 0 {
		t.Fatalf("the page has no table %s", title)
	}
	return v.Lists[i]
}

// linesOf returns the columns and the rows of a table.
func linesOf(l table) []string {
	lines := []string{strings.Join(l.Columns, "|")}
	for _, row := range l.Rows {
		var texts []string
		for _, c := range row {
			texts = append(texts, strings.TrimSpace(c.Text+" "+c.Note))
		}
		lines = append(lines, strings.Join(texts, "|"))
	}
	return lines
}

func TestTablesHaveAbsoluteValuesAndFaultsFirst(t *testing.T) {
	v := sample{nodes: 3, guests: 5, faults: true}.view(t, time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC))
	for title, want := range map[string][]string{
		"Nodes": {
			"Node|State|Faults|CPU|Memory|Root disk|Running guests|Up for",
			"pve3|offline||||||",
			"pve2|online|CephOSDDown, CorosyncLinkDown|44 % of 32 CPUs|16 % 41.4 GiB of 256.0 GiB|20 % 18.6 GiB of 93.1 GiB|2|2d 2h",
			"pve1|online||27 % of 32 CPUs|10 % 25.6 GiB of 256.0 GiB|20 % 18.6 GiB of 93.1 GiB|2|1d 1h",
		},
		"Guests": {
			"Guest|Type|Node|State|CPU|Memory|Disk|Up for|Tags",
			"vm:102 (db1)|VM|pve3|node is offline|||32.0 GiB||prod",
			"vm:100 (gateway1)|VM|pve1|running|5 % of 4 CPUs|256.0 MiB 6 % of 4.0 GiB|8.0 GiB|50m 0s|prod",
			"vm:103 (mail1)|VM|pve1|running|16 % of 4 CPUs|2.5 GiB 63 % of 4.0 GiB|64.0 GiB|3h 20m|prod",
			"vm:101 (web1)|VM|pve2|running|42 % of 4 CPUs|2.0 GiB 50 % of 4.0 GiB|16.0 GiB|1h 40m|prod",
			"ct:104 (dns1)|CT|pve2|running|53 % of 4 CPUs|1.2 GiB 31 % of 4.0 GiB|128.0 GiB|4h 10m|prod",
		},
		"Storages": {"Storage|Type|Node|State|Used", "rbd|rbd|all|available|38 % 2.7 TiB of 7.3 TiB"},
		"OSDs": {
			"OSD|Class|Node|State|Used",
			"osd.2|nvme|pve2|down|",
			"osd.4|nvme|pve3|down|",
			"osd.5|nvme|pve3|down|",
			"osd.0|nvme|pve1|up|25 % 931.3 GiB of 3.6 TiB",
			"osd.1|nvme|pve1|up|28 % 1.0 TiB of 3.6 TiB",
			"osd.3|nvme|pve2|up|33 % 1.2 TiB of 3.6 TiB",
		},
		"Alerts": {
			"Alert|Severity|State|Subject|Seen since|For|Summary",
			"NodeDown|critical|firing|pve3|2026-03-04 11:56:00|4m 0s|The cluster lost contact with this node",
			"CephOSDDown|warning|silenced|osd.2|2026-03-04 11:00:00|1h 0m|osd.2 on pve2 is down",
		},
	} {
		if d := cmp.Diff(want, linesOf(listOf(t, v, title))); d != "" {
			t.Errorf("%s: %s", title, d)
		}
	}
}

func TestNodesAreInTheOrderOfTheirNumbers(t *testing.T) {
	rows := listOf(t, sample{nodes: 10}.view(t, time.Now()), "Nodes").Rows
	if second, last := rows[1][0].Text, rows[9][0].Text; second != "pve2" || last != "pve10" {
		t.Errorf("the second node is %s, and the last one is %s", second, last)
	}
}

func TestTheBarOfAFullRootDiskHasTheColourOfItsProblem(t *testing.T) {
	metrics := with(sample{nodes: 3}.metrics(), `pve_disk_usage_bytes{id="node/pve2"} 0.92e11`, `pve_disk_usage_bytes{id="node/pve3"} 0.99e11`)
	nodes := listOf(t, viewOf(told(t, metrics), time.Now(), remembered{}), "Nodes")
	var got []string
	for _, row := range nodes.Rows {
		got = append(got, row[0].Text+"="+string(row[slices.Index(nodes.Columns, "Root disk")].Severity))
	}
	if d := cmp.Diff([]string{"pve3=critical", "pve2=warning", "pve1="}, got); d != "" {
		t.Error(d)
	}
}

func TestAlertsThatWereNotReadAreUnknown(t *testing.T) {
	for want, known := range map[string]remembered{
		"Unknown: timeout": {pagerErr: errors.New("timeout")},
		"Unknown whether alerts are sent or silenced: timeout": {pager: &cluster.AlertState{Broken: "timeout"}},
	} {
		if l := listOf(t, viewOf(told(t, healthy), time.Now(), known), "Alerts"); l.Note != want || l.Fault() != cluster.Unknown {
			t.Errorf("the tab is %q and says %q, want %q", l.Fault(), l.Note, want)
		}
	}
}

func TestTheHistoryIsNewestFirstWithEffectsUnderTheirCause(t *testing.T) {
	now := time.Date(2026, 3, 4, 23, 0, 0, 0, time.Local)
	l := historyTable(sampleEvents(now)[:5], nil, now)
	want := []string{
		"Time|End|Duration|Kind|Alert|Event",
		"03:00|||migration||101 moved from pve1 to pve2",
		"02:00|||migration||100 moved from pve1 to pve2",
		"01:00|01:11|11m 0s|node|critical|pve2 lost contact with the cluster effects: 2",
	}
	if d := cmp.Diff(want, linesOf(l)); d != "" {
		t.Fatal(d)
	}
	if d := cmp.Diff([]string{"01:00 (11m 0s) guests off: 101 web1", "01:02 (9m 0s) alert NodeDown"}, l.Rows[2][5].Folded.Lines); d != "" {
		t.Error(d)
	}
}

func TestTextStaysTextInTablesAndInTheDiagram(t *testing.T) {
	const text = `"'><u>`
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}
	metrics := strings.NewReplacer("gateway", `\"'><u>`, "prod", `\"'><u>`, "pve2", `\"'><u>`).Replace(sample{nodes: 3, guests: 3, faults: true}.metrics())
	alert := cluster.Alert{Code: text, Severity: text, Node: text, Summary: text, Firing: true}
	v := viewOf(told(t, metrics), time.Now(), remembered{
		pager:      &cluster.AlertState{Node: text, Alerts: []cluster.Alert{alert}},
		events:     []history.Event{{Text: text}, {Text: text, Effect: true}},
		historyErr: errors.New(text),
		latest:     history.Latest{PoolUsed: map[string]float64{text: 0.95}},
		seen:       []cluster.LastSeen{{VMID: 101, LostWith: "pve3"}},
	})
	w := httptest.NewRecorder()
	h.write(w, v)
	if page := w.Body.String(); strings.Contains(page, "<u>") || strings.Contains(page, `"'`) || !strings.Contains(page, `title="vm:100 (&#34;&#39;&gt;&lt;u&gt;1): running"`) {
		t.Errorf("a text is not escaped in\n%s", page)
	}
}

func TestAPausedVMIsNotAmongTheRunningGuestsOfItsNode(t *testing.T) {
	s := cluster.State{Quorate: new(true), Nodes: []cluster.Node{{Name: "pve1", Online: true}}}
	s.SetGuests([]pve.Guest{
		{VMID: 100, Kind: "qemu", Name: "web", Node: "pve1", Status: "running"},
		{VMID: 101, Kind: "qemu", Name: "db", Node: "pve1", Status: "paused"},
	})

	nodes := nodeTable(s, verdict.Health{}, loads{}, history.Latest{}, nil)
	got := nodes.Rows[0][slices.Index(nodes.Columns, "Running guests")]
	if got.Text != "1" || got.Note != "paused: vm:101 (db)" {
		t.Errorf("got %q with the note %q", got.Text, got.Note)
	}
}
