package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/text/human"
)

// readerName returns the node from which the state was read, for a sentence.
func readerName(s cluster.State) string {
	if s.Remote {
		return "the node that answers"
	}
	return cmp.Or(s.SourceNode, "this node")
}

func quorumLost() cluster.Cause {
	return cluster.Cause{Code: cluster.ClusterQuorumLost, Subject: "quorum"}
}

func nodeDown(name string) cluster.Cause { return cluster.Cause{Code: cluster.NodeDown, Subject: name} }

// causeOn returns the cause for a problem on an offline node: the loss of that node or, without quorum, the loss of quorum. It returns zero
// if the node is not offline.
func causeOn(s cluster.State, node string) cluster.Cause {
	switch {
	case !s.IsOffline(node):
		return cluster.Cause{}
	case !s.HasQuorum():
		return quorumLost()
	}
	return nodeDown(node)
}

// serviceProblems returns a problem for corosync and for pve-cluster if they do not answer on SourceNode. Without them, SourceNode has no quorum or
// cannot read the cluster.
func serviceProblems(s cluster.State) (all []cluster.Problem) {
	for _, unit := range s.Down {
		p := cluster.Problem{Code: cluster.NodeCorosyncDown, Severity: cluster.Critical, Subject: readerName(s)}
		if unit == cluster.ClusterService {
			p.Code = cluster.NodeClusterServiceDown
			p.OtherAlerts = []cluster.Code{cluster.NodeDown, cluster.NodeNotBack, cluster.QuorateSourceDown, cluster.QuorateSourceStuck}
			p.Object = "pmxcfs"
		}
		p.Text = fmt.Sprintf("%s does not answer on %s; check `systemctl status %s` there", unit, readerName(s), unit)
		all = append(all, p)
	}
	return all
}

func quorumProblems(s cluster.State) []cluster.Problem {
	overSSH, hasQuorumOverSSH := lookup.First(s.Answers, func(a cluster.Answer) bool { return a.SSH && a.Quorate != nil && *a.Quorate })
	p := cluster.Problem{Code: cluster.ClusterQuorumLost, Severity: cluster.Critical, Subject: "quorum"}

	switch {
	case s.HasQuorum():
		return qdeviceProblems(s)
	case hasQuorumOverSSH:
		p.Code = cluster.NodeDoesNotAnswer
		p.Text = "no API answers on a node with quorum; over SSH, " + overSSH.Node + " reports quorum"
	case s.Quorate == nil:
		return s.UnreadProblems(cluster.PartQuorum)
	default:
		p.Text = withoutQuorum(s) + ", and nothing can be changed"
		p.Next = nextWithoutQuorum(s)
		p.Since = s.QuorumAt
		if services := serviceProblems(s); services != nil {
			p.Cause = services[0].AsCause()
		}
	}
	return []cluster.Problem{p}
}

// nextWithoutQuorum says what follows from a loss of quorum. A node that has booted since then announces no reset: its own is over.
func nextWithoutQuorum(s cluster.State) string {
	var parts []string
	if !s.NotJoined {
		parts = append(parts, "nodes with HA guests reset themselves 60 s after the loss")
	}
	if v := s.Votes; v != nil && v.Present < v.Majority {
		parts = append(parts, "quorum returns only with "+human.Count(v.Majority-v.Present, "more vote"))
	}
	return strings.Join(parts, ", and ")
}

// notJoinedProblems returns a problem if SourceNode has had no quorum since its boot, as after a reset by its watchdog. It names no guests,
// because the API does not start without quorum, and HA may have moved them.
func notJoinedProblems(s cluster.State) []cluster.Problem {
	if !s.NotJoined || s.Quorate == nil {
		return nil
	}
	return []cluster.Problem{{
		Code:     cluster.ClusterQuorumLost,
		Severity: cluster.Critical,
		Subject:  readerName(s),
		Cause:    quorumLost(),
		Text:     readerName(s) + " has booted, and no guest has started there since",
	}}
}

// qdeviceProblems returns a problem if a member lacks the vote of the quorum device. If another member has that vote, the server of the
// device works, so the text points to corosync-qdevice on the members without it.
func qdeviceProblems(s cluster.State) []cluster.Problem {
	v := s.Votes
	if v == nil || !v.QDevice {
		return nil
	}

	p := cluster.Problem{
		Code:     cluster.CorosyncQdeviceLost,
		Severity: cluster.Warning,
		Subject:  "quorum",
		Text:     "the quorum device does not vote",
	}
	// v.Without() with no lost nodes gives the current votes. Its NoDevice has the members that lack the vote of the quorum device.
	switch without := v.Without().NoDevice; {
	case len(without) > 0 && len(without) < len(v.Members):
		p.Text += " for " + strings.Join(without, ", ") + "; it votes for another node, so check `systemctl status corosync-qdevice` on " +
			strings.Join(without, ", ")
	case v.Device > 0:
		return nil
	}
	return []cluster.Problem{p}
}

// withoutQuorum returns the sentence for a loss of quorum. The sentence speaks only of the nodes that have answered, because the others can
// still have quorum.
func withoutQuorum(s cluster.State) string {
	switch {
	case s.Answers == nil && !s.Remote:
		return readerName(s) + " has no quorum: no guest can start"
	case s.Remote, slices.ContainsFunc(s.Answers, func(a cluster.Answer) bool { return a.Quorate == nil }):
		return "no node that answers has quorum: no guest can start there"
	}
	return "no node has quorum: no guest can start"
}

// shutdownProblems returns a problem from the beginning of `quorate shutdown` until the following start of the cluster is complete.
func shutdownProblems(s cluster.State) []cluster.Problem {
	if s.Shutdown.IsZero() {
		return nil
	}
	return []cluster.Problem{{
		Code:     cluster.ShutdownNotOver,
		Severity: cluster.Warning,
		Subject:  "cluster",
		Since:    s.Shutdown,
		Text:     "`quorate shutdown` stops the cluster, or the start after it is not complete",
		Next: "`journalctl -u quorate-shutdown` on a node shows what it waits for. After Ctrl-C or an error, it waits for " +
			"`quorate shutdown` to continue, or for `quorate shutdown --undo` to start the guests",
	}}
}

// afterShutdown returns the shutdown as a cause, or zero if there is none.
func afterShutdown(s cluster.State) cluster.Cause {
	if s.Shutdown.IsZero() {
		return cluster.Cause{}
	}
	return cluster.Cause{Code: cluster.ShutdownNotOver, Subject: "cluster"}
}

func nodeProblems(s cluster.State) (all []cluster.Problem) {
	if s.Nodes == nil {
		return s.UnreadProblems(cluster.PartNodes)
	}

	for _, n := range s.Nodes {
		if n.OnlyInCorosync {
			all = append(all, onlyInCorosyncProblem(n))
			continue
		}

		p := cluster.Problem{Code: cluster.NodeAway, Severity: cluster.Warning, Subject: n.Name, Text: n.Problem().Text}
		if !n.Online {
			p.Code = cluster.NodeDown
			p.Severity = cluster.Critical
			p.Since = s.StartOfLoss(n.Name)
			p.IsOfflineNode = !lacksMajority(s)
			p.OtherAlerts = []cluster.Code{cluster.NodeClusterServiceDown, cluster.NodeCorosyncDown, cluster.NodeNotBack}
		}
		if !n.Online && s.WasShutDown(n.Name) {
			p.Text = n.Name + " was shut down or rebooted"
		}
		if !n.Online && lacksMajority(s) {
			p.Text = n.Name + " is not reached"
			p.Since = time.Time{} // the node may not be down: it can have quorum with the other nodes
			p.Next = readerName(s) + " has quorum without a majority, so the other nodes can have quorum too"
			p = withUnknownGuests(s, p)
		}

		if !n.Usable() {
			all = append(all, p)
		}
		if n.Silent && !n.ShutsDown {
			all = append(all, silentNodeProblem(s, n))
		}
	}

	if s.Guests == nil {
		all = append(all, s.UnreadProblems(cluster.PartNodes)...)
	}
	return all
}

// lacksMajority reports whether the partition of SourceNode has at most half of all votes. It can still have quorum, for example after `pvecm
// expected 1`. The nodes that it shows as offline can then be running, with a quorum of their own.
func lacksMajority(s cluster.State) bool {
	if s.Votes == nil {
		return false
	}

	present := s.Votes.Device
	missing := 0
	for _, n := range s.Nodes {
		votes, known := s.Votes.Of[n.Name]
		if !known {
			votes = 1
		}
		// A node whose pve-cluster does not run is offline, but its corosync still votes.
		if _, isMember := s.Votes.Members[n.Name]; n.Online || isMember {
			present += votes
		} else {
			missing += votes
		}
	}

	total := present + missing
	isQuorumForced := s.Votes.Expected < total // as with `pvecm expected`
	if s.Votes.TieBreaker != "" && !isQuorumForced && present >= total/2 {
		return false // with auto_tie_breaker, only one of two halves has quorum
	}
	return present <= missing
}

// unreachedProblems is for an exporter without quorum. It returns a problem for each node that the exporter does not reach. Such a node may
// be off, or may have quorum with others. The result is nil for the state of a command, which asks each node directly: see answerProblems.
func unreachedProblems(s cluster.State) (all []cluster.Problem) {
	if s.Quorate == nil || s.Answers != nil {
		return nil
	}
	for _, n := range s.Nodes {
		if !n.Online && GuestsBeforeReset(s, n.Name) == nil {
			p := cluster.Problem{
				Code:     cluster.NodeDown,
				Severity: cluster.Critical,
				Subject:  n.Name,
				Cause:    quorumLost(),
				Text:     n.Name + " is not reached",
			}
			if s.Remote { // the exporter itself may reach the node
				p.Text = n.Name + " is not reached from " + human.ShortList(s.Answering())
			}
			all = append(all, withUnknownGuests(s, p))
		}
	}
	return all
}

// withUnknownGuests takes a problem whose subject is an unreachable node. It adds the guests that ran there, and says in the text what is
// known about them.
func withUnknownGuests(s cluster.State, p cluster.Problem) cluster.Problem {
	for _, g := range s.Guests {
		if g.Node == p.Subject && !g.Template && !g.IsOff() {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
	}

	nodes := "nodes are not reached"
	state := func(int) string { return "may be off" }
	if s.LifeOf(p.Subject) == cluster.Alive {
		p.Text += ", but it answers on another network"
		nodes = "nodes are not reached, but answer on another network"
		state = func(int) string { return "may still run" }
	} else if s.HasOnlyOldSignsOfLife(p.Subject) {
		state = inUnknownState
	}

	p.Group = &cluster.NodeGroup{Nodes: nodes, Guests: func(n int) string {
		return fmt.Sprintf("%s there %s", human.Count(n, "guest"), state(n))
	}}
	if n := len(p.Guests); n > 0 {
		p.Text += ", and " + p.Group.Guests(n)
	}
	return p
}

// answerProblems returns the problems in the nodes' own answers: a node does not answer, has no quorum, has a separate quorum, or belongs
// to another cluster.
func answerProblems(s cluster.State) (all []cluster.Problem) {
	for _, a := range s.Answers {
		_, known := s.Node(a.Node)
		p := cluster.Problem{Code: cluster.NodeDoesNotAnswer, Severity: cluster.Warning, Subject: a.Node, Cause: causeOn(s, a.Node)}

		switch {
		case a.API && a.Cluster != s.Name:
			p.Code = cluster.NodeInOtherCluster
			p.Text = a.Node + " belongs to " + cluster.Named(a.Cluster)
		case a.API && s.SourceNode != "" && !*a.Quorate:
			p.Code = cluster.NodeCorosyncDown
			p.Text = fmt.Sprintf("%s still runs, but has no quorum and reaches only %s; check `systemctl status corosync` on this node",
				a.Node, strings.Join(a.Reaches, ", "))
		case a.API && s.IsOffline(a.Node) && !slices.Contains(a.Reaches, s.SourceNode):
			p = cluster.Problem{Code: cluster.ClusterSplitView, Severity: cluster.Critical, Subject: a.Node}
			p.Text = fmt.Sprintf("%s does not reach %s, and both have quorum", a.Node, s.SourceNode)
			p.Next = "each part can start the same guests and destroy their disks"
		case a.API || s.IsOffline(a.Node):
			continue
		case a.SSH && a.Quorate != nil && !*a.Quorate:
			p.Cause = quorumLost()
			p.Text = fmt.Sprintf("the API of %s does not answer, but SSH does", a.Node)
			p.Next = "after a boot, pveproxy waits for quorum"
		case a.SSH:
			p.Text = fmt.Sprintf("the API of %s does not answer, but SSH does; check `systemctl status pveproxy pvedaemon pve-cluster` on this node", a.Node)
		case s.Nodes != nil && !known:
			p.Text = a.Node + " is not a member of the cluster, and does not answer; remove it from the cluster file"
		default:
			p.Text = a.Node + " does not answer, neither its API nor SSH"
			if i := slices.IndexFunc(s.Links, func(l cluster.Link) bool { return l.Peer == a.Node }); i >= 0 {
				// The API and SSH probably use the same network as the corosync link that is down.
				p.Cause = linkProblem(s, s.Links[i]).AsCause()
			}
			if !s.HasQuorum() {
				p.Cause = quorumLost()
				p = withUnknownGuests(s, p)
			}
		}
		all = append(all, p)
	}
	return all
}
