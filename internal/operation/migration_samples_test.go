package operation

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// hangingShells are nodes on which no command ends.
type hangingShells struct{ nodes.Set }

func (hangingShells) Shell(string) nodes.Shell { return hangingShell{} }

type hangingShell struct{ nodes.Shell }

func (hangingShell) Run(ctx context.Context, _ nodes.Command) (nodes.Output, error) {
	<-ctx.Done()
	return nodes.Output{}, ctx.Err()
}

func TestAnExporterThatHangsLeavesTimeForTheTaskLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), progressLimit)
		defer cancel()
		sampler := newMigrationSampler(&Cluster{Nodes: hangingShells{}, Clock: wait.WallClock{}})
		for vmid := 100; vmid < 104; vmid++ {
			if _, found := sampler.sample(ctx, vmid, pve.Task{Node: "pve1"}); found || ctx.Err() != nil {
				t.Fatalf("VM %d: found %t, %v", vmid, found, ctx.Err())
			}
		}
	})
}
