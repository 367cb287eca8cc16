package cluster

import (
	"strings"
	"testing"
	"time"
)

// expectLines checks that a verdict has one text, and lacks another.
func expectLines(t *testing.T, s State, has, lacks string) {
	t.Helper()
	if got := lines(s); !strings.Contains(got, has) || strings.Contains(got, lacks) {
		t.Errorf("want %q and not %q:%s", has, lacks, got)
	}
}

func TestAForcedQuorumDoesNotMakeTheOtherNodesOffline(t *testing.T) {
	s := named()
	powerOff(&s, "pve2", time.Minute)
	powerOff(&s, "pve3", time.Minute)
	expectLines(t, s, "pve3 is not reached, and 1 guest there may be off: vm:104 (db); pve1 has quorum without a majority", "is offline")
}

func TestTwoQuorumsAreAProblemWithoutAPager(t *testing.T) {
	s := named()
	s.Nodes[1].Online = false
	s.Answers = []Answer{{Node: "pve2", Cluster: s.Name, API: true, Quorate: new(true), Reaches: []string{"pve2"}}}
	expectLines(t, s, "critical ClusterSplitView: pve2 does not reach pve1, and both have quorum", "has no quorum")
}
