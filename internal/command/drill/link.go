package drill

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// LinkBudgets returns the names of the time limits that the budget of LinkDown can have.
func LinkBudgets() []string { return []string{phaseDown, phaseUp} }

// LinkDown blocks a corosync link of a node, and checks that the cluster stays together. The error is a *RefusedError if
// nothing was changed.
func LinkDown(
	ctx context.Context, c *operation.Cluster, node string, link int, budget operation.Budget, accept ...string,
) (*DrillReport, error) {
	what := fmt.Sprintf("take link %d of %s down", link, node)
	c, s, unlock, err := c.Begin(ctx, fmt.Sprintf("drill network %s %d", node, link), what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	// Ignore the problems of Ceph and of the tested node. OfflineReasons and linkReasons check that node.
	isBlockingSubject := func(subject string) bool { return subject != node && !operation.IsCeph(subject) }
	reasons := slices.Concat(
		ownNodeReasons(c, s, node),
		operation.OfflineReasons(s, node),
		operation.ProblemReasons(s, accept, isBlockingSubject),
	)
	observer, err := c.Members(ctx, node)
	if err != nil {
		reasons.Add(operation.NoObserver, "no other node can observe the drill: %v", err)
	}
	if reasons == nil {
		reasons = slices.Concat(sshReasons(ctx, c, node), nftReasons(ctx, c, node), sshReasons(ctx, c, observer.Node))
	}

	if reasons == nil {
		links, err := c.ReadLinks(ctx, node)
		if err != nil {
			return nil, err
		}
		reasons = linkReasons(links, fmt.Sprint(link))
	}
	if err := operation.Refuse(what, reasons); err != nil {
		return nil, err
	}

	d := &drill{c: c, log: c.Log("drill"), accepted: accept}
	d.failure = failure{
		node:     node,
		text:     fmt.Sprintf("block the corosync traffic on link %d, for 10 minutes at most", link),
		commands: []nodes.Command{nodes.ArmDrillUndo(nodes.MendCorosync()), nodes.CutCorosync(link)},
		undo:     []nodes.Command{nodes.MendCorosync(), nodes.DisarmDrillUndo()},
	}
	d.report = &DrillReport{
		Drill:    "network",
		Cluster:  c.Name,
		What:     fmt.Sprintf("link %d of %s", link, node),
		Observer: observer.Node,
		Phases:   d.linkPhases(ctx, cluster.Link{Peer: node, Number: fmt.Sprint(link)}),
	}

	return d.runAndRecord(ctx, func() (*DrillReport, error) { return d.runShort(ctx, budget) })
}

// linkPhases returns the phases of a corosync link that goes down and comes back, as the observer node reports them.
func (d *drill) linkPhases(ctx context.Context, link cluster.Link) []Phase {
	isLinkInState := func(connected bool) bool {
		links, err := d.c.ReadLinks(ctx, d.report.Observer)
		return err == nil && slices.Contains(links, operation.CorosyncLink{Link: link, Connected: connected})
	}
	isDown := func() bool { return isLinkInState(false) }
	isUp := func() bool { return isLinkInState(true) }
	offline := func(m pve.Member) bool { return !m.Online.V }

	return []Phase{{
		Name:     phaseDown,
		Text:     "the link is down for the other nodes",
		Expected: "some seconds, corosync token timeout",
		Needed:   true,
		seen:     func(view) bool { return isDown() },
	}, {
		Name: "lost",
		Text: "a node left the cluster, although it has another link",
		Bad:  true,
		seen: func(v view) bool { return slices.ContainsFunc(v.Nodes, offline) },
	}, {
		Name:   phaseUp,
		Text:   "the link is up again",
		Needed: true,
		seen:   func(view) bool { return d.hasSeen(phaseDown) && isUp() },
	}}
}

// linkReasons returns the reasons to refuse blocking the link with this number. The link must exist and be connected, and each peer must
// also be connected on another link.
func linkReasons(links []operation.CorosyncLink, number string) (reasons operation.Reasons) {
	var numbers []string
	connected := map[string]bool{} // nodes that are connected on another link
	for _, l := range links {
		if !slices.Contains(numbers, l.Number) {
			numbers = append(numbers, l.Number)
		}
		if l.Number != number && l.Connected {
			connected[l.Peer] = true
		}
	}

	if !slices.Contains(numbers, number) {
		return operation.Because(operation.NoSuchLink, "corosync has no link %s on this node; its links are %v", number, numbers)
	}

	for _, l := range links {
		if l.Number == number && !l.Connected {
			reasons.Add(operation.LinkAlreadyDown, "%s is already disconnected on this link; repair the link first", l.Peer)
		}
		if l.Number == number && !connected[l.Peer] {
			reasons.Add(operation.LastLink,
				"%s is connected on no other link, so it would leave the cluster; repair its other links first", l.Peer)
		}
	}
	return reasons
}
