package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// serviceRisks returns a risk for each failed service whose failure has no effect at first. The others have problems about their effects.
func serviceRisks(s cluster.State) (all []cluster.Problem) {
	for _, failed := range s.FailedServices {
		switch failed.Unit {
		case pve.UnitChrony, pve.UnitHAManager, pve.UnitNotifications, pve.UnitScheduler, "watchdog-mux":
			all = append(all, cluster.Problem{
				Code:     cluster.NodeServiceDown,
				Severity: cluster.Warning,
				Subject:  failed.Node,
				Object:   failed.Unit,
				Text:     fmt.Sprintf("service %s does not run on node %s", failed.Unit, failed.Node),
			})
		}
	}
	return all
}

// openExporterRisks returns a risk if the exporter has no login, and its user has not chosen that.
func openExporterRisks(s cluster.State) []cluster.Problem {
	if !s.IsExporterOpen {
		return nil
	}
	subject := s.SourceNode
	if s.Remote {
		subject = "exporter"
	}
	return []cluster.Problem{{
		Code:     cluster.QuorateExporterOpen,
		Severity: cluster.Warning,
		Subject:  subject,
		Text:     "other machines can read this exporter without a login",
	}}
}

// hangProblems returns a problem for each request of a remote exporter that a node has not answered.
func hangProblems(s cluster.State) (all []cluster.Problem) {
	for _, h := range s.HangingRequests {
		all = append(all, cluster.Problem{
			Code:     cluster.QuorateSourceDown,
			Severity: cluster.Warning,
			Subject:  h.Node,
			Since:    h.Since,
			Text:     fmt.Sprintf("%s has not answered the request for %s, so the exporter sends it no more of that kind", h.Node, h.What),
			Next:     h.Repair,
		})
	}
	return all
}

// unreadFactProblems returns a problem for the facts of nodes that a remote exporter fails to read. Their faults would not show.
func unreadFactProblems(s cluster.State) (all []cluster.Problem) {
	for _, u := range s.UnreadFacts {
		p := cluster.Problem{Code: cluster.NotRead, Severity: cluster.Unknown, Subject: "exporter"}
		p.Text = fmt.Sprintf("%s of %s are not read: %s", u.What, human.ShortList(u.Nodes), u.Why)
		if len(u.Nodes) == 1 {
			p.Subject = u.Nodes[0]
		}
		all = append(all, p)
	}
	return all
}
