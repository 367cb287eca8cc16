package cluster

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// The values of the flag --accept, each of which lets an operation continue despite one kind of problem. A Ceph health check is accepted by
// its code.
const (
	AcceptNodes    = "nodes"    // another node is offline, in maintenance, or not online for the HA manager
	AcceptMemory   = "memory"   // the guests may use more memory than the other nodes have free
	AcceptRecovery = "recovery" // some placement groups are not active and clean
	AcceptHA       = "ha"       // the HA manager does not start the guests on other nodes
	AcceptFailover = "failover" // the forecast cannot confirm that each HA guest starts on another node
)

// FlagsCheck is the health check of Ceph for OSD flags.
const FlagsCheck = cephhealth.ClusterFlags

// Obstacles returns the reasons why no operation may start. They are stricter than the Verdict: while Ceph moves data, the cluster is
// healthy, but no node may go down. Whether one particular node may go down is answered by Loss and PlannedLoss.
func (s State) Obstacles() (all []Problem) {
	for _, n := range s.Nodes {
		if s.HasQuorum() && !n.Usable() {
			all = append(all, n.Problem())
		}
	}

	if !s.Ceph.Runs() {
		return all
	}
	c := s.Ceph
	codes := c.BlockingCodes()
	if len(codes) > 0 {
		all = append(all, Problem{
			Code:    CephNotHealthy,
			Subject: "Ceph",
			Text:    fmt.Sprintf("Ceph is %s: %s", c.Health, strings.Join(codes, ", ")),
			Fix:     "wait until it is healthy, `ceph health detail` shows more",
			Accept:  strings.Join(codes, ","),
		})
	}

	if c.Unclean > 0 {
		all = append(all, Problem{
			Code:    PGsNotClean,
			Subject: "Ceph",
			Text:    fmt.Sprintf("%d of %d placement groups are not active and clean", c.Unclean, c.PGs),
			Fix:     "wait until Ceph has recovered",
			Accept:  AcceptRecovery,
		})
	}
	return append(all, c.ioRefusals()...)
}

// Problem says why the node is not usable.
func (n Node) Problem() Problem {
	p := Problem{Severity: Warning, Subject: n.Name, Accept: AcceptNodes}
	switch {
	case n.OnlyInCorosync:
		p.Code = NodeOffline
		p.Severity = Critical
		p.Text = n.Name + " is offline in Proxmox VE, but a member of corosync"
		p.Fix = "start pve-cluster there first"
	case !n.Online:
		p.Code = NodeOffline
		p.Severity = Critical
		p.Text = n.Name + " is offline"
		p.Fix = "start it first"
	case n.HA == pve.HANodeMaintenance:
		p.Code = NodeInMaintenance
		p.Text = n.Name + " is in maintenance mode"
		p.Fix = "end that first with `quorate maintenance disable " + n.Name + "`"
	default:
		p.Code = NodeNotOnlineInHA
		p.Text = fmt.Sprintf("the HA state of %s is %q", n.Name, n.HA)
		p.Fix = "wait until it is online"
	}
	return p
}

// Reason returns the text with which an operation refuses to start: what is wrong, what to do, and how to accept the problem.
func (p Problem) Reason() string {
	text := p.Text
	if p.Fix != "" {
		text += "; " + p.Fix
	}
	if p.Accept != "" {
		text += " (use --accept " + p.Accept + " to continue anyway)"
	}
	return text
}
