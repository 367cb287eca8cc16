package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// sharedMemory returns the fact of the bytes that KSM saves on a node. Its guests count these bytes, and the node does not. Only a node
// whose history lacks the cache of ZFS is asked.
func sharedMemory(caches *Values[map[string]history]) Fact[int64] {
	return Fact[int64]{
		Name:  "the shared memory",
		Lane:  InProxy,
		Every: 10 * time.Minute, // less than NodeMemoryLow waits
		Wanted: func(n Node) bool { // the Reader has its lock
			for _, last := range caches.byNode {
				if last.Value[n.Name].IsNotRecorded {
					return true
				}
			}
			return false
		},
		Unwanted: "the history of the node has the cache of ZFS, or is not read yet",
		Read: func(ctx context.Context, api pve.API, node string, _ int64) (int64, error) {
			status, err := pve.Read[struct {
				KSM struct{ Shared pve.Int }
			}](ctx, api, pve.NodePath(node, "status"))
			return status.KSM.Shared.V, err
		},
	}
}
