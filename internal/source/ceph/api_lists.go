package ceph

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/measured"
)

// apiLists are the answers to /nodes/NODE/ceph/osd and /nodes/NODE/ceph/pool.
type apiLists struct {
	flags    []string
	osds     map[int]apiBucket // an OSD can be in several places of the tree
	pools    []apiPool
	poolsErr error // why there are no pools
}

// An apiBucket is a bucket or an OSD of the CRUSH tree.
type apiBucket struct {
	ID       pve.Int
	Type     string
	Children []apiBucket

	Status   string
	In       pve.Bool
	Host     pve.Text
	Class    pve.Text `json:"device_class"`
	Store    string   `json:"osdtype"` // "filestore" stands for each store but bluestore; "" if the OSD has never started
	Version  string   `json:"ceph_version"`
	Reweight *measured.Number
	PGs      *measured.Number
	Size     *measured.Number `json:"total_space"`
	Used     *measured.Number `json:"bytes_used"`
	ApplyMS  *measured.Number `json:"apply_latency_ms"`
	CommitMS *measured.Number `json:"commit_latency_ms"`
}

type apiPool struct {
	ID           pve.Int  `json:"pool"` // a string in Proxmox VE 8
	Name         pve.Text `json:"pool_name"`
	Type         string
	Size         pve.Int
	MinSize      pve.Int          `json:"min_size"`
	Applications map[string]any   `json:"application_metadata"`
	Used         *measured.Number `json:"bytes_used"`
	UsedShare    *measured.Number `json:"percent_used"`
}

func readAPILists(ctx context.Context, api API, node string) (*apiLists, error) {
	tree, err := readFromAPI[struct {
		Flags *string // never empty: Ceph always has sortbitwise
		Root  *apiBucket
	}](ctx, api, node, "osd")
	if err != nil {
		return nil, err
	}
	if tree.Root == nil || tree.Flags == nil {
		return nil, newError(ErrAnswer, nil, "the tree of OSDs has no root or no flags")
	}

	l := &apiLists{flags: strings.Split(*tree.Flags, ","), osds: map[int]apiBucket{}}
	if err := l.collectOSDs(*tree.Root); err != nil {
		return nil, err
	}

	l.pools, l.poolsErr = readAPIPools(ctx, api, node)
	return l, nil
}

func readAPIPools(ctx context.Context, api API, node string) ([]apiPool, error) {
	pools, err := readFromAPI[[]apiPool](ctx, api, node, "pool")
	if err != nil {
		return nil, err
	}

	for _, p := range pools {
		if !p.ID.Known || p.ID.V < 0 || p.Size.V <= 0 || p.MinSize.V <= 0 {
			return nil, newError(ErrAnswer, nil, "pool %q has no valid ID or size", p.Name)
		}
	}
	return pools, nil
}

func (l *apiLists) collectOSDs(b apiBucket) error {
	if b.Type == osdDomain {
		if !b.ID.Known || b.ID.V < 0 || b.Status == "" || !b.In.Known {
			return newError(ErrAnswer, nil, "an OSD has no valid ID or state")
		}
		l.osds[int(b.ID.V)] = b
	}

	for _, child := range b.Children {
		if err := l.collectOSDs(child); err != nil {
			return err
		}
	}
	return nil
}

// addTo adds the OSDs and the pools to a snapshot that has a MgrPart.
func (l *apiLists) addTo(s *Snapshot) {
	s.Mon.OSDMap = &OSDMap{
		Partial:           true,
		Flags:             l.flags,
		FullRatio:         unknown(),
		NearfullRatio:     unknown(),
		BackfillFullRatio: unknown(),
		Metadata:          map[int]OSDMetadata{},
		Tree:              Tree{},
	}
	for _, id := range slices.Sorted(maps.Keys(l.osds)) {
		l.osds[id].addTo(s)
	}
	for _, p := range l.pools {
		p.addTo(s)
	}
}

func (o apiBucket) addTo(s *Snapshot) {
	id := int(o.ID.V)
	m := s.Mon.OSDMap
	m.OSDs = append(m.OSDs, OSD{ID: id, Up: o.Status == "up", In: Flag(o.In.V), Weight: orUnknown(o.Reweight), UpFrom: unknown()})
	m.Tree[id] = &Bucket{ID: id, Name: pve.OSDID(id).String(), Type: osdDomain, DeviceClass: string(o.Class), Weight: unknown()}

	metadata := OSDMetadata{ID: id, Hostname: string(o.Host), Version: o.Version}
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
		usage := OSDUsage{ID: id, KB: kb, KBUsed: orUnknown(o.Used) / 1024, PGs: orUnknown(o.PGs), Status: o.Status}
		s.Mgr.OSDUsage = append(s.Mgr.OSDUsage, usage)
	}
}

func (p apiPool) addTo(s *Snapshot) {
	pool := Pool{ID: p.ID.V, Name: string(p.Name), Size: int(p.Size.V), MinSize: int(p.MinSize.V), Applications: p.Applications}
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
