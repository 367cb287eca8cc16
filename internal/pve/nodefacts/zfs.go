package nodefacts

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A ZFSPool is an imported pool.
type ZFSPool struct {
	Name  string `json:"name"`
	State string `json:"state"` // online, degraded, suspended, faulted, …
}

// ZFSPools returns the fact of `zpool list`. Each node is asked, because the pool from which it boots need not be a storage.
func ZFSPools() Fact[[]ZFSPool] {
	return Fact[[]ZFSPool]{
		Key:        keyOfZFSPools,
		Name:       "ZFS pools",
		Lane:       OfDisks,
		Every:      5 * time.Minute,
		Read:       readZFSPools,
		EveryAfter: zfsInterval,
	}
}

// zfsInterval is short while a pool has a fault, so that its repair shows soon. It is long for a node without pools, unless one may still
// be imported: a storage needs it, or the node has booted within a day.
func zfsInterval(n Node, pools []ZFSPool) time.Duration {
	_, hasStorage := n.Storages["zfspool"]
	hasJustBooted := n.Uptime > 0 && time.Duration(n.Uptime)*time.Second < day

	switch {
	case slices.ContainsFunc(pools, func(p ZFSPool) bool { return p.State != "online" }):
		return faultInterval
	case len(pools) == 0 && !hasStorage && !hasJustBooted:
		return time.Hour
	}
	return 0
}

func readZFSPools(ctx context.Context, api pve.API, node string, last []ZFSPool) (pools []ZFSPool, err error) {
	rows, err := pve.Read[[]struct{ Name, Health pve.Text }](ctx, api, pve.NodePath(node, "disks/zfs"))
	if pve.IsKind(err, pve.Server) && len(last) == 0 && lacksZFS(err.Error()) {
		return nil, nil
	}

	for _, row := range rows {
		if row.Name != "" && row.Health != "" {
			pools = append(pools, ZFSPool{Name: string(row.Name), State: strings.ToLower(string(row.Health))})
		}
	}
	return pools, err
}

// lacksZFS reports whether an error of the list can mean that the node has no ZFS: it lacks the programs, or zpool fails, as it does
// without the kernel module.
func lacksZFS(text string) bool {
	return strings.Contains(text, "zfsutils-linux not installed") || strings.HasSuffix(text, "failed: exit code 1")
}
