package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// cephTimeout limits a command of Ceph, which hangs if the monitors lose quorum.
const cephTimeout = 30 * time.Second

// A CephLayout says where Ceph puts its data. Without Ceph, all values are known and empty.
type CephLayout struct {
	Tree   Known[pve.OSDTree]
	DBSize Known[int64]               // see pve.ReadDefaultDBSize
	Rules  Known[crush.Rules]         // needs SSH
	Stores Known[map[int]OSDMetadata] // by the ID of the OSD; needs SSH
	UUIDs  Known[[]string]            // of the OSDs; needs SSH

	// PoolOptions names the options and quotas that each pool has, by the name of the pool. It needs SSH.
	PoolOptions Known[map[string][]string]
}

// IsForeign returns whether a volume is known to belong to no OSD of this cluster.
func (l CephLayout) IsForeign(v OSDVolume) bool {
	own, known := l.UUIDs.Get()
	return known && !slices.Contains(own, v.UUID)
}

// A DiskLayout has the facts about the disks of a node that the API lacks.
type DiskLayout struct {
	Volumes  Known[[]OSDVolume]
	Physical Known[[]PhysicalVolume]
	Links    Known[map[string]string] // see ReadDiskLinks
}

// OSDMetadata is what an OSD has reported about its DB and its WAL at its last start.
type OSDMetadata struct {
	ID      int     `json:"id"`
	HasDB   string  `json:"bluefs_dedicated_db"` // 1 or 0
	DBDisks string  `json:"bluefs_db_devices"`   // such as sdb, also for a partition; several are separated by commas
	DBBytes pve.Int `json:"bluefs_db_size"`
	HasWAL  string  `json:"bluefs_dedicated_wal"` // 1 or 0
}

// ReadLayout adds Inventory.Layout, and System.Disks of each node. TakeInventory leaves them out, because few commands need them.
func (i *Inventory) ReadLayout(ctx context.Context, targets []Target) {
	// The volumes come first. A new OSD is in the map before it has volumes, so it cannot look like one of another cluster.
	i.Nodes, _ = parallel.Map(i.Nodes, func(m Machine) (Machine, error) {
		t := targets[slices.IndexFunc(targets, func(t Target) bool { return t.Name == m.Name })]
		if t.Shell != nil && m.Version.Err() == nil {
			m.Host.Disks = DiskLayout{
				Volumes:  known(ReadOSDVolumes(ctx, t.Shell)),
				Physical: known(ReadPhysicalVolumes(ctx, t.Shell)),
				Links:    known(ReadDiskLinks(ctx, t.Shell)),
			}
		}
		return m, nil
	})

	monitors, ok := i.Ceph.Mons.Get()
	switch {
	case !ok:
		err := i.Ceph.Mons.Err()
		i.Layout = CephLayout{Tree: Unknown[pve.OSDTree](err), DBSize: Unknown[int64](err)}
	case len(monitors) == 0:
		i.Layout = CephLayout{Tree: Is(pve.OSDTree{}), DBSize: Is[int64](0), Rules: Is(crush.Rules{}), Stores: Is(map[int]OSDMetadata{}), UUIDs: Is([]string{})}
	default:
		i.Layout = readCephLayout(ctx, targets[slices.IndexFunc(targets, func(t Target) bool { return t.Name == i.Ceph.SourceNode })])
	}
}

func readCephLayout(ctx context.Context, t Target) CephLayout {
	l := CephLayout{
		Tree:   known(pve.ReadOSDTree(ctx, t.API, t.Name)),
		DBSize: known(pve.ReadDefaultDBSize(ctx, t.API, t.Name)),
	}
	if t.Shell != nil {
		l.Rules = known(ReadCrushRules(ctx, t.Shell))
		l.Stores = known(ReadOSDMetadata(ctx, t.Shell))
		l.readOSDMap(ctx, t.Shell)
	}
	return l
}

// ReadCrushRules reads the CRUSH rules on a node with Ceph.
func ReadCrushRules(ctx context.Context, shell Shell) (crush.Rules, error) {
	all, err := askCeph[[]struct {
		Name  string `json:"rule_name"`
		Steps []crush.Step
	}](ctx, shell, "osd", "crush", "rule", "dump")
	if err != nil {
		return nil, err
	}

	rules := crush.Rules{}
	for _, r := range all {
		rules[r.Name] = r.Steps
	}
	return rules, nil
}

// ReadOSDMetadata reads the metadata of all OSDs on a node with Ceph, by their IDs.
func ReadOSDMetadata(ctx context.Context, shell Shell) (map[int]OSDMetadata, error) {
	all, err := askCeph[[]OSDMetadata](ctx, shell, "osd", "metadata")
	byID := map[int]OSDMetadata{}
	for _, m := range all {
		byID[m.ID] = m
	}
	return byID, err
}

func (l *CephLayout) readOSDMap(ctx context.Context, shell Shell) {
	osdMap, err := askCeph[struct {
		OSDs  []struct{ UUID string }
		Pools []struct {
			Name       string `json:"pool_name"`
			Flags      string `json:"flags_names"`
			MaxBytes   uint64 `json:"quota_max_bytes"`
			MaxObjects uint64 `json:"quota_max_objects"`
			Options    map[string]json.RawMessage
		}
	}](ctx, shell, "osd", "dump")

	var uuids []string
	for _, o := range osdMap.OSDs {
		uuids = append(uuids, o.UUID)
	}
	l.UUIDs = known(uuids, err)

	options := map[string][]string{}
	for _, p := range osdMap.Pools {
		names := slices.Sorted(maps.Keys(p.Options))
		for flag := range strings.SplitSeq(p.Flags, ",") {
			if flag == "bulk" || strings.HasPrefix(flag, "no") { // such as nodelete; Ceph sets the other flags itself
				names = append(names, flag)
			}
		}
		if p.MaxBytes > 0 || p.MaxObjects > 0 {
			names = append(names, "quota")
		}
		options[p.Name] = names
	}
	l.PoolOptions = known(options, err)
}

// askCeph runs a command of ceph that only reads, and decodes its JSON.
func askCeph[T any](ctx context.Context, shell Shell, words ...string) (answer T, err error) {
	ctx, cancel := context.WithTimeout(ctx, cephTimeout)
	defer cancel()

	c := Query(slices.Concat([]string{"ceph"}, words, []string{"--format", "json"})...)
	text, err := Run(ctx, shell, c)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return answer, fmt.Errorf("output of `%s`: %w", c, err)
	}
	return answer, nil
}
