package build

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// timerTimeout is how long a run waits for the timer of an interrupted one.
const timerTimeout = nodes.DeadManTime + op.AnswerLimit

// isRestoring returns whether a timer is going to restore the old network of a node.
func isRestoring(o *op.Op, node string) (bool, error) {
	return op.ActiveFrom(o.Run(node, nodes.RestoreArmed()))
}

// resumeNetwork waits until no node has a timer that restores its old network.
func resumeNetwork(o *op.Op) error {
	restoring, err := restoringNodes(o)
	if err != nil {
		return err
	}
	return waitForRestores(o, restoring)
}

// restoringNodes returns the nodes whose timer runs. Beside an error, it returns those that it could read.
func restoringNodes(o *op.Op) (restoring []string, err error) {
	names := slices.DeleteFunc(nodesWithNICs(o.Env), func(node string) bool { return slices.Contains(o.Offline, node) })
	runs, err := parallel.Map(names, func(node string) (bool, error) { return isRestoring(o, node) })
	for i, node := range names {
		if runs[i] {
			restoring = append(restoring, node)
		}
	}
	return restoring, err
}

func waitForRestores(o *op.Op, names []string) error {
	for _, node := range names {
		if err := waitForRestore(o, node); err != nil {
			return err
		}
	}
	return nil
}

func waitForRestore(o *op.Op, node string) error {
	return o.Wait(node+" to restore its old network", timerTimeout, func(o *op.Op) (bool, string, error) {
		restoring, err := isRestoring(o, node)
		return !restoring, "a change of the network was not finished", err
	})
}

// WaitForOldNetwork waits until the nodes have restored their old networks, if an interrupted run has left timers for that. Without this
// wait, a plan would be based on the network that is about to be removed.
func WaitForOldNetwork(ctx context.Context, e *op.Env, report func(text string)) error {
	o := &op.Op{Env: e, Ctx: ctx, Report: operation.Reporter{Send: func(e ui.Event) { report(e.Text) }}}
	// Ignore an error, so that it does not stop a run without the step "network". If that step runs, it checks the timer again.
	restoring, _ := restoringNodes(o)
	return waitForRestores(o, restoring)
}

// planUnfinished returns the only change of a node whose network has an unfinished change, or nil. The API then shows a configuration
// that is not active or does not stay, so no interface can be planned.
func planUnfinished(o *op.Op, node string) ([]engine.Change, error) {
	restoring, err := isRestoring(o, node)
	if err != nil {
		return nil, err
	}
	if restoring {
		return []engine.Change{{
			Node: node, Path: "dead-man-switch", Action: engine.Update, Text: "wait until the node has restored its old network",
			Note: fmt.Sprintf("a change of the network was not finished; plan again in %s to see what is left", nodes.DeadManTime),
			Do:   o.Do(func(o *op.Op) error { return waitForRestore(o, node) }),
		}}, nil
	}

	pending, err := nodes.ReadPendingNetwork(o.Ctx, o.Nodes.Shell(node))
	if err != nil || pending == "" {
		return nil, err
	}
	return []engine.Change{{
		Node: node, Path: "network", From: "staged", To: "active", Action: engine.Forbidden,
		Text: "compare the network with the file", Note: pendingRefusal(pending),
	}}, nil
}

// pendingRefusal returns why the network of a node with a pending configuration is not changed.
func pendingRefusal(difference string) string {
	return fmt.Sprintf("%s has changes that apply did not write (%s); %s. --target runs other steps without that",
		nodes.PendingInterfacesFile, difference, nodes.ResolvePendingNetwork)
}

// planBootRestore removes the restore at the next boot. It is left if a person has stopped the timer to keep the new network.
func planBootRestore(o *op.Op, node string) ([]engine.Change, error) {
	isLeft, err := nodes.RestoresAtBoot(o.Ctx, o.Nodes.Shell(node))
	if err != nil || !isLeft {
		return nil, err
	}

	c := o.Remove(node, "dead-man-switch", nodes.RestoreDropIn, func(o *op.Op) error {
		return o.Run(node, nodes.Change("rm", "-f", nodes.RestoreDropIn))
	})
	c.Note = "the next boot would restore the network from before an unfinished change"
	return []engine.Change{c}, nil
}
