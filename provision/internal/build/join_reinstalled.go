package build

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// A new installation of a member needs more than a join: its old monitor, keys and flag noout must go. Only `quorate node add` does that.

// forbidReinstalled returns the join c as a refusal that names `quorate node add`. sign is what shows that the node was a member.
func forbidReinstalled(o *op.Op, c engine.Change, sign string) engine.Change {
	n, _ := o.Spec.Node(c.Node)
	c.Text = "join the cluster"
	command := "quorate node add " + n.Management.String()
	if file := o.Spec.File(); file != "" {
		command += " -f " + file
	}
	return op.Forbidden(c, sign+", but the machine is in no cluster. If it was installed again, run `"+command+"`, "+
		"which keeps its OSDs and guests")
}

// isOutside returns whether a node is in no cluster, and has no task that joins one. It reads the tasks first, so that a join that ends
// between the two reads is not missed.
func isOutside(o *op.Op, node string) (bool, error) {
	tasks, err := op.OfNode(o, node, pve.RunningTasks)
	if err != nil || slices.ContainsFunc(tasks, func(t pve.Task) bool { return t.Type == "clusterjoin" }) {
		return false, err
	}
	own, err := o.ClusterAt(node)
	return err == nil && own.Name == "", err
}

// planOutsider plans for a node that the cluster m lists, but for which isOutside is true. Waiting for it cannot help. c is the change that
// removes the node and joins it again.
func planOutsider(o *op.Op, m pve.Members, c engine.Change) ([]engine.Change, error) {
	// A node writes its certificate into /etc/pve of the cluster at the end of its join.
	certificate, err := o.Existing(m.Node, pve.DefaultFilesRoot+"/nodes/"+c.Node+"/pve-ssl.pem")
	if err != nil {
		return nil, err
	}

	wasMember := len(certificate) > 0
	switch {
	case wasMember && m.Quorate: // `node add` needs quorum
		return []engine.Change{forbidReinstalled(o, c, "the node was a member")}, nil
	case o.RepairJoin:
		lost, err := lostConfiguration(o, m.Node, c.Node)
		if err != nil {
			return nil, err
		}
		if c = lost.forbidKeyLoss(o.Env, c); !c.Writes() {
			return []engine.Change{c}, nil
		}
		return forbidIfHAWouldReset(o, m, c)
	}
	c.Text = "join the cluster"
	return []engine.Change{op.Forbidden(c, "the cluster lists the node, but the machine is in no cluster, and no join runs; "+
		"if the node has no guests, run `quorate provision apply --target join --repair-join`")}, nil
}

// forbidJoinsWithOldMonitor forbids each new join of a node of which Ceph still has a monitor, as after `pvecm delnode`. The later steps
// would take that monitor for a working one, and wait for it.
func forbidJoinsWithOldMonitor(o *op.Op, changes []engine.Change) error {
	if !slices.ContainsFunc(changes, isNewJoin) {
		return nil
	}
	m, err := o.Cluster()
	if err != nil || m.Name == "" {
		return err
	}
	_, monitors, err := cephop.Node(o)
	if err != nil {
		return err
	}

	for i, c := range changes {
		if _, hasMonitor := monitors[c.Node]; hasMonitor && isNewJoin(c) {
			changes[i] = forbidReinstalled(o, c, "Ceph has a monitor of this node")
		}
	}
	return nil
}
