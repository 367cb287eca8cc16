package dashboards

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/rulegen"
)

// panelQuery returns the first query of a panel.
func panelQuery(t *testing.T, uid, title string) string {
	t.Helper()
	for _, d := range All() {
		for _, p := range d.Panels() {
			if d.UID == uid && p.Title == title {
				return p.Queries[0].Expr
			}
		}
	}
	t.Fatalf("%s has no panel %q", uid, title)
	return ""
}

func TestFourPagesNeedOnlyTheExporterAndTheOthersSayWhatTheyNeed(t *testing.T) {
	for _, page := range pages(t) {
		if !slices.Contains([]string{uidQuorum, uidCeph, uidHA, uidMigration}, page.UID) {
			panelQuery(t, page.UID, "Full rules")
			continue
		}

		for _, p := range page.all() {
			for _, q := range p.Targets {
				for _, s := range reading(t, q.Expr).Selectors {
					values := map[string]string{}
					for _, m := range s.Matchers {
						values[m.Label] = m.Value
					}
					hasChosenJob := values["job"] == "$job" || values["job"] == "$main_job"
					if strings.Contains(s.Name, ":") || !hasChosenJob || values["cluster"] != "$cluster" {
						t.Errorf("%s: %s reads %s with %v", page.UID, p.Title, s.Name, values)
					}
				}
			}
		}
	}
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

func TestARecordThatCannotBeReplacedIsRefused(t *testing.T) {
	definitions, err := rulegen.ReadDefinitions()
	if err != nil {
		t.Fatal(err)
	}
	for query, want := range map[string]string{
		`max_over_time(quorate:node_up[1h])`: "a range or an offset",
		`quorate:node_up{node!="a"}`:         "cannot apply",
		`quorate:ceph_check`:                 "$last_known",
		`quorate:no_such_rule`:               "exactly one rule",
	} {
		if _, err := inlineRecords(query, definitions); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one with %q", query, err, want)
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
		{`up{job="mine",instance="c.example.org:9921"}`, "0x9"},
		{`up{job="mine",instance="10.0.0.4:9921"}`, "0x9"},
		{`up{` + other + `}`, "1x9"},
		{`pve_cluster_quorum{` + other + `}`, "0x9"},
		{`pve_up{id="cluster/two",` + other + `}`, "0x9"},
	}
	show := func(title, jobs, nodes string) string {
		menus := strings.NewReplacer("$job", jobs, "$main_job", jobs, "$node", nodes)
		return of(menus.Replace(quorum().withJobs(panelQuery(t, uidQuorum, title))), "")
	}

	promtool(t, inputs, []exprTest{
		{show("Quorum", "mine", ".*"), at(9), []sample{{"{}", 1}}},
		{show("Quorum", "other", ".*"), at(9), []sample{{"{}", 0}}},
		{show("Quorum", "mine|other", ".*"), at(9), nil},
		{show("Quorum on each node", "mine", ".*"), at(9), []sample{{`{node="b"}`, -1}, {`{node="c"}`, -1}, {`{node="10.0.0.4"}`, -1}}},
		{show("Quorum on each node", "mine", "(a|b)"), at(9), []sample{{`{node="b"}`, -1}}},
		{of(panelQuery(t, uidCluster, "Full rules"), ""), at(9), []sample{{"{}", 0}}},
	})
}
