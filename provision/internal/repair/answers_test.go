package repair

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// slowNodes need 40 s for each command.
type slowNodes struct{ nodes.Set }

func (s slowNodes) Shell(string) nodes.Shell { return s }

func (slowNodes) Run(ctx context.Context, _ nodes.Command) (nodes.Output, error) {
	select {
	case <-ctx.Done():
		return nodes.Output{}, ctx.Err()
	case <-time.After(40 * time.Second):
		return nodes.Output{}, nil
	}
}

func TestASlowCephGetsMoreTimeInTheSecondAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &op.Env{Nodes: slowNodes{}}
		verifyByState(e, nil)
		ceph := cephop.Shell{Op: &op.Op{Env: e, Ctx: t.Context()}, Node: "pve1"}
		if err := ceph.Purge(2); !nodes.Passing(err) {
			t.Errorf("the engine would not repeat the step after %v", err)
		}
		if err := ceph.Purge(2); err != nil {
			t.Error(err)
		}
	})
}
