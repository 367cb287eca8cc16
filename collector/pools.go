package collector

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	poolsReadAt = NewGauge("quorate_pools_read_timestamp_seconds",
		"Time at which all ZFS pools and thin pools of the node were read. Absent if some could not be read.", "node")
	poolsComplete = NewGauge("quorate_pools_complete",
		"1 if all local pools were read, the node has run for 5 minutes, and all its ZFS and LVM-thin storages are available. Else absent. "+
			"A pool that is then not reported was removed.", "node")
	zfsPoolState = NewGauge(metricname.ZFSPoolState,
		"The state of an imported ZFS pool, as in `zpool status`: online, degraded, suspended, faulted and others. Always 1.",
		"node", "pool", "state")
	thinPoolMetadata = NewGauge(metricname.ThinPoolMetadataRatio,
		"Used part of the metadata of an LVM thin pool. It can be full while the pool has free space for data.", "node", "pool")
	thinPoolFailed = NewGauge(metricname.ThinPoolFailed,
		"1 if an LVM thin pool has failed, or if its metadata is read-only or needs a repair, else 0.", "node", "pool")
)

// PoolsSpec returns the collector of the node's ZFS pools and LVM thin pools.
func PoolsSpec() Spec {
	return Spec{
		Name: "pools", Scope: Node, On: true,
		Help:     "ZFS pools and LVM thin pools of this node, read every minute, and its root file system.",
		Families: []*Family{rootFailed, poolsReadAt, zfsPoolState, thinPoolMetadata, thinPoolFailed},
		Has:      func(s Sources) bool { return s.Pools != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			pools, err := s.Pools(ctx)
			m.addRoot(pools.Node, pools.Root)
			if err == nil && !pools.ReadAt.IsZero() {
				m.Add(poolsReadAt, float64(pools.ReadAt.Unix()), pools.Node)
			}

			for _, p := range pools.ZFS {
				m.Add(zfsPoolState, 1, pools.Node, p.Name, p.State)
			}
			for _, p := range pools.Thin {
				m.Add(thinPoolFailed, boolean(p.Failed), pools.Node, p.Name)
				if p.MetadataTotal > 0 {
					m.Add(thinPoolMetadata, float64(p.MetadataUsed)/float64(p.MetadataTotal), pools.Node, p.Name)
				}
			}
			return err
		},
	}
}

// poolsSettleTime is how long after a boot the list of pools counts as incomplete. During that time pools are still being imported, and
// Proxmox VE can still show the storage status from before the boot.
const poolsSettleTime = 5 * time.Minute

// hasAllPools reports whether f has all ZFS pools and thin pools that the node should have. If it does, a pool that is not listed was
// removed on purpose. A damaged pool is often not listed after a boot either. Its storage is then not available, so the function checks the
// storages too.
func (f Facts) hasAllPools(node string, uptime time.Duration) bool {
	if _, read := f.One(poolsReadAt.Name); !read || uptime < poolsSettleTime {
		return false
	}

	up := f.By(metricname.PVEUp, "id")
	listed := false
	for s := range f.Each(pveStorageInfo.Name) {
		if s.Label("node") != node {
			continue
		}
		listed = true
		isPool := s.Label("plugintype") == "zfspool" || s.Label("plugintype") == "lvmthin"
		if isPool && up[s.Label("id")] != 1 {
			return false
		}
	}

	// If the exporter uses the API but the API lists no storage of the node, the storages could not be checked.
	_, hasAPI := f.By(metricname.SourceUp, "source")["pve"]
	return listed || !hasAPI
}
