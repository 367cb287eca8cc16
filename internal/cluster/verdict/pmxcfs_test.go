package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestANodeWithoutPmxcfsDoesNotCountItselfAsOnline(t *testing.T) {
	s := named()
	s.SourceNode = "pve1"
	s.Down = []string{cluster.ClusterService}

	got := nodeSection(s)
	if got.Text != "2 of 3 online" || !strings.HasPrefix(got.Lines[0].Text, "no pve-cluster") {
		t.Errorf("got %+v", got)
	}
}

// The node stays online for the others, so only the alert shows the fault.
func TestAHungPmxcfsIsAProblemOnOtherNodes(t *testing.T) {
	const summary = "pve-cluster does not work on node pve3"
	for _, firing := range []bool{false, true} {
		s := named()
		s.SourceNode = "pve1"
		alert := cluster.Alert{Code: cluster.NodeClusterServiceDown, Severity: cluster.Critical, Topic: "quorum", Node: "pve3", Summary: summary, Since: s.At, Firing: firing}
		s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{alert}})

		got := Of(s).Problems
		if !slices.ContainsFunc(got, func(p cluster.Problem) bool { return p.Text == summary && p.Severity == cluster.Critical }) {
			t.Errorf("firing %t: the problems are %+v", firing, got)
		}
	}
}

func TestTheStoryReplacesTheDescriptionOfADeadPmxcfs(t *testing.T) {
	s := named()
	s.SourceNode = "pve1"
	s.Nodes[2].Online = false
	s.Nodes[2].OnlyInCorosync = true

	story := StoryOf(s, cluster.Alert{Code: cluster.NodeClusterServiceDown, Severity: cluster.Critical, Node: "pve3", Firing: true})
	if !story.Explains || !strings.Contains(story.Lines[0], "pve-cluster") {
		t.Errorf("got %+v", story)
	}
}
