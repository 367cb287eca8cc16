package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// masterLoss returns a problem if a failure leaves no HA manager, or says that this is unknown. A manager that is not the master writes
// no status, so only the state of its service shows whether it can take over.
func masterLoss(s cluster.State, f Failure) (reasons []cluster.Problem, unknown string) {
	managers, areRead := s.Services[pve.UnitHAManager]
	if !areRead || s.HA.Master == "" {
		return nil, ""
	}

	var dead, unread []string
	for _, n := range s.Nodes {
		switch {
		case !n.Online || slices.Contains(f.Nodes, n.Name):
		case managers[n.Name] == pve.ServiceRunning, n.Name == s.HA.Master && managers[n.Name] == "":
			return nil, ""
		case managers[n.Name] == "":
			unread = append(unread, n.Name)
		default:
			dead = append(dead, n.Name)
		}
	}

	if unread != nil {
		return nil, fmt.Sprintf("whether pve-ha-crm runs on %s, so that another node can become HA master", strings.Join(unread, ", "))
	}
	if dead == nil { // no node is left
		return nil, ""
	}
	return []cluster.Problem{{
		Text:   fmt.Sprintf("no other node can become HA master: pve-ha-crm does not run on %s", strings.Join(dead, ", ")),
		Fix:    "run `systemctl start pve-ha-crm` there",
		Accept: cluster.AcceptHA,
		Code:   cluster.HAWouldNotRestart,
	}}, ""
}

// WhyNoNewMaster says why no online node is known to have an HA manager that works, or returns "". isCertain is false if one may have.
func WhyNoNewMaster(s cluster.State) (why string, isCertain bool) {
	reasons, unknown := masterLoss(s, Failure{})
	if reasons != nil {
		return reasons[0].Text, true
	}
	return unknown, false
}
