package verdict

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// shutDownGuestProblems returns one problem for the guests without HA that stopped around the time at which their node was shut down. Other
// nodes cannot see whether the shutdown or a person has stopped them.
func shutDownGuestProblems(s cluster.State, node string) []cluster.Problem {
	left := s.AbsenceOf(node).Since
	if !s.WasShutDown(node) || left.IsZero() {
		return nil
	}

	p := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Warning, Subject: node, Cause: nodeDown(node)}
	for _, seen := range s.LastSeen {
		if left.Sub(seen.Stopped).Abs() > cluster.GuestShutdownTime {
			continue
		}
		if g, _ := s.Guest(seen.VMID); g.Node == node && g.IsOff() && !s.UnderHA(g) {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
	}
	n := len(p.Guests)
	if n == 0 {
		return nil
	}

	p.Text = human.Count(n, "guest") + " without HA stopped during or shortly before the shutdown"
	p.Next = restartHint(s, n, node)
	return []cluster.Problem{p}
}
