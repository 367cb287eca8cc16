package build

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Network returns the step that sets addresses, bridges and MTUs, one node after the other. All changes of a node are activated together. A
// timer on the node restores the old network if the node cannot be reached afterwards.
func Network(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "network",
		Title:  "addresses, bridges and MTUs",
		Unused: len(nodesWithNICs(e)) == 0,
		Resume: e.Do(resumeNetwork),
		Plan:   e.PlanEach(nodesWithNICs(e), planNetwork),

		PartialPlan: true,
	}
}

// nodesWithNICs returns the nodes on which apply configures at least one NIC. A NIC with `unmanaged: true` does not count.
func nodesWithNICs(e *op.Env) []string {
	var names []string
	for _, n := range e.Want().Nodes {
		for _, nic := range n.NICs {
			if !nic.Unmanaged {
				names = append(names, n.Name)
				break
			}
		}
	}
	return names
}

// isRestoring returns whether a timer of an interrupted run is going to restore the old network of a node.
func isRestoring(o *op.Op, node string) (bool, error) {
	return op.ActiveFrom(o.Run(node, nodes.RestoreArmed()))
}

// resumeNetwork waits until no node has a timer that restores its old network.
func resumeNetwork(o *op.Op) error {
	for _, n := range nodesWithNICs(o.Env) {
		restoring, err := isRestoring(o, n)
		if err == nil && restoring {
			err = waitForRestore(o, n)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func waitForRestore(o *op.Op, node string) error {
	what := node + " to restore its old network after an interrupted change"
	return o.Wait(what, nodes.DeadManTime+op.AnswerLimit, func(o *op.Op) (bool, string, error) {
		restoring, err := isRestoring(o, node)
		return !restoring, fmt.Sprintf("this takes up to %s", nodes.DeadManTime), err
	})
}

// WaitForOldNetwork waits until the nodes have restored their old networks, if an interrupted run has left timers for that. Without this
// wait, a plan would be based on the network that is about to be removed.
func WaitForOldNetwork(ctx context.Context, e *op.Env, report func(text string)) error {
	o := &op.Op{Env: e, Ctx: ctx, Report: engine.Reporter{Send: func(e engine.Event) { report(e.Text) }}}
	for _, n := range nodesWithNICs(o.Env) {
		// Ignore an error, so that it does not stop a run without the step "network". If that step runs, it checks the timer again.
		if restoring, err := isRestoring(o, n); err != nil || !restoring {
			continue
		}
		if err := waitForRestore(o, n); err != nil {
			return err
		}
	}
	return nil
}

// planNetwork plans the changes of the interfaces of a node, and their activation as the last change.
func planNetwork(o *op.Op, node string) ([]engine.Change, error) {
	all, err := op.From(o, node, pve.Interfaces(node).ByName)
	if err != nil {
		return nil, err
	}
	restoring, err := isRestoring(o, node)
	if err != nil {
		return nil, err
	}
	staged, err := o.ReadFile(node, "/etc/network/interfaces.new")
	if err != nil {
		return nil, err
	}

	p := &networkPlan{Env: o.Env, node: node, all: all, staged: staged != "", refused: pve.Network(all).Refused()}
	if restoring {
		p.changes = append(p.changes, engine.Change{
			Node: node, Path: "dead-man-switch", Action: engine.Noop, Text: "an earlier change of the network was interrupted",
			Note: fmt.Sprintf("apply first waits until the node has restored its old network, at most %s", nodes.DeadManTime),
		})
	}
	n, _ := o.Spec.Node(node)
	for _, name := range slices.Sorted(maps.Keys(n.NICs)) {
		if net, ok := o.Want().Networks[name]; ok && !n.NICs[name].Unmanaged {
			p.planNIC(name, net, n.NICs[name])
		}
	}

	if !p.staged && !slices.ContainsFunc(p.changes, engine.Change.Writes) {
		return p.changes, nil
	}
	c := engine.Change{
		Node: node, Text: "activate the new network configuration", Path: "network", From: "as it was", To: "active",
		Action: engine.Update, Risk: engine.Medium,
		Do: o.Do(func(o *op.Op) error { return activateNetwork(o, node) }),
	}
	if p.staged {
		c.From = "staged"
		c.Note = "this also activates the other changes in /etc/network/interfaces.new"
	}
	return append(p.changes, c), nil
}

// activateNetwork activates the staged network configuration of a node, with a timer that restores the old one.
func activateNetwork(o *op.Op, node string) error {
	old, err := o.Output(node, nodes.ReadFile("/etc/network/interfaces"))
	if err != nil {
		return err
	}
	o.Keep(node+"-interfaces", old)
	guard, err := nodes.ArmDeadMan(o.Ctx, o.Nodes.Shell(node))
	if err != nil {
		return err
	}

	err = o.Start(node, "PUT", "/nodes/"+node+"/network", nil)
	if err == nil {
		err = waitForNetworks(o, node)
	}
	if err != nil {
		return op.Advise(err, node, "the node restores its old network after %s", nodes.DeadManTime)
	}
	return guard.Release(o.Ctx)
}

// waitForNetworks waits until the API of a node answers, and the node reaches another node in each of its networks. It gives up after half
// of DeadManTime, well before the timer on the node restores the old network.
func waitForNetworks(o *op.Op, node string) error {
	return o.Wait(node+" to answer on all its networks", nodes.DeadManTime/2, func(o *op.Op) (bool, string, error) {
		if err := o.Answers(node); err != nil {
			return false, "", err
		}
		n, _ := o.Spec.Node(node)
		for _, network := range slices.Sorted(maps.Keys(n.NICs)) {
			if problem, err := reachabilityProblem(o, node, network); err != nil || problem != "" {
				return false, problem, err
			}
		}
		return true, "", nil
	})
}

// reachabilityProblem describes why a node reaches none of the other nodes in a network. It returns "" if the node reaches one, or if no
// other node has its address in this network yet.
func reachabilityProblem(o *op.Op, node, network string) (problem string, err error) {
	for _, other := range o.Want().Nodes {
		nic, exists := other.NICs[network]
		if other.Name == node || !exists {
			continue
		}

		// The other node pings its own address, which shows whether the address is configured.
		configured, err := o.Pings(other.Name, nic.Address)
		if err != nil { // go on, because one of the remaining nodes may answer
			problem = fmt.Sprintf("it is not known whether %s has its address in network %s: %v", other.Name, network, err)
			continue
		}
		if !configured {
			continue // the other node does not have this address yet
		}

		if reached, err := o.Pings(node, nic.Address); err != nil || reached {
			return "", err
		}
		if nodes.NeighborAnswers(o.Ctx, o.Nodes.Shell(node), nic.Address).Or(false) { // the link works, and only a firewall blocks the ping
			return "", nil
		}
		problem = fmt.Sprintf("%s does not reach %s at %s in network %s (check the cable, the switch and the VLAN)",
			node, other.Name, nic.Address, network)
	}
	return problem, nil
}
