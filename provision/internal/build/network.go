package build

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Network returns the step that sets bonds, bridges, addresses and MTUs, one node after the other. All changes of a node are activated
// together. A timer on the node restores the old network unless the new one passes its tests.
func Network(e *op.Env) engine.Step {
	step := &networkStep{}
	return engine.Step{
		Name:   "network",
		Title:  "addresses, bridges and MTUs",
		Unused: len(nodesWithNICs(e)) == 0,
		Resume: e.Do(resumeNetwork),
		Plan:   e.PlanEach(nodesWithNICs(e), step.plan),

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

// plan plans the changes of the interfaces of a node, and their activation as the last change.
func (s *networkStep) plan(o *op.Op, node string) ([]engine.Change, error) {
	const pending = "whether the configuration that was compared is active"
	unfinished, err := planUnfinished(o, node)
	if err := o.SkipUnreadable(err, pending); err != nil || unfinished != nil {
		return unfinished, err
	}
	leftover, err := planBootRestore(o, node)
	if err := o.SkipUnreadable(err, pending); err != nil {
		return nil, err
	}
	all, err := op.From(o, node, pve.Interfaces(node).ByName)
	if err != nil {
		return nil, err
	}

	n, _ := o.Spec.Node(node)
	p := &networkPlan{
		Env: o.Env, step: s, node: node, want: n, file: o.Spec.Wiring(n),
		before: maps.Clone(all), all: all, refused: pve.Network(all).Refused(),
	}
	p.planInterfaces()
	if !slices.ContainsFunc(p.changes, engine.Change.Writes) {
		return slices.Concat(leftover, p.changes), nil
	}

	activation, err := p.planActivation(o)
	if err := o.SkipUnreadable(err, "whether apply can activate the changes"); err != nil {
		return nil, err
	}
	return append(slices.Concat(leftover, p.changes), activation), nil
}

// planActivation returns the change that activates all others, with its effect on the running node.
func (p *networkPlan) planActivation(o *op.Op) (c engine.Change, err error) {
	c = engine.Change{
		Node: p.node, Text: "activate the new network configuration", Path: "network", From: "as it was", To: "active",
		Action: engine.Update, Risk: engine.Medium,
		Effect: &engine.Effect{CutsOff: true, Bridges: p.bridges(), ReliesOn: []string{"join"}},
		Do:     o.Do(p.activate),
	}
	if p.links, err = nodes.ReadLinks(o.Ctx, o.Nodes.Shell(p.node)); err != nil {
		return c, err
	}
	c.Effect.CutsOff = slices.ContainsFunc(p.touched(), p.links.IsUsed)

	if why, err := p.addressRefusal(o); err != nil {
		return c, err
	} else if why != "" {
		return op.Forbidden(c, why), nil
	}
	if c, err = p.checkGuests(o, c); err != nil || !c.Writes() {
		return c, err
	}
	if c = p.checkOfflineNodes(c); !c.Writes() {
		return c, nil
	}
	if c, err = p.checkWatchdog(o, c); err != nil || !c.Writes() {
		return c, err
	}
	return p.afterTasks(o, c)
}

// afterTasks makes the activation c wait for the tasks that it could break, and names those that run now.
func (p *networkPlan) afterTasks(o *op.Op, c engine.Change) (engine.Change, error) {
	if !c.Effect.CutsOff || slices.Contains(p.Accept, operation.AcceptTasks) {
		return c, nil
	}
	c.Busy = func(ctx context.Context) (string, error) { return p.runningTasks(&op.Op{Env: p.Env, Ctx: ctx}) }

	tasks, err := p.runningTasks(o)
	if tasks != "" {
		c.Note = strings.TrimPrefix(c.Note+"; apply first waits for "+tasks, "; ")
	}
	return c, err
}

// runningTasks names the tasks of the node, such as a backup, and all migrations, because a task does not show its target.
func (p *networkPlan) runningTasks(o *op.Op) (string, error) {
	tasks, err := o.Operation().ClusterTasks(o.Ctx, p.node)
	var names []string
	for _, t := range tasks {
		canBreak := t.Node == p.node || operation.IsMigration(t)
		if canBreak && t.Runs() && !operation.IsHarmless(t) && !slices.Contains(p.Offline, t.Node) {
			names = append(names, "the task "+t.String())
		}
	}
	return strings.Join(names, ", "), err
}

// bridges returns the bridges that the node has after the changes.
func (p *networkPlan) bridges() []string {
	return slices.DeleteFunc(p.all.Names(), func(name string) bool { return p.all[name].Kind != "bridge" && p.all[name].Kind != "OVSBridge" })
}

// addressRefusal returns why no change may be activated if Proxmox VE would delete an address that the cluster file need not name.
func (p *networkPlan) addressRefusal(o *op.Op) (string, error) {
	text, err := o.ReadFile(p.node, nodes.InterfacesFile)
	name, address := pve.LostAddress(text)
	if name == "" {
		return "", err
	}
	return fmt.Sprintf("%s has several addresses in %s, and Proxmox VE would delete %s; keep one address line, and write each other one as "+
		"`up ip address add ADDRESS dev %[1]s`", name, nodes.InterfacesFile, address), err
}
