package build

import (
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// removeNode removes a node that did not finish its join. It refuses a node with guests, because the guests show that the node was a
// working member. The guests are read from another member, so this check also works if the node does not answer.
func removeNode(o *op.Op, m pve.Members, name string) error {
	guests, err := op.From(o, m.Node, pve.ReadGuests)
	if err != nil {
		return err
	}
	for _, g := range guests {
		if g.Node == name {
			return fmt.Errorf("%s has guests, such as %s: --repair-join works only for a node without guests", name, g)
		}
	}

	o.Report.Progress(name, "removing the node from the cluster")
	if !m.Quorate {
		if err := forceQuorum(o, m, name); err != nil {
			return err
		}
	}
	if err := o.Send(m.Node, "DELETE", "/cluster/config/nodes/"+name, nil); err != nil {
		return err
	}
	if err := o.Run(name, nodes.LeaveCluster()...); err != nil {
		return err
	}

	return o.Wait(name+" to answer as a single node", op.AnswerLimit, func(o *op.Op) (bool, string, error) {
		own, err := o.ClusterAt(name)
		return own.Name == "", "the node is still in cluster " + own.Name, err
	})
}

// forceQuorum restores the quorum of a cluster with one member after the failed join of a second node, whose vote is missing. It runs
// `pvecm expected 1`. To make that safe, it refuses if corosync.conf has a third node, and it first stops corosync on the new node.
func forceQuorum(o *op.Op, m pve.Members, name string) error {
	ring, err := op.From(o, m.Node, pve.ReadRing)
	if err != nil {
		return err
	}
	hasOnlyTheseTwo := len(ring) == 2 && ring[name].Name != "" && ring[m.Node].Name != ""
	if !hasOnlyTheseTwo {
		err := fmt.Errorf("%s has no quorum, and the cluster has %d nodes", m.Node, len(ring))
		return op.Advise(err, m.Node, "bring the other nodes online first: without quorum no node can be removed")
	}

	if err := o.Run(name, nodes.Change("systemctl", "stop", "corosync")); err != nil {
		return err
	}
	if err := o.Run(m.Node, nodes.Change("pvecm", "expected", "1")); err != nil {
		return err
	}

	return o.Wait("quorum on "+m.Node, op.QuorumLimit, func(o *op.Op) (bool, string, error) {
		now, err := o.ClusterAt(m.Node)
		return now.Quorate, "no quorum yet", err
	})
}
