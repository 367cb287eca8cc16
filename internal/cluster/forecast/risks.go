package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/text/human"
)

// ClassifyLosses returns the nodes whose loss the cluster does not survive, and those for which that is unknown. why says what could not be
// read for the first node in unknown.
func ClassifyLosses(losses []Loss) (notTolerated, unknown []string, why string) {
	for _, l := range losses {
		if len(l.Reasons) > 0 {
			notTolerated = append(notTolerated, l.Node)
		} else if l.Unknown != "" {
			unknown = append(unknown, l.Node)
			why = cmp.Or(why, l.Unknown)
		}
	}
	return notTolerated, unknown, why
}

// LossRisks returns at most one problem: that the cluster does not survive the loss of some nodes, or that this is unknown.
func LossRisks(s cluster.State, losses []Loss) []cluster.Problem {
	notTolerated, unknown, why := ClassifyLosses(losses)
	p := cluster.Problem{Code: cluster.NodeLossNotTolerated, Subject: "node loss"}

	switch {
	case notTolerated != nil:
		p.Severity = cluster.Warning
		p.Text = "the cluster does not survive the loss of " + human.Either(notTolerated)
		p.OtherAlerts = []cluster.Code{cluster.ClusterQuorumAtRisk, cluster.CephMonQuorumAtRisk, cluster.CephNextHostLossInactive}
		p.Accepted = !slices.ContainsFunc(losses, Loss.hasOpenRisk)
	case s.Remote: // the API never shows some facts, and no user can change that
		return nil
	case unknown != nil && !isReportedElsewhere(s, why):
		p.Code = cluster.NotRead
		p.Severity = cluster.Unknown
		p.Text = fmt.Sprintf("whether the cluster survives the loss of %s: %s", human.Either(unknown), why)
		isClusterUnknown := func(l Loss) bool { return l.Unknown != "" && !l.onlyGuestsUnknown }
		if !slices.ContainsFunc(losses, isClusterUnknown) {
			p.Code = cluster.FailoverUnknown
			p.Text = "it is unknown " + p.Text
		}
	default:
		return nil
	}
	return []cluster.Problem{p}
}

// isReportedElsewhere reports whether the reason why a loss is unknown has its own problem: a part of the state that was not read, or
// a health check of Ceph.
func isReportedElsewhere(s cluster.State, why string) bool {
	if s.HA == nil || s.Ceph == nil || s.Guests == nil {
		return true
	}
	return why == checkUnknown(s.Ceph)
}

// hasOpenRisk reports whether something about the loss is unknown, or the loss has a reason that users have not accepted.
func (l Loss) hasOpenRisk() bool {
	return l.Unknown != "" || l.AlsoUnknown != "" || slices.ContainsFunc(l.Reasons, func(p cluster.Problem) bool { return !p.Accepted })
}

// maxReplicaAge is the age above which a ZFS replica is a risk.
const maxReplicaAge = 25 * time.Hour

// FailoverRisks returns the risks of HA guests that would not or may not start on another node, and of those that would start from an old
// replica. The guests of one node that have the same outcome share one risk.
func FailoverRisks(s cluster.State, losses []Loss) (all []cluster.Problem) {
	for _, l := range losses {
		first := len(all) // the risks of this node begin here
		for _, g := range l.Guests {
			if age := s.At.Sub(g.Replica); !g.Replica.IsZero() && age > maxReplicaAge {
				all = append(all, cluster.Problem{Code: cluster.ReplicaOld, Severity: cluster.Warning, Subject: g.ID,
					Text: fmt.Sprintf("the replica of %s on %s is %s old", g.Guest, g.replicaNode, human.Duration(age)),
					Fix:  "enable its replication job, or shorten its schedule"})
			}

			p, isRisk := g.risk()
			if !isRisk {
				continue
			}
			i := slices.IndexFunc(all[first:], func(have cluster.Problem) bool {
				return have.Text == p.Text && have.Accepted == p.Accepted
			})
			if i < 0 {
				all = append(all, p)
			} else {
				all[first+i].Guests = append(all[first+i].Guests, g.Guest)
			}
		}
	}
	return all
}

// risk returns the risk that an HA guest does not start after a failover. Unknown and cluster-wide issues do not count for it.
func (g Guest) risk() (p cluster.Problem, isRisk bool) {
	outcome := Starts
	p = cluster.Problem{Code: cluster.HAFailoverImpossible, Severity: cluster.Warning, Subject: g.Node, Accepted: true}
	for _, i := range g.Reasons {
		if g.HA && i.IsOwn() && i.Code != cluster.FailoverUnknown {
			outcome = worse(outcome, i.outcome)
			p.Accepted = p.Accepted && i.Accepted
		}
	}

	switch outcome {
	case StaysOff:
		p.Text = fmt.Sprintf("if %s fails, HA cannot start these guests on another node", g.Node)
	case MayNotStart:
		p.Text = fmt.Sprintf("if %s fails, these HA guests may not start on another node", g.Node)
	default:
		return cluster.Problem{}, false
	}
	p.Guests = []cluster.Guest{g.Guest}
	return p, true
}

// RebuildRisks returns a risk for each of the worst rebuilds for which the OSDs have no room.
func RebuildRisks(s cluster.State) (all []cluster.Problem) {
	if !s.Ceph.Runs() {
		return nil
	}
	for _, r := range s.Ceph.Rebuilds {
		if r.Fits() {
			continue
		}
		lost := "a node"
		if r.Loss == crush.OSDDomain {
			lost = "an OSD"
		}
		all = append(all, cluster.Problem{
			Code:     cluster.CephRebuildImpossible,
			Severity: cluster.Warning,
			Subject:  r.Subject(),
			Object:   r.Subject(),
			Text: fmt.Sprintf("Ceph cannot rebuild the copies of %s: OSDs of class %s would be %.0f %% full, and it stops at %.0f %%",
				lost, r.Subject(), 100*r.Fill, 100*r.Limit),
			Fix: "add OSDs of this class, or delete data",
		})
	}
	return all
}

// SharedHostRisks returns a risk for each pool whose CRUSH rule can put two copies on one host.
func SharedHostRisks(s cluster.State) (all []cluster.Problem) {
	if !s.Ceph.Runs() || s.Ceph.Layout == nil || len(s.Nodes) < 2 {
		return nil
	}
	for _, pool := range s.Ceph.Layout.Pools {
		if host := hostWithTwoCopies(s.Ceph.Layout, pool); host != "" {
			all = append(all, cluster.Problem{Code: cluster.CopiesShareHost, Severity: cluster.Warning, Subject: "pool " + pool.Name,
				Text: fmt.Sprintf("the CRUSH rule of pool %s can put two copies on one host, such as %s", pool.Name, host),
				Fix:  "give the pool a rule with the failure domain host: `ceph osd pool set " + pool.Name + " crush_rule RULE`"})
		}
	}
	return all
}

// hostWithTwoCopies returns the first host on which the CRUSH rule of a pool can put more than one copy, or "".
func hostWithTwoCopies(l *crush.Layout, pool crush.Pool) string {
	copies := map[string]int{}
	for _, part := range pool.Parts {
		most := 1 // the most copies that this part of the rule can put on one host
		switch {
		case part.Leaf != crush.OSDDomain:
			// The part chooses hosts or larger buckets, and puts one copy in each.
		case part.Domain == crush.OSDDomain:
			// The part chooses OSDs wherever they are, so all its copies can be on one host.
			most = part.Copies
		default:
			most = part.PerDomain
		}

		osds := map[string]int{}
		for _, o := range l.OSDs {
			if part.Takes(o) {
				osds[bucketOf(o, crush.HostDomain)]++
			}
		}
		for host, n := range osds {
			copies[host] += min(n, most)
		}
	}

	for _, host := range slices.Sorted(maps.Keys(copies)) {
		if copies[host] > 1 {
			return host
		}
	}
	return ""
}
