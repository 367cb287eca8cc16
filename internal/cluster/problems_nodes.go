package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

func (s State) reader() string { return cmp.Or(s.Reader, "this node") }

func quorumLost() Cause { return Cause{Code: ClusterQuorumLost, Subject: "quorum"} }

func nodeDown(name string) Cause { return Cause{Code: NodeDown, Subject: name} }

// isOffline reports whether the cluster has lost a node.
func (s State) isOffline(name string) bool {
	n, known := s.Node(name)
	return known && !n.Online
}

// causeOn returns the cause for a problem on an offline node: the loss of that node or, without quorum, the loss of quorum. It returns zero
// if the node is not offline.
func (s State) causeOn(node string) Cause {
	switch {
	case !s.isOffline(node):
		return Cause{}
	case !s.HasQuorum():
		return quorumLost()
	}
	return nodeDown(node)
}

// serviceProblems returns a problem for corosync and for pve-cluster if they do not answer on Reader. Without them, Reader has no quorum or
// cannot read the cluster.
func (s State) serviceProblems() (all []Problem) {
	for _, unit := range s.Down {
		p := Problem{Code: NodeCorosyncDown, Severity: Critical, Subject: s.reader()}
		if unit == ClusterService {
			p.Code = NodeClusterServiceDown
			p.otherAlerts = []Code{NodeDown, NodeNotBack, QuorateSourceDown, QuorateSourceStuck}
			p.object = "pmxcfs"
		}
		p.Text = fmt.Sprintf("%s does not answer on %s; check `systemctl status %s` there", unit, s.reader(), unit)
		all = append(all, p)
	}
	return all
}

func (s State) quorumProblems() []Problem {
	overSSH, hasQuorumOverSSH := find(s.Answers, func(a Answer) bool { return a.SSH && a.Quorate != nil && *a.Quorate })
	p := Problem{Code: ClusterQuorumLost, Severity: Critical, Subject: "quorum"}

	switch {
	case s.HasQuorum():
		return s.qdeviceProblems()
	case hasQuorumOverSSH:
		p.Code = NodeDoesNotAnswer
		p.Text = "no API answers on a node with quorum; over SSH, " + overSSH.Node + " reports quorum"
	case s.Quorate == nil:
		return s.unread(PartQuorum)
	default:
		p.Text = s.withoutQuorum() + ", and nothing can be changed"
		p.Next = "nodes with HA guests reset themselves 60 s after the loss"
		if v := s.Votes; v != nil && v.Present < v.Majority {
			p.Next += ", and quorum returns only with " + human.Count(v.Majority-v.Present, "more vote")
		}
		if services := s.serviceProblems(); services != nil {
			p.Cause = services[0].asCause()
		}
	}
	return []Problem{p}
}

// qdeviceProblems returns a problem if a member lacks the vote of the quorum device. If another member has that vote, the server of the
// device works, so the text points to corosync-qdevice on the members without it.
func (s State) qdeviceProblems() []Problem {
	v := s.Votes
	if v == nil || !v.QDevice {
		return nil
	}

	p := Problem{Code: CorosyncQdeviceLost, Severity: Warning, Subject: "quorum", Text: "the quorum device does not vote"}
	// v.Without() with no lost nodes gives the current votes. Its NoDevice has the members that lack the vote of the quorum device.
	switch without := v.Without().NoDevice; {
	case len(without) > 0 && len(without) < len(v.Members):
		p.Text += " for " + strings.Join(without, ", ") + "; it votes for another node, so check `systemctl status corosync-qdevice` on " +
			strings.Join(without, ", ")
	case v.Device > 0:
		return nil
	}
	return []Problem{p}
}

// withoutQuorum returns the sentence for a loss of quorum. The sentence speaks only of the nodes that have answered, because the others can
// still have quorum.
func (s State) withoutQuorum() string {
	switch {
	case s.Answers == nil:
		return s.reader() + " has no quorum: no guest can start"
	case slices.ContainsFunc(s.Answers, func(a Answer) bool { return a.Quorate == nil }):
		return "no node that answers has quorum: no guest can start there"
	}
	return "no node has quorum: no guest can start"
}

// shutdownProblems returns a problem from the beginning of `quorate shutdown` until the following start of the cluster is complete.
func (s State) shutdownProblems() []Problem {
	if s.Shutdown.IsZero() {
		return nil
	}
	return []Problem{{
		Code:     ShutdownNotOver,
		Severity: Warning,
		Subject:  "cluster",
		Since:    s.Shutdown,
		Text:     "`quorate shutdown` stops the cluster, or the start after it is not complete",
		Next: "`journalctl -u quorate-shutdown` on a node shows what it waits for. After Ctrl-C or an error, it waits for " +
			"`quorate shutdown` to continue, or for `quorate shutdown --undo` to start the guests",
	}}
}

// afterShutdown returns the shutdown as a cause, or zero if there is none.
func (s State) afterShutdown() Cause {
	if s.Shutdown.IsZero() {
		return Cause{}
	}
	return Cause{Code: ShutdownNotOver, Subject: "cluster"}
}

func (s State) nodeProblems() (all []Problem) {
	if s.Nodes == nil {
		return s.unread(PartNodes)
	}

	for _, n := range s.Nodes {
		if n.OnlyInCorosync {
			all = append(all, onlyInCorosyncProblem(n))
			continue
		}

		p := Problem{Code: NodeAway, Severity: Warning, Subject: n.Name, Text: n.Problem().Text}
		if !n.Online {
			p.Code = NodeDown
			p.Severity = Critical
			p.Since = s.startOfLoss(n.Name)
			p.isOfflineNode = !s.lacksMajority()
			p.otherAlerts = []Code{NodeClusterServiceDown, NodeCorosyncDown, NodeNotBack}
		}
		if !n.Online && s.wasShutDown(n.Name) {
			p.Text = n.Name + " was shut down or rebooted"
		}
		if !n.Online && s.lacksMajority() {
			p.Text = n.Name + " is not reached"
			p.Since = time.Time{} // the node may not be down: it can have quorum with the other nodes
			p.Next = s.reader() + " has quorum without a majority, so the other nodes can have quorum too"
			p = s.withUnknownGuests(p)
		}

		if !n.Usable() {
			all = append(all, p)
		}
		if n.Silent {
			text := n.silence() + "; check `systemctl status pvestatd` and the storages there"
			all = append(all, Problem{Code: NodeStatusUnknown, Severity: Warning, Subject: n.Name, Text: text})
		}
	}

	if s.Guests == nil {
		all = append(all, s.unread(PartNodes)...)
	}
	return all
}

// lacksMajority reports whether the partition of Reader has at most half of all votes. It can still have quorum, for example after `pvecm
// expected 1`. The nodes that it shows as offline can then be running, with a quorum of their own.
func (s State) lacksMajority() bool {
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

// silence says what is unknown about a node that is Silent.
func (n Node) silence() string {
	return "pvestatd on " + n.Name + " reports nothing, so the state of its guests and storages is unknown"
}

// unreachedProblems is for an exporter without quorum. It returns a problem for each node that the exporter does not reach. Such a node may
// be off, or may have quorum with others. The result is nil for the state of a command, which asks each node directly: see answerProblems.
func (s State) unreachedProblems() (all []Problem) {
	if s.Quorate == nil || s.Answers != nil {
		return nil
	}
	for _, n := range s.Nodes {
		if !n.Online && s.GuestsBeforeReset(n.Name) == nil {
			p := Problem{Code: NodeDown, Severity: Critical, Subject: n.Name, Cause: quorumLost(), Text: n.Name + " is not reached"}
			all = append(all, s.withUnknownGuests(p))
		}
	}
	return all
}

// withUnknownGuests takes a problem whose subject is an unreachable node. It adds the guests that ran there, and says in the text what is
// known about them.
func (s State) withUnknownGuests(p Problem) Problem {
	for _, g := range s.Guests {
		if g.Node == p.Subject && !g.Template && !g.IsOff() {
			p.Guests = append(p.Guests, guestOf(g))
		}
	}

	nodes := "nodes are not reached"
	state := func(int) string { return "may be off" }
	if s.lifeOf(p.Subject) == Alive {
		p.Text += ", but it answers on another network"
		nodes = "nodes are not reached, but answer on another network"
		state = func(int) string { return "may still run" }
	} else if s.hasOnlyOldSignsOfLife(p.Subject) {
		state = inUnknownState
	}

	p.group = &nodeGroup{nodes, func(n int) string { return fmt.Sprintf("%s there %s", human.Count(n, "guest"), state(n)) }}
	if n := len(p.Guests); n > 0 {
		p.Text += ", and " + p.group.guests(n)
	}
	return p
}

// answerProblems returns the problems in the nodes' own answers: a node does not answer, has no quorum, has a separate quorum, or belongs
// to another cluster.
func (s State) answerProblems() (all []Problem) {
	for _, a := range s.Answers {
		_, known := s.Node(a.Node)
		p := Problem{Code: NodeDoesNotAnswer, Severity: Warning, Subject: a.Node, Cause: s.causeOn(a.Node)}

		switch {
		case a.API && a.Cluster != s.Name:
			p.Code = NodeInOtherCluster
			p.Text = a.Node + " belongs to " + Named(a.Cluster)
		case a.API && s.Reader != "" && !*a.Quorate:
			p.Code = NodeCorosyncDown
			p.Text = fmt.Sprintf("%s still runs, but has no quorum and reaches only %s; check `systemctl status corosync` on this node",
				a.Node, strings.Join(a.Reaches, ", "))
		case a.API && s.isOffline(a.Node) && !slices.Contains(a.Reaches, s.Reader):
			p = Problem{Code: ClusterSplitView, Severity: Critical, Subject: a.Node}
			p.Text = fmt.Sprintf("%s does not reach %s, and both have quorum", a.Node, s.Reader)
			p.Next = "each part can start the same guests and destroy their disks"
		case a.API || s.isOffline(a.Node):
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
			if i := slices.IndexFunc(s.Links, func(l Link) bool { return l.Peer == a.Node }); i >= 0 {
				// The API and SSH probably use the same network as the corosync link that is down.
				p.Cause = s.linkProblem(s.Links[i]).asCause()
			}
			if !s.HasQuorum() {
				p.Cause = quorumLost()
				p = s.withUnknownGuests(p)
			}
		}
		all = append(all, p)
	}
	return all
}

// Named returns the words for a cluster in a sentence: cluster "prod", or "no cluster" for an empty name.
func Named(cluster string) string {
	if cluster == "" {
		return "no cluster"
	}
	return fmt.Sprintf("cluster %q", cluster)
}
