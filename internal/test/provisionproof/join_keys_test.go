package provisionproof

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

func TestAJoinDeletesTheKeyOfBackupsOnlyIfThatIsAccepted(t *testing.T) {
	const key = "/etc/pve/priv/storage/pbs.enc"
	withKey := func(t *testing.T) *World {
		all := smallFile(t, pvesim.V93, 4, oneOSD, "")
		w := machinesFor(t, all, pvesim.V93)
		w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, "")
		apply(t, w)
		w.Spec = all
		w.Fake.RunCommand(4, "tee "+key, "secret\n")
		return w
	}

	for name, run := range map[string]command{"apply": applyWithWipe, "node add": addNode(4, 3, "")} {
		t.Run(name, func(t *testing.T) {
			w := withKey(t)
			refused(t, w, run, "pve4: cannot join the cluster", "the join deletes "+key, "--accept key-loss")
			expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
				s.Accept = []string{"key-loss"}
				return run(ctx, s)
			}, operation.ExitOK, "the join removes its backup encryption keys: "+key)
		})
	}

	t.Run("the cluster has the same key", func(t *testing.T) {
		w := withKey(t)
		w.Fake.RunCommand(1, "tee "+key, "secret\n")
		expect(t, w, plainApply, operation.ExitOK)
	})
}
