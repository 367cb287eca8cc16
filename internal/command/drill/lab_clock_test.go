package drill

import (
	"context"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A slowReset is a set of nodes on a busy machine: the reset of a node takes real time.
type slowReset struct{ nodes.Set }

func (s slowReset) Shell(node string) nodes.Shell { return slowResetShell{s.Set.Shell(node)} }

type slowResetShell struct{ nodes.Shell }

func (s slowResetShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if c.String() == nodes.ResetNode().String() {
		time.Sleep(200 * time.Millisecond)
	}
	return s.Shell.Run(ctx, c)
}

func TestSimulatedTimeWaitsForTheReset(t *testing.T) {
	testkit.Slow(t)
	w := newGuestLab(t, pvesim.V93)
	w.Cluster.Nodes = slowReset{w.Cluster.Nodes}
	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
	if err != nil {
		t.Fatal(err)
	}
	if got := r.after(phaseOffline); got == nil || got.Duration() != 6*time.Second {
		t.Errorf("the node is offline after %v, want 6s", got)
	}
}
