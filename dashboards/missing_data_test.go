package dashboards

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoTileIsGreenBesideAClusterThatDoesNotAnswer(t *testing.T) {
	t.Run("scraped", func(t *testing.T) { checkNoTileIsGreen(t, "0+0x100") })
	t.Run("in a remote store", func(t *testing.T) { checkNoTileIsGreen(t, "1 stale") })
}

func checkNoTileIsGreen(t *testing.T, up string) {
	t.Helper()
	w := readWalk(t)
	inputs := []input{{`up{cluster="dead",job="proxmox",instance="pve9:9921"}`, up}}
	for _, in := range w.inputs() {
		if strings.Contains(in.Series, `cluster="`+oneCopy+`"`) {
			inputs = append(inputs, in)
		}
	}
	var tests []exprTest
	for _, d := range All() {
		for _, p := range d.Panels() {
			if p.Kind != Tile {
				continue
			}
			both := ofAll(p.Queries[0].Expr)
			healthy := at(w.states[0].step)
			if len(p.Steps) > 0 {
				tests = append(tests, exprTest{Expr: fmt.Sprintf("(%s) >= 0 < %g", both, p.Steps[0].From), At: healthy})
			}
			for _, word := range p.Words {
				if word.Colour == green {
					tests = append(tests, exprTest{Expr: fmt.Sprintf("(%s) == %d", both, word.Value), At: healthy})
				}
			}
		}
	}
	promtool(t, inputs, tests)
}

// A store can keep fewer samples than the rules write.
func TestPastProblemsDependOnTimeAndNotOnSamples(t *testing.T) {
	var inputs []input
	var tests []exprTest
	for cluster, per15s := range map[string]string{"dense": "1 1 1 1 1 ", "sparse": "1 _ _ _ _ "} {
		inputs = append(inputs,
			input{`quorate:cluster_quorate{cluster="` + cluster + `"}`, strings.Repeat(per15s, 8) + "1"},
			input{`quorate:problem{cluster="` + cluster + `",what="long"}`, strings.Repeat(per15s, 4) + "stale"},
			input{`quorate:problem{cluster="` + cluster + `",what="short"}`, strings.Repeat(per15s, 2) + "stale"},
		)
		expr := "group by (what) (" + of(pastProblemTable().Queries[0].Expr, cluster) + ")"
		tests = append(tests, exprTest{Expr: expr, At: "100s", Samples: []sample{{`{what="long"}`, 1}}})
	}
	promtool(t, inputs, tests)
}

func TestAProblemWithoutCurrentDataIsMarked(t *testing.T) {
	inputs := []input{
		{`up{cluster="a",job="proxmox",instance="pve1:9921"}`, "1+0x10"},
		{`up{cluster="a",job="proxmox",instance="pve2:9921"}`, "0+0x10"},
		{`quorate:instance_node{cluster="a",instance="pve1:9921",node="pve1"}`, "1+0x10"},
		{`quorate:instance_node{cluster="a",instance="pve2:9921",node="pve2"}`, "1+0x10"},
		{`quorate:node_up{cluster="a",node="pve2"}`, "0+0x10"},
		{`quorate:cluster_quorate{cluster="a"}`, "1+0x10"},
		{`quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="ceph_mgr"}`, "0+0x10"},
		{`quorate:cluster_quorate{cluster="b"}`, "0+0x10"},
		{`quorate_source_up{cluster="b",job="proxmox",instance="pve1:9921",source="ceph_mgr"}`, "1+0x10"},
	}
	want := map[string][]sample{}
	for _, p := range []struct {
		cluster, alert, subject, node string
		marked                        float64
	}{
		{"a", "DiskHot", "hardware", "pve1", 0},
		{"a", "DiskHot", "hardware", "pve2", 1},
		{"a", "CephOSDDown", "ceph", "pve1", 1},
		{"a", "CephNoActiveMgr", "ceph", "", 0},
		{"a", "BackupFailed", "backups", "pve1", 0},
		{"a", "BackupFailed", "backups", "pve2", 1},
		{"a", "HAServiceError", "ha", "pve1", 0},
		{"a", "NodeDown", "quorum", "pve2", 0},
		{"b", "CephPGsInactive", "ceph", "", 0},
		{"b", "HAServiceError", "ha", "pve1", 1},
		{"b", "ClusterQuorumLost", "quorum", "", 0},
	} {
		labels := fmt.Sprintf(`alertname=%q`, p.alert)
		if p.node != "" {
			labels += fmt.Sprintf(`,node=%q`, p.node)
		}
		inputs = append(inputs,
			input{fmt.Sprintf(`quorate:problem{cluster=%q,%s}`, p.cluster, labels), "100+0x10"},
			input{fmt.Sprintf(`quorate:alert:since{cluster=%q,subject=%q,%s}`, p.cluster, p.subject, labels), "100+0x10"},
		)
		want[p.cluster] = append(want[p.cluster], sample{"{" + labels + "}", p.marked})
	}

	marks := fmt.Sprintf("(%s) < bool %d", outlookExpr(), len(lastKnownOutlooks()))
	var tests []exprTest
	for cluster, samples := range want {
		tests = append(tests, exprTest{Expr: "sum by (alertname, node) (" + of(marks, cluster) + ")", At: at(5), Samples: samples})
	}
	promtool(t, inputs, tests)
}
