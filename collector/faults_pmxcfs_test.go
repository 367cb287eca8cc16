package collector

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

func TestNodesWithoutPmxcfs(t *testing.T) {
	const metrics = `pve_cluster_quorum 1
corosync_expected_votes 2
corosync_member_votes{node="pve1"} 1
corosync_member_votes{node="pve2"} 1
corosync_member_up{node="pve1"} 1
corosync_member_up{node="pve2"} %d
quorate_source_up{source="pmxcfs"} %d
%s`
	const api = `pve_cluster_info{id="cluster/a"} 1
pve_up{id="cluster/a"} 1
pve_up{id="node/pve1"} %d
pve_up{id="node/pve2"} %d
`
	for _, c := range []struct {
		name              string
		member, ownPmxcfs int
		api               string
		want              map[string]float64
	}{
		{"healthy", 1, 1, fmt.Sprintf(api, 1, 1), map[string]float64{"pve1": 0}},
		{"pve2 is only in corosync", 1, 1, fmt.Sprintf(api, 1, 0), map[string]float64{"pve1": 0, "pve2": 1}},
		{"pve2 is off", 0, 1, fmt.Sprintf(api, 1, 0), map[string]float64{"pve1": 0}},
		{"the own pmxcfs has not joined", 1, 1, fmt.Sprintf(api, 0, 0), map[string]float64{"pve1": 0}},
		{"the own pmxcfs does not answer", 1, 0, "", map[string]float64{"pve1": 1}},
	} {
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(strings.NewReader(fmt.Sprintf(metrics, c.member, c.ownPmxcfs, c.api)))
		if err != nil {
			t.Fatal(err)
		}
		facts := NewMetricSet(slices.Collect(maps.Values(families)))
		state := facts.ClusterState(time.Now())

		var m Metrics
		m.addPmxcfsFaults(facts, state.Nodes, "pve1")
		if got := factsOf(&m).By("quorate_node_pmxcfs_down", "node"); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
		if state.Votes.Present != 1+c.member {
			t.Errorf("%s: %d votes are present", c.name, state.Votes.Present)
		}
	}
}
