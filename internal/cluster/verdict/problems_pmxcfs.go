package verdict

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// lacksClusterService reports whether pve-cluster is known not to work on a node that runs. If it hangs, the node stays online, and
// other nodes have only the alert.
func lacksClusterService(s cluster.State, n cluster.Node) bool {
	switch {
	case n.Name == s.SourceNode && slices.Contains(s.Down, cluster.ClusterService):
		return true
	case n.Online && s.HasAlertState():
		return slices.Contains(s.Observed.WithoutClusterService, n.Name)
	}
	return n.OnlyInCorosync
}

// onlyInCorosyncProblem returns the problem of a node that is only in corosync. It has the code NodeDown, because its effects on HA and
// on the guests are those of any offline node.
func onlyInCorosyncProblem(n cluster.Node) cluster.Problem {
	return cluster.Problem{
		Code:        cluster.NodeDown,
		Severity:    cluster.Critical,
		Subject:     n.Name,
		Text:        n.Problem().Text,
		Next:        "no guest can start there; check `systemctl status pve-cluster` there",
		Runbook:     cluster.NodeClusterServiceDown.Runbook(),
		OtherAlerts: []cluster.Code{cluster.NodeClusterServiceDown, cluster.NodeCorosyncDown, cluster.NodeNotBack},
	}
}

// unstartedGuestProblems returns one problem for the stopped guests without HA on a node that may have booted without pve-cluster. Its
// shutdown can have stopped them, and other nodes do not read which of them start at boot.
func unstartedGuestProblems(s cluster.State, n cluster.Node) []cluster.Problem {
	if !n.OnlyInCorosync || s.Continuity[n.Name] == cluster.StayedInRing {
		return nil
	}

	p := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Warning, Subject: n.Name, Cause: nodeDown(n.Name)}
	for _, g := range s.Guests {
		if g.Node == n.Name && g.IsOff() && !g.Template && !s.UnderHA(g) {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
	}
	if p.Guests == nil {
		return nil
	}

	p.Text = human.Count(len(p.Guests), "stopped guest") + " without HA cannot start"
	return []cluster.Problem{p}
}
