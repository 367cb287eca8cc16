package build

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Network returns the step that sets bonds, bridges, addresses and MTUs, one node after the other. All changes of a node are activated
// together. A timer on the node restores the old network if the node cannot be reached afterwards.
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

// nodesWithNICs returns the nodes on which apply configures a bond, a bridge or a NIC. A NIC with `unmanaged: true` does not count.
func nodesWithNICs(e *op.Env) []string {
	var names []string
	for _, n := range e.Want().Nodes {
		isManaged := func(nic spec.NIC) bool { return !nic.Unmanaged }
		if hasWiring(n) || slices.ContainsFunc(slices.Collect(maps.Values(n.NICs)), isManaged) {
			names = append(names, n.Name)
		}
	}
	return names
}

func hasWiring(n spec.Node) bool { return len(n.Bonds)+len(n.Bridges) > 0 }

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
	o := &op.Op{Env: e, Ctx: ctx, Report: operation.Reporter{Send: func(e ui.Event) { report(e.Text) }}}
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

// The network configuration of a node, and the one that waits to be activated.
const (
	interfacesFile = "/etc/network/interfaces"
	stagedFile     = interfacesFile + ".new"
)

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
	staged, err := o.ReadFile(node, stagedFile)
	if err != nil {
		return nil, err
	}

	n, _ := o.Spec.Node(node)
	p := &networkPlan{
		Env: o.Env, node: node, want: n, file: o.Spec.Wiring(n),
		before: maps.Clone(all), all: all, staged: staged != "", refused: pve.Network(all).Refused(),
	}
	if restoring {
		p.changes = append(p.changes, engine.Change{
			Node: node, Path: "dead-man-switch", Action: engine.Noop, Text: "an earlier change of the network was interrupted",
			Note: fmt.Sprintf("apply first waits until the node has restored its old network, at most %s", nodes.DeadManTime),
		})
	}
	p.planInterfaces()

	if !p.staged && !slices.ContainsFunc(p.changes, engine.Change.Writes) {
		return p.changes, nil
	}
	c := engine.Change{
		Node: node, Text: "activate the new network configuration", Path: "network", From: "as it was", To: "active",
		Action: engine.Update, Risk: engine.Medium,
		Do: o.Do(p.activate),
	}
	if p.staged {
		c.From = "staged"
		c.Note = "this also activates the other changes in " + stagedFile
	}

	for _, refusal := range []func(*op.Op) (string, error){p.addressRefusal, p.fenceRefusal} {
		why, err := refusal(o)
		if err != nil {
			return nil, err
		}
		if why != "" {
			return append(p.changes, op.Forbidden(c, why)), nil
		}
	}
	return append(p.changes, c), nil
}

// addressRefusal returns why no change may be activated if Proxmox VE would delete an address that the cluster file need not name.
func (p *networkPlan) addressRefusal(o *op.Op) (string, error) {
	text, err := o.ReadFile(p.node, interfacesFile)
	name, address := pve.LostAddress(text)
	if name == "" {
		return "", err
	}
	return fmt.Sprintf("%s has several addresses in %s, and Proxmox VE would delete %s; keep one address line, and write each other one as "+
		"`up ip address add ADDRESS dev %[1]s`", name, interfacesFile, address), err
}
