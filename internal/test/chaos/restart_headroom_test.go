package chaos

import (
	"context"
	"encoding/json"
	"path"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/measured"
)

// A headroom has the faults of a restartCase that the world lacks. They only change an answer, in the same way for token and package.
type headroom struct {
	tokenExpiry        time.Time // zero if it never expires
	certificateExpires bool      // that of each node, and Proxmox VE has not renewed it
	withoutJob         *guest    // no backup job selects it
	hasBadDisk         bool      // each node has an SSD that fails, and is worn out
	isUsedUp           bool      // the memory of all nodes and guests, the disks of the containers, and a Ceph pool without a storage
	hasFullContainers  bool      // with isUsedUp: their disks have no space at all
	isNearlyFull       bool      // the local storages and the metadata of the thin pools
	hasDegradedPools   bool      // those of ZFS that are online

	inside insideFaults

	tags, resourcePool string // of all guests

	objects *objectStates // replaces the storages, pools and disks; it can be nil
}

const (
	usedUpShare        = 0.97
	nearlyFullPercent  = 92
	poolWithoutStorage = "kubernetes"
)

func (h *headroom) useUp(all []pve.Resource) {
	h.inside.setStatus(all)
	if h.objects != nil {
		h.objects.setUse(all)
	}
	for i, r := range all {
		if r.VMID.Known && h.tags != "" {
			all[i].Tags = pve.Text(h.tags)
			all[i].Pool = pve.Text(h.resourcePool)
		}
		if h.isNearlyFull && r.Storage == "local" {
			all[i].Disk.V = max(r.Disk.V, r.MaxDisk.V*nearlyFullPercent/100)
		}
		if !h.isUsedUp || !r.MaxMem.Known {
			continue
		}
		all[i].Mem = known(int64(usedUpShare * float64(r.MaxMem.V)))
		if r.Type == pve.KindContainer {
			all[i].MaxDisk = r.MaxMem
			all[i].Disk = all[i].Mem
			if h.hasFullContainers {
				all[i].Disk = r.MaxMem
			}
		}
	}
}

func (h *headroom) certificateEnd() time.Time {
	if h.certificateExpires {
		return epoch().Add(3 * day)
	}
	return epoch().Add(365 * day)
}

// amend changes an answer to a token.
func (h *headroom) amend(request string, answer any) any {
	if changed, isInside := h.amendInside(request, answer); isInside {
		return changed
	}
	if h.objects != nil {
		return h.objects.amend(request, answer)
	}
	switch what := path.Base(request); {
	case what == "not-backed-up" && h.withoutJob != nil:
		return []object{{"vmid": h.withoutJob.vmid, "type": h.withoutJob.kind, "name": h.withoutJob.name}}
	case what == "not-backed-up": // the cases leave out most jobs of their site
		return []object{}
	case strings.HasSuffix(request, "/disks/list") && h.hasBadDisk:
		return append(answer.([]object), object{"devpath": "/dev/nvme9n1", "serial": "bad", "type": "nvme", "health": "FAILED!", "wearout": 10})
	case strings.HasSuffix(request, "/certificates/info"):
		return []object{{"filename": "pve-ssl.pem", "notbefore": epoch().Add(-700 * day).Unix(), "notafter": h.certificateEnd().Unix()}}
	case what == "zfs" && h.hasDegradedPools:
		if pool := answer.([]object)[0]; pool["health"] == "ONLINE" {
			pool["health"] = "DEGRADED"
		}
	case what == "lvmthin" && h.isNearlyFull:
		pool := answer.([]object)[0]
		pool["metadata_used"] = max(pool["metadata_used"].(uint64), nearlyFullPercent)
	case what == "pool" && h.isUsedUp:
		pool := answer.([]object)[0]
		pool["pool_name"] = poolWithoutStorage
		pool["percent_used"] = usedUpShare
	}
	return answer
}

// equip changes the sources of the package.
func (h *headroom) equip(e *exporter, all *collector.Sources) {
	all.PVE.API = headroomAPI{all.PVE.API, h}
	all.PVENode.CertificateEnd = h.certificateEnd

	all.Pools = func(ctx context.Context) (hardware.Pools, error) {
		pools, err := e.localPools(ctx)
		pools.ZFSCache.Known = true
		if h.hasDegradedPools && pools.ZFS[0].State == "online" {
			pools.ZFS[0].State = "degraded"
		}
		if h.isNearlyFull {
			pools.Thin[0].MetadataUsed = max(pools.Thin[0].MetadataUsed, nearlyFullPercent)
		}
		return pools, err
	}

	all.Disks = func(context.Context) ([]hardware.Disk, error) {
		if !h.hasBadDisk {
			return nil, nil
		}
		report, err := json.Marshal(object{
			"serial_number": "bad", "device": object{"type": "nvme", "protocol": "NVMe"}, "smart_status": object{"passed": false},
			"nvme_smart_health_information_log": object{"critical_warning": 4, "percentage_used": 90},
		})
		disk := hardware.Disk{Node: e.self.name, Device: "nvme9n1", Serial: "bad", State: "ok", ReadAt: e.clock(e.now), Report: report}
		return []hardware.Disk{disk}, err
	}

	readCeph := all.Ceph
	all.Ceph = func(ctx context.Context) (ceph.Snapshot, error) {
		s, err := readCeph(ctx)
		if err == nil && h.isUsedUp {
			s.Mon.OSDMap.Pools[0].Name = poolWithoutStorage
			s.Mgr.Usage = &ceph.Usage{Pools: []ceph.PoolUsage{{ID: 1, Stats: map[string]measured.Number{"percent_used": usedUpShare}}}}
		}
		return s, err
	}

	if h.objects != nil {
		h.objects.equip(e, all)
	}
}

// headroomAPI adds the requests of collector.CachedAnswers to the API of a node.
type headroomAPI struct {
	collector.PVEAPI
	headroom *headroom
}

func (a headroomAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	all, err := a.PVEAPI.Resources(ctx)
	a.headroom.useUp(all)
	return all, err
}

func (a headroomAPI) NotBackedUp(context.Context) ([]pve.UncoveredGuest, error) {
	if g := a.headroom.withoutJob; g != nil {
		return []pve.UncoveredGuest{{VMID: known(g.vmid), Type: g.kind, Name: pve.Text(g.name)}}, nil
	}
	return nil, nil
}

func (a headroomAPI) TokenExpiry(context.Context) (time.Time, error) {
	return a.headroom.tokenExpiry, nil
}

func (headroomAPI) Version(context.Context) (pve.Version, error) { return pve.Version{}, nil }

func (headroomAPI) QDevice(context.Context) (map[string]pve.Text, error) { return nil, nil }
