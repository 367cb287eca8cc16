package dashboards

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

func panelOf(t *testing.T, uid, title string) Panel {
	t.Helper()
	for _, d := range All() {
		for _, p := range d.Panels() {
			if d.UID == uid && p.Title == title {
				return p
			}
		}
	}
	t.Fatalf("%s has no panel %q", uid, title)
	return Panel{}
}

// panelQuery returns the first query of a panel.
func panelQuery(t *testing.T, uid, title string) string {
	t.Helper()
	return panelOf(t, uid, title).Queries[0].Expr
}

// withoutRules is promtool for a Prometheus that has no rules.
func withoutRules(t *testing.T, inputs []input, tests ...exprTest) {
	t.Helper()
	runPromtool(t, nil, at(1), inputs, tests)
}

// wantTile expects the value of a cluster's tile after 15 s.
func wantTile(t *testing.T, uid, title, cluster string, value float64) exprTest {
	t.Helper()
	return exprTest{of(panelQuery(t, uid, title), cluster), at(5), []sample{{`{cluster="` + cluster + `"}`, value}}}
}

// plainQueries returns the queries in the JSON, without those of the row that needs the full set of rules.
func plainQueries(t *testing.T) (all []located) {
	t.Helper()
	for _, page := range pages(t) {
		page.Panels = slices.DeleteFunc(page.Panels, func(row drawn) bool { return row.Collapsed && row.Title == fullSetRow().Title })
		for _, p := range page.all() {
			for _, q := range p.Targets {
				all = append(all, located{page.UID + ": " + p.Title, q.Expr})
			}
		}
		for _, a := range page.Annotations.List {
			all = append(all, located{page.UID + ": " + a.Name, a.Expr})
		}
	}
	return all
}

func TestPagesNeedOnlyTheExporterInAJobOfAnyName(t *testing.T) {
	for _, q := range plainQueries(t) {
		for _, s := range reading(t, q.expr).Selectors {
			hasChosenJob := slices.ContainsFunc(s.Matchers, func(m testkit.Matcher) bool { return m.Value == "$job" || m.Value == "$main_job" })
			isAboutRules := strings.HasPrefix(s.Name, "ALERTS") || q.where == uidCluster+": Alerts" && s.Name == rulesAreLoaded
			if !hasChosenJob && !isAboutRules {
				t.Errorf("%s reads %s with %v", q.where, s.Name, s.Matchers)
			}
		}
	}
}

// The exporter judges these facts, and a second judgement would differ from that of the core.
func TestNoPanelJudgesWhetherAGuestIsDown(t *testing.T) {
	facts := []string{"qemu_vm_halted", "quorate_guest_should_run", "quorate_node_not_joined", "pve_onboot_status"}
	for _, q := range plainQueries(t) {
		for _, s := range reading(t, q.expr).Selectors {
			if slices.Contains(facts, s.Name) {
				t.Errorf("%s reads %s: read reportedOffStates", q.where, s.Name)
			}
		}
	}
}

func TestTheOverviewListsEachAlertOfBothSetsAndNoOthers(t *testing.T) {
	subjects := map[string]bool{"of-the-user": true}
	for _, set := range []fs.FS{alerts.Core(), alerts.Rules()} {
		groups, err := alerts.Load(set)
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range groups {
			for _, r := range g.Rules {
				if r.Alert != "" {
					subjects[r.Labels["subject"]] = true
				}
			}
		}
	}

	inputs := []input{{`ALERTS{alertname="WebsiteDown"}`, "1"}}
	var want []sample
	for subject := range subjects {
		inputs = append(inputs, input{fmt.Sprintf(`ALERTS{alertname=%q,subject=%[1]q,vmid="100"}`, subject), "1"})
		want = append(want, sample{fmt.Sprintf(`{alertname=%q,id="qemu/100"}`, subject), 1})
	}
	withoutRules(t, inputs, exprTest{"count by (alertname, id) (" + of(alertTable().Columns[1].Expr, "") + ")", at(0), want})
}

func TestPanelsThatAreCopiedToAnOwnPageNeedNoMenuJob(t *testing.T) {
	for _, d := range All() {
		if _, err := d.JSON(); err != nil { // must not change d
			t.Fatal(err)
		}

		text, err := Dashboard{UID: "own", Title: "Own", Variables: d.Variables, Rows: d.Rows}.JSON()
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "$job") || strings.Contains(string(text), "$main_job") {
			t.Errorf("a copy of %s reads a menu that it does not have", d.UID)
		}
	}
}

func TestQueriesAreShortEnoughForVictoriaMetrics(t *testing.T) {
	const limit = 16384 // the default of -search.maxQueryLen
	menus := strings.NewReplacer("$job", "(ceph|proxmox|quorate-ceph)", "$cluster", "(production|staging)")
	for _, page := range pages(t) {
		for _, p := range page.all() {
			for _, q := range p.Targets {
				if size := len(menus.Replace(q.Expr)); size > limit {
					t.Errorf("%s: a query of %s has %d bytes, want at most %d", page.UID, p.Title, size, limit)
				}
			}
		}
	}
}

func TestPagesWorkWithAnyJobAndWithoutTheLabelCluster(t *testing.T) {
	const (
		first  = `job="mine",instance="10.0.0.1:9921"`
		second = `job="mine",instance="10.0.0.2:9921"`
		other  = `job="other",instance="10.0.1.1:9921"`
	)
	inputs := []input{
		{`up{` + first + `}`, "1x9"},
		{`quorate_node_info{node="a",` + first + `}`, "1x9"},
		{`pve_cluster_quorum{` + first + `}`, "1x9"},
		{`pve_up{id="cluster/one",` + first + `}`, "1x9"},
		{`up{` + second + `}`, "1 0x8"},
		{`quorate_node_info{node="b",` + second + `}`, "1 stale"},
		{`corosync_member_up{node="b",` + first + `}`, "0x9"},
		{`corosync_member_up{node="c",` + first + `}`, "0x9"},
		{`up{` + other + `}`, "1x9"},
		{`pve_cluster_quorum{` + other + `}`, "0x9"},
		{`pve_up{id="cluster/two",` + other + `}`, "0x9"},
	}
	show := func(title, jobs, nodes string) string {
		menus := strings.NewReplacer("$job", jobs, "$main_job", jobs, "$node", nodes)
		return of(menus.Replace(metricname.WithJobVariables(Resolve(panelQuery(t, uidQuorum, title)))), "")
	}

	promtool(t, inputs, []exprTest{
		{show("Quorum", "mine", ".*"), at(9), []sample{{"{}", 1}}},
		{show("Quorum", "other", ".*"), at(9), []sample{{"{}", 0}}},
		{show("Quorum", "mine|other", ".*"), at(9), []sample{{"{}", 2}}},
		{show("Quorum on each node", "mine", ".*"), at(9), []sample{{`{node="b"}`, -1}, {`{node="c"}`, -1}, {`{node="a"}`, 1}}},
		{show("Quorum on each node", "mine", "(a|b)"), at(9), []sample{{`{node="a"}`, 1}, {`{node="b"}`, -1}}},
		{of(panelQuery(t, uidCluster, "Full rules"), ""), at(9), []sample{{"{}", 0}}},
	})
}
