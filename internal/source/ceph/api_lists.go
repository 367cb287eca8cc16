package ceph

import (
	"context"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/measured"
)

// apiLists are the answers to /nodes/NODE/ceph/osd and /nodes/NODE/ceph/pool.
type apiLists struct {
	tree     pve.OSDTree
	pools    []pve.Pool
	poolsErr error // why there are no pools
}

// readList reads /nodes/NODE/ceph/WHAT from the node of a status. After an error, it asks the spare node, unless the manager hangs.
func readList[T any](ctx context.Context, api API, status apiStatus, what string) (T, error) {
	list, err := readFromAPI[T](ctx, api, status.node, what)
	if err == nil || pve.CephSilent(err) || status.spare == "" {
		return list, err
	}

	second, secondErr := readFromAPI[T](ctx, api, status.spare, what)
	if secondErr != nil { // the first error says more, because the spare node may have no Ceph
		return list, err
	}
	return second, nil
}

func readAPIOSDs(ctx context.Context, api API, status apiStatus) (pve.OSDTree, error) {
	tree, err := readList[pve.OSDTree](ctx, api, status, "osd")
	if err == nil && tree.Flags == nil {
		err = newError(ErrAnswer, nil, "the tree of OSDs has no root or no flags")
	}
	return tree, err
}

func readAPIPools(ctx context.Context, api API, status apiStatus) ([]pve.Pool, error) {
	pools, err := readList[[]pve.Pool](ctx, api, status, "pool")
	if err != nil {
		return nil, err
	}

	for _, p := range pools {
		if !p.ID.Known || p.ID.V < 0 || p.Size == 0 || p.MinSize == 0 {
			return nil, newError(ErrAnswer, nil, "pool %q has no valid ID or size", p.Name)
		}
	}
	return pools, nil
}

// addTo adds the OSDs and the pools to a snapshot that has a MgrPart.
func (l *apiLists) addTo(s *Snapshot) {
	s.Mon.OSDMap = &OSDMap{
		Partial:           true,
		Flags:             l.tree.Flags,
		FullRatio:         unknown(),
		NearfullRatio:     unknown(),
		BackfillFullRatio: unknown(),
		Metadata:          map[int]OSDMetadata{},
		Tree:              Tree{},
	}
	for _, o := range l.tree.OSDs {
		addAPIOSD(s, o)
	}
	for _, p := range l.pools {
		addAPIPool(s, p)
	}
}

func addAPIOSD(s *Snapshot, o pve.OSDReport) {
	id := o.ID
	m := s.Mon.OSDMap
	m.OSDs = append(m.OSDs, OSD{ID: id, Up: Flag(o.Up), In: Flag(o.In), Weight: orUnknown(o.Reweight), UpFrom: unknown()})
	m.Tree[id] = &Bucket{ID: id, Name: pve.OSDID(id).String(), Type: osdDomain, DeviceClass: o.Class, Weight: unknown()}

	metadata := OSDMetadata{ID: id, Hostname: o.Node, Version: o.Version}
	if o.Store == "bluestore" {
		metadata.Store = o.Store
	}
	m.Metadata[id] = metadata

	latency := OSDLatency{ID: id}
	latency.Stats.ApplyMS = orUnknown(o.ApplyMS)
	latency.Stats.CommitMS = orUnknown(o.CommitMS)
	s.Mgr.Latencies = append(s.Mgr.Latencies, latency)

	// For an OSD without statistics, Proxmox VE reports a size of 1 KiB.
	if kb := orUnknown(o.Size) / 1024; kb > 1 {
		usage := OSDUsage{ID: id, KB: kb, KBUsed: orUnknown(o.Used) / 1024, PGs: orUnknown(o.PGs), Status: "down"}
		if o.Up {
			usage.Status = "up"
		}
		s.Mgr.OSDUsage = append(s.Mgr.OSDUsage, usage)
	}
}

func addAPIPool(s *Snapshot, p pve.Pool) {
	pool := Pool{ID: p.ID.V, Name: p.Name, Size: p.Size, MinSize: p.MinSize, Applications: p.Applications}
	switch p.Type {
	case "replicated":
		pool.Type = Replicated
	case "erasure":
		pool.Type = ErasureCoded
	}
	s.Mon.OSDMap.Pools = append(s.Mon.OSDMap.Pools, pool)

	stats := map[string]measured.Number{"bytes_used": orUnknown(p.Used), "percent_used": orUnknown(p.UsedShare)}
	s.Mgr.Usage.Pools = append(s.Mgr.Usage.Pools, PoolUsage{ID: pool.ID, Stats: stats})
}
