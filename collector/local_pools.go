package collector

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	poolsReadAt = NewGauge("quorate_pools_read_timestamp_seconds",
		"Time at which all ZFS pools, thin pools and md arrays of the node were read. Absent if some could not be read.", "node")
	poolsComplete = NewGauge("quorate_pools_complete",
		"1 if all local pools were read, the node has run for 5 minutes, and all its ZFS and LVM-thin storages are available. Else absent. "+
			"A pool that is then not reported was removed.", "node")
	zfsPoolState = NewGauge(metricname.ZFSPoolState,
		"The state of an imported ZFS pool, as in `zpool status`: online, degraded, suspended, faulted and others. Always 1.",
		"node", "pool", "state")
	zfsPoolFault = NewGauge("quorate_zfs_pool_fault",
		"0 if a ZFS pool is online, 2 if it is suspended, faulted or unavailable, and 1 in another state, such as degraded.", "node", "pool")
	thinPoolMetadata = NewGauge(metricname.ThinPoolMetadataRatio,
		"Used part of the metadata of an LVM thin pool. It can be full while the pool has free space for data.", "node", "pool")
	thinPoolFailed = NewGauge(metricname.ThinPoolFailed,
		"1 if an LVM thin pool has failed or lost a disk, or if its metadata is read-only or needs a repair, else 0.", "node", "pool")
	zfsPoolErrors = NewGauge(metricname.ZFSPoolErrors,
		"Errors in `zpool status`. For the types read, write and checksum: the highest counter of a device, since the import or "+
			"`zpool clear`. For the type data: damage that ZFS could not repair. Absent unless the pool is online or degraded.",
		"node", "pool", "type")
	localPoolFull = NewGauge(metricname.LocalPoolFull,
		"1 if a ZFS pool or an LVM thin pool has no space for new data, else 0.", "node", "pool")
	mdArrayState = NewGauge(metricname.MDArrayState,
		"The state of an md array: online, building (the first sync of a RAID 5), degraded, failed or inactive. Always 1.",
		"node", "pool", "state")
	rootUsedRatio = NewGauge(metricname.RootUsedRatio,
		"Used part of the root file system, as in `df`. It is 1 when only the blocks that are reserved for root are free.", "node")
)

// PoolsSpec returns the collector of the node's ZFS pools, LVM thin pools and md arrays.
func PoolsSpec() Spec {
	return Spec{
		Name: "pools", Scope: Node,
		Help: "ZFS pools, LVM thin pools and md arrays of this node, read every 15 s, and its root file system.",
		Families: []*Family{
			rootFailed, poolsReadAt, zfsPoolState, zfsPoolFault, zfsPoolErrors,
			thinPoolMetadata, thinPoolFailed, localPoolFull, mdArrayState, rootUsedRatio, zfsCache,
		},
		Has:     func(s Sources) bool { return s.Pools != nil },
		Lacks:   "no Proxmox VE on this machine: run the exporter on a node",
		Collect: collectLocalPools,
	}
}

func collectLocalPools(ctx context.Context, s Sources, m *Metrics) error {
	pools, err := s.Pools(ctx)
	if err == nil && !pools.ReadAt.IsZero() {
		m.Add(poolsReadAt, float64(pools.ReadAt.Unix()), pools.Node)
	}

	for _, p := range pools.ZFS {
		m.addZFSPool(p, pools.Node)
	}
	for _, p := range pools.Thin {
		m.addThinPool(p, pools.Node)
	}
	for _, a := range pools.Arrays {
		m.Add(mdArrayState, 1, pools.Node, a.Name, string(a.State))
	}

	if pools.ZFSCache.Known {
		m.Add(zfsCache, float64(pools.ZFSCache.Bytes), pools.Node)
	}

	m.addRoot(pools.Node, pools.Root)
	if root := pools.RootSpace; root.Size() > 0 {
		m.Add(rootUsedRatio, float64(root.Used)/float64(root.Size()), pools.Node)
	}
	return err
}

func (m *Metrics) addZFSPool(p hardware.ZFSPool, node string) {
	m.Add(zfsPoolState, 1, node, p.Name, p.State)
	m.Add(zfsPoolFault, boolean(p.State != "online")+boolean(cluster.IsZFSUnavailable(p.State)), node, p.Name)
	if p.Space.Size() > 0 {
		m.Add(localPoolFull, boolean(p.IsFull()), node, p.Name)
	}

	if e := p.Errors; e.Known {
		m.Add(zfsPoolErrors, float64(e.Read), node, p.Name, "read")
		m.Add(zfsPoolErrors, float64(e.Write), node, p.Name, "write")
		m.Add(zfsPoolErrors, float64(e.Checksum), node, p.Name, "checksum")
		m.Add(zfsPoolErrors, float64(e.Data), node, p.Name, "data")
	}
}

func (m *Metrics) addThinPool(p hardware.ThinPool, node string) {
	m.Add(thinPoolFailed, boolean(p.Failed), node, p.Name)
	if p.MetadataTotal > 0 {
		m.Add(thinPoolMetadata, float64(p.MetadataUsed)/float64(p.MetadataTotal), node, p.Name)
		m.Add(localPoolFull, boolean(p.Full), node, p.Name)
	}
}

// ClusterPools returns the ZFS pools, thin pools and md arrays of the nodes that the exporter watches.
func (f MetricSet) ClusterPools() (all []cluster.LocalPool) {
	full := f.byNodeAnd(metricname.LocalPoolFull, "pool")
	for p := range f.Each(metricname.ZFSPoolState) {
		key := p.withNode("pool")
		pool := cluster.LocalPool{Node: key.node, Name: key.name, NoSpace: full[key] == 1, ZFSState: p.Label("state")}
		pool.DeviceErrors, pool.DataErrors = f.zfsErrors(key)
		all = append(all, pool)
	}

	// A pool that has failed has no metadata, and the API does not show whether a pool has failed.
	metadata := f.byNodeAnd(metricname.ThinPoolMetadataRatio, "pool")
	failed := f.byNodeAnd(metricname.ThinPoolFailed, "pool")
	isListed := map[nodeObject]bool{}
	for _, metric := range []string{metricname.ThinPoolFailed, metricname.ThinPoolMetadataRatio} {
		for p := range f.Each(metric) {
			key := p.withNode("pool")
			if isListed[key] {
				continue
			}
			isListed[key] = true
			all = append(all, cluster.LocalPool{
				Node:         key.node,
				Name:         key.name,
				NoSpace:      full[key] == 1,
				ThinMetadata: metadata[key],
				ThinFailed:   failed[key] == 1,
			})
		}
	}

	for p := range f.Each(metricname.MDArrayState) {
		all = append(all, cluster.LocalPool{Node: p.Label("node"), Name: p.Label("pool"), ArrayState: p.Label("state")})
	}
	return all
}

// zfsErrors reports which kinds of errors a ZFS pool has.
func (f MetricSet) zfsErrors(pool nodeObject) (ofDevice, ofData bool) {
	for e, count := range f.Each(metricname.ZFSPoolErrors) {
		switch {
		case e.withNode("pool") != pool || count == 0:
		case e.Label("type") == "data":
			ofData = true
		default:
			ofDevice = true
		}
	}
	return ofDevice, ofData
}

// poolsSettleTime is how long after a boot the list of pools counts as incomplete. During that time pools are still being imported, and
// Proxmox VE can still show the storage status from before the boot.
const poolsSettleTime = 5 * time.Minute

// hasAllPools reports whether f has all ZFS pools and thin pools that the node should have. If it does, a pool that is not listed was
// removed on purpose. A damaged pool is often not listed after a boot either. Its storage is then not available, so the function checks the
// storages too.
func (f MetricSet) hasAllPools(node string, uptime time.Duration) bool {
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
