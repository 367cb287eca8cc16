package nodefacts

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A ThinPool is an active thin pool of LVM.
type ThinPool struct {
	Name     string  `json:"name"`     // pve/data
	Metadata float64 `json:"metadata"` // the used fraction
}

// fullMetadata is the used fraction above which the metadata is a risk, as in the alert ThinPoolMetadataNearFull.
const fullMetadata = 0.8

func (p ThinPool) isNearlyFull() bool { return p.Metadata > fullMetadata }

// isAlike reports whether two readings are of one pool, and differ by less than its alert shows: whole percent, once it is nearly full.
func (p ThinPool) isAlike(other ThinPool) bool {
	if p.Name != other.Name || p.isNearlyFull() != other.isNearlyFull() {
		return false
	}
	return !p.isNearlyFull() || int(100*p.Metadata) == int(100*other.Metadata)
}

// ThinPools returns the fact of `lvs`, for nodes with a storage in a thin pool.
func ThinPools() Fact[[]ThinPool] {
	return Fact[[]ThinPool]{
		Key:   keyOfThinPools,
		Name:  "thin pools",
		Lane:  OfDisks,
		Every: 10 * time.Minute,
		Read:  readThinPools,
		Wanted: func(n Node) bool {
			_, has := n.Storages["lvmthin"]
			return has
		},
		Unwanted: "the node has no LVM-thin storage",
		EveryAfter: func(_ Node, pools []ThinPool) time.Duration {
			if slices.ContainsFunc(pools, ThinPool.isNearlyFull) {
				return faultInterval
			}
			return 0
		},
		IsAlike: func(a, b []ThinPool) bool { return slices.EqualFunc(a, b, ThinPool.isAlike) },
		RunsLVM: true,
		// For the status of such a storage, pvestatd runs the same command over all volume groups.
		RunByPVEStatd: func(n Node) bool { return n.Storages["lvmthin"] },
	}
}

func readThinPools(ctx context.Context, api pve.API, node string, last []ThinPool) (pools []ThinPool, err error) {
	rows, err := pve.Read[[]struct {
		VG, LV pve.Text
		State  pve.Text  `json:"lv_state"`
		Size   pve.Float `json:"metadata_size"`
		Used   pve.Float `json:"metadata_used"`
	}](ctx, api, pve.NodePath(node, "disks/lvmthin"))

	for _, row := range rows {
		name := string(row.VG + "/" + row.LV)
		faulty := slices.IndexFunc(last, func(p ThinPool) bool { return p.Name == name && p.isNearlyFull() })

		// Each pool uses some metadata. Proxmox VE gives 0 if lvs has no value: for an inactive pool, and for one that has failed.
		switch {
		case row.State == "-":
		case row.Size.V > 0 && row.Used.V > 0:
			pools = append(pools, ThinPool{Name: name, Metadata: row.Used.V / row.Size.V})
		case faulty >= 0:
			pools = append(pools, last[faulty])
		}
	}
	return pools, err
}
