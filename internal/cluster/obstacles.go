package cluster

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// Names under which an operation can accept a problem. Health checks of Ceph have their codes.
const (
	AcceptNodes    = "nodes"    // another node is offline, in maintenance, or not online for the HA manager
	AcceptMemory   = "memory"   // the guests may use more memory than the other nodes have free
	AcceptRecovery = "recovery" // some placement groups are not active and clean
	AcceptHA       = "ha"       // the HA manager does not start the guests on other nodes
	AcceptFailover = "failover" // the forecast does not say that each HA guest starts on another node
)

// FlagsCheck is the health check of Ceph for OSD flags.
const FlagsCheck = cephhealth.ClusterFlags

// Obstacles are the reasons why no operation starts. They are stricter than the Verdict: a cluster that moves data is healthy, but
// no node may go down. Whether a certain node can go down is a question for the forecast.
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

// Reason is the sentence of an obstacle, with what to do.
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
