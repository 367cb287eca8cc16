package setup

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// RunAgainLater is the value of Change.To in a note about an object that cannot be removed now, because a node does not answer or the
// cluster has no quorum.
const RunAgainLater = "later"

// Undo returns the steps that remove the pager and what `quorate setup` has installed. If nodes do not answer or the cluster has no quorum,
// the steps remove what they can. They keep objects that quorate has not created, or that something else still uses.
func Undo(e *op.Env) []engine.Step {
	return []engine.Step{undoPager(e), undoExporter(e), undoAccess(e)}
}

// UndoPager returns the steps that remove the pager. The Debian packages stay installed.
func UndoPager(e *op.Env) []engine.Step { return []engine.Step{undoPager(e)} }

// postponedRemoval returns a note for the plan that an object cannot be removed now, because of err.
func postponedRemoval(node, path, text string, err error) []engine.Change {
	return []engine.Change{{
		Node: node, Text: text + " cannot be removed now", Path: path, To: RunAgainLater, Action: engine.Noop, Note: err.Error(),
	}}
}

// A planFunc is the Plan function of a step.
type planFunc = func(context.Context) ([]engine.Change, error)

// planRemoval returns a Plan function that calls f for each node. If f fails for a node, the error becomes a note in the plan, so that the
// object is still removed from the other nodes.
func planRemoval(e *op.Env, path string, f func(o *op.Op, node string) ([]engine.Change, error)) planFunc {
	return e.PlanEach(e.Names(), func(o *op.Op, node string) ([]engine.Change, error) {
		changes, err := f(o, node)
		if err != nil {
			return postponedRemoval(node, path, "the "+path, err), nil
		}
		return changes, nil
	})
}

// withClusterFiles returns a Plan function that appends the removal of files in /etc/pve to the changes of ofNodes. With --nodes the files
// stay, because the other nodes still need them.
func withClusterFiles(e *op.Env, ofNodes planFunc, text string, paths ...string) planFunc {
	return e.Plan(func(o *op.Op) ([]engine.Change, error) {
		changes, err := ofNodes(o.Ctx)
		if err != nil || e.SomeNodes {
			return changes, err
		}

		path := "files" + paths[0]
		m, err := o.Cluster()
		var found []string
		if err == nil {
			found, err = o.Existing(m.Node, paths...)
		}

		switch {
		case err != nil:
			return append(changes, postponedRemoval("", path, text, err)...), nil
		case len(found) == 0:
			return changes, nil
		case !m.Serves():
			return append(changes, postponedRemoval("", path, text, errors.New("the cluster has no quorum"))...), nil
		}
		return append(changes, o.Remove("", path, text, func(o *op.Op) error { return o.Run(m.Node, nodes.RemoveFile(found...)) })), nil
	})
}
