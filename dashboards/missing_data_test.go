package dashboards

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEachClusterHasItsOwnTiles(t *testing.T) {
	for _, p := range pages(t) {
		var row drawn
		for _, d := range p.Panels {
			if d.Type == "row" {
				row = d
			}
			for _, inner := range append([]drawn{d}, d.Panels...) {
				// The tile of the full set is about Prometheus, and not about a cluster.
				isRepeated := row.Repeat == "cluster" && strings.Contains(row.Title, "$cluster")
				if inner.Type == string(Tile) && !isRepeated && row.Title != fullSetRow().Title {
					t.Errorf("%s: %s is in the row %q, which is not repeated with the name of each cluster", p.UID, inner.Title, row.Title)
				}
			}
		}
	}
}

// The cluster "three" has failed while Prometheus restarted, so its last values are still there. "gone" has stopped writing to a remote
// store. The cluster "one" beside them is healthy.
func TestNoTileIsGreenForAClusterThatDoesNotAnswer(t *testing.T) {
	w := readWalk(t)
	healthy := at(w.states[0].step)
	inputs := []input{{`up{cluster="gone",instance="pve9:9921"}`, "1 stale"}}
	for _, in := range w.inputs() {
		if strings.HasPrefix(in.Series, `up{cluster="`+threeCopies) {
			in.Values = "0x100"
		}
		inputs = append(inputs, in)
	}

	tests := []exprTest{{of(quorumTile().Queries[0].Expr, oneCopy), healthy, []sample{{`{cluster="one"}`, 1}}}}
	for _, d := range All() {
		for _, p := range d.Panels() {
			for _, expr := range append(falseTiles(p), summaries(p)...) {
				tests = append(tests, exprTest{Expr: of(expr, threeCopies), At: healthy}, exprTest{Expr: of(expr, "gone"), At: healthy})
			}
		}
	}
	withoutRules(t, inputs, tests...)
}

// falseTiles returns expressions that have a series if a tile is green, or shows only its total.
func falseTiles(p Panel) (all []string) {
	if p.Kind != Tile {
		return nil
	}

	value := p.Queries[0].Expr
	if len(p.Steps) > 0 {
		all = append(all, fmt.Sprintf("(%s) < %g", value, p.Steps[0].From))
	}
	for _, word := range p.Words {
		if word.Colour == green {
			all = append(all, fmt.Sprintf("(%s) == %d", value, word.Value))
		}
	}
	if p.hasTotal {
		all = append(all, fmt.Sprintf("(%s) unless (%s)", p.Queries[1].Expr, value))
	}
	return all
}

// summaries returns expressions that have a series if a table shows an all-clear or a note.
func summaries(p Panel) (all []string) {
	for _, s := range p.allClears {
		all = append(all, fmt.Sprintf("(%s) == %d", p.Queries[0].Expr, s.state.Value))
	}
	return all
}

// lostNode returns an exporter with quorum in the cluster "a", for which pve1 is online and pve3 is not.
func lostNode() []input {
	return constant(map[string]string{
		`up{cluster="a"}`:                    "1",
		`pve_cluster_quorum{cluster="a"}`:    "1",
		`pve_up{cluster="a",id="node/pve1"}`: "1",
		`pve_up{cluster="a",id="node/pve3"}`: "0",
	})
}

// Proxmox VE repeats the last values of a lost node for five minutes.
func TestALostNodeHasNoLoadAndNoRunningGuests(t *testing.T) {
	inputs := append(lostNode(),
		guestInfo(`cluster="a",id="qemu/100",node="pve1"`, "1"), input{`pve_up{cluster="a",id="qemu/100"}`, "1"},
		guestInfo(`cluster="a",id="qemu/300",node="pve3"`, "1"))
	for id, load := range map[string]string{"node/pve1": "0.1", "qemu/100": "0.1", "node/pve3": "0.3", "qemu/300": "0.3"} {
		labels := `{cluster="a",id="` + id + `"}`
		inputs = append(inputs, input{"pve_cpu_usage_limit" + labels, "1"}, input{"pve_memory_size_bytes" + labels, "1"},
			input{"pve_cpu_usage_ratio" + labels, load}, input{"pve_memory_usage_bytes" + labels, load}, input{"pve_uptime_seconds" + labels, load})
	}

	withOldStatus := append(slices.Clone(inputs), input{`pve_up{cluster="a",id="qemu/300"}`, "1"})
	withoutRules(t, withOldStatus, wantTile(t, uidGuests, "Guests running", "a", 1), wantTile(t, uidCluster, "Nodes down", "a", 1))

	var tests []exprTest
	readsLoad := regexp.MustCompile(`pve_(cpu_usage_ratio|memory_usage_bytes|uptime_seconds)`)
	eachQuery(func(expr string, _ When) {
		if readsLoad.MatchString(expr) {
			tests = append(tests, exprTest{"sum(" + of(expr, "a") + ")", at(5), []sample{{"{}", 0.1}}})
		}
	})
	withoutRules(t, inputs, tests...)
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
