package steps

import (
	"context"
	"net/netip"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/internal/repair"
	"github.com/quorate/quorate/provision/internal/setup"
)

// An Env is what the steps of one run share: the cluster file (Spec), the connections (Nodes), the [Flags], and the machine that runs
// quorate (Files, Program).
type Env op.Env

// Files are the files on the machine that runs quorate.
type Files = op.Files

// Flags are the flags of apply that change the steps.
type Flags = op.Flags

// PagerFlags are the flags of `quorate pager install` whose values are stored in the cluster. An empty field keeps the stored value.
type PagerFlags = op.PagerFlags

// shared converts the pointer e to the internal type that the steps use. It does not copy the Env.
func (e *Env) shared() *op.Env { return (*op.Env)(e) }

// Connect checks that all nodes answer. After an interrupted run, a node can still be joining: its API restarts and refuses the old login.
// If patient is true, Connect waits for a node in this state.
func (e *Env) Connect(ctx context.Context, patient bool) error {
	return e.shared().Connect(ctx, patient)
}

// State reads the state of the cluster from a node with quorum.
func (e *Env) State(ctx context.Context) (cluster.State, error) {
	return e.shared().State(ctx)
}

// AnswerAt checks from a node whether an address is in use. It returns how the address answers, such as "a ping" or "on port 22", or "" if
// nothing answers.
func (e *Env) AnswerAt(ctx context.Context, node string, address netip.Addr) (string, error) {
	return repair.AnswerAt(&op.Op{Env: e.shared(), Ctx: ctx}, node, address)
}

// WaitForOldNetwork waits until the nodes have restored their old networks, if an interrupted run has left timers for that. Without this
// wait, a plan would be based on the network that is about to be removed.
func (e *Env) WaitForOldNetwork(ctx context.Context, report func(text string)) error {
	return build.WaitForOldNetwork(ctx, e.shared(), report)
}

// IsSecure reports whether the exporters require TLS and a login after this run.
func (e *Env) IsSecure(ctx context.Context) (bool, error) {
	return setup.IsSecure(ctx, e.shared())
}
