package cluster

import (
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// guestShutdownTime is how long a node that shuts down can take to stop its guests, before it leaves the cluster.
const guestShutdownTime = 10 * time.Minute

// wasShutDown reports whether an offline node was shut down or rebooted, and did not fail. It is false for a node that still runs, because
// then only its corosync was stopped.
func (s State) wasShutDown(node string) bool {
	own := absenceIn(s.Absences, node)
	var fromPager Absence
	if s.Pager != nil {
		fromPager = absenceIn(s.Pager.Absences, node)
	}

	if own.How == Failed || fromPager.How == Failed || s.lifeOf(node) == Alive {
		return false
	}
	return own.How == ShutDown || fromPager.How == ShutDown
}

// shutDownGuestProblems returns one problem for the guests without HA that stopped around the time at which their node was shut down. Other
// nodes cannot see whether the shutdown or a person has stopped them.
func (s State) shutDownGuestProblems(node string) []Problem {
	left := s.absence(node).Since
	if !s.wasShutDown(node) || left.IsZero() {
		return nil
	}

	p := Problem{Code: NodeDown, Severity: Warning, Subject: node, Cause: nodeDown(node)}
	for _, seen := range s.LastSeen {
		if left.Sub(seen.Stopped).Abs() > guestShutdownTime {
			continue
		}
		if g, _ := s.Guest(seen.VMID); g.Node == node && g.IsOff() && !s.UnderHA(g) {
			p.Guests = append(p.Guests, guestOf(g))
		}
	}
	n := len(p.Guests)
	if n == 0 {
		return nil
	}

	p.Text = human.Count(n, "guest") + " without HA stopped during or shortly before the shutdown"
	p.Next = s.restartHint(n, node)
	return []Problem{p}
}
