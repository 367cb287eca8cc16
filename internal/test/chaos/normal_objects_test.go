package chaos

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/measured"
)

// objectStates gives each node two objects of each kind, with the same names on all nodes. The key is a node and an object, such as
// "pve2 rpool", or the name of a guest or a pool of Ceph. An object without a key is healthy.
type objectStates struct {
	used    map[string]int // in percent
	state   map[string]string
	unsaved []*guest // no backup job selects them
}

const ext4Size = 8350298112 // of a disk with 8 GiB

func (o *objectStates) percent(words ...string) int { return max(o.used[strings.Join(words, " ")], 10) }

func (o *objectStates) stateOr(healthy string, words ...string) string {
	if state := o.state[strings.Join(words, " ")]; state != "" {
		return state
	}
	return healthy
}

func (o *objectStates) setUse(all []pve.Resource) {
	for i, r := range all {
		switch {
		case !r.MaxMem.Known:
		case r.Type == "node":
			all[i].Mem = known(r.MaxMem.V * int64(o.percent(r.Node, "memory")) / 100)
		default:
			all[i].Mem = known(r.MaxMem.V * int64(o.percent(r.ID, "memory")) / 100)
			all[i].MaxDisk = known(ext4Size)
			all[i].Disk = known(ext4Size * int64(o.percent(r.ID, "disk")) / 100)
		}
	}
}

// storages returns the further storages of a node.
func (o *objectStates) storages(node string) (all []pve.Resource) {
	for _, name := range []string{"fast", "slow", "usb-a", "usb-b"} {
		r := pve.Resource{
			ID: "storage/" + node + "/" + name, Type: "storage", Node: node, Storage: pve.Text(name), PluginType: "lvmthin",
			Content: "images", Shared: pve.Bool{Known: true}, Status: o.stateOr("available", node, name),
		}
		if r.Status == "available" {
			r.MaxDisk = known(100 << 30)
			r.Disk = known(int64(o.percent(node, name)) << 30)
		}
		all = append(all, r)
	}
	return all
}

func objectNames() (zfs, thin, disks, ceph []string) {
	return []string{"rpool", "tank"}, []string{"pve/data", "pve/more"}, []string{"sda", "sdb", "sdc", "sdd"}, []string{"k8s", "s3"}
}

// amend changes an answer to a token.
func (o *objectStates) amend(request string, answer any) any {
	var node string
	if rest, isOfNode := strings.CutPrefix(request, "/nodes/"); isOfNode {
		node, _, _ = strings.Cut(rest, "/")
	}
	zfs, thin, disks, cephPools := objectNames()
	rows := []object{}

	switch what := path.Base(request); {
	case what == "resources":
		for _, row := range answer.([]object) {
			rows = append(rows, row)
			if row["storage"] == pve.Text("local") {
				rows = append(rows, resourceRows(o.storages(row["node"].(string)), nil)...)
			}
		}
	case what == "not-backed-up":
		for _, g := range o.unsaved {
			rows = append(rows, object{"vmid": g.vmid, "type": g.kind, "name": g.name})
		}
	case what == "zfs":
		for _, name := range zfs {
			rows = append(rows, object{"name": name, "health": strings.ToUpper(o.stateOr("online", node, name))})
		}
	case what == "lvmthin":
		for _, name := range thin {
			rows = append(rows, object{"vg": "pve", "lv": path.Base(name), "lv_state": "a", "metadata_size": 100, "metadata_used": o.percent(node, name)})
		}
	case strings.HasSuffix(request, "/disks/list"):
		for _, name := range disks[:2] {
			rows = append(rows, object{
				"devpath": "/dev/" + name, "serial": "S-" + name, "type": "nvme", "health": o.stateOr("PASSED", node, name), "wearout": 100 - o.percent(node, name),
			})
		}
	case what == "pool":
		for i, name := range cephPools {
			pool := maps.Clone(answer.([]object)[0])
			pool["pool"] = i + 1
			pool["pool_name"] = name
			pool["percent_used"] = float64(o.percent(name)) / 100
			rows = append(rows, pool)
		}
	case what == "state" && o.state[node+" "+path.Base(path.Dir(request))] != "":
		return object{"state": "failed", "active-state": "failed", "unit-state": "enabled"}
	default:
		return answer
	}
	return rows
}

// equip changes the sources of the package.
func (o *objectStates) equip(e *exporter, all *collector.Sources) {
	node := e.self.name
	zfs, thin, disks, cephPools := objectNames()
	all.PVE.API = objectsAPI{all.PVE.API.(headroomAPI), o}

	all.Pools = func(context.Context) (hardware.Pools, error) {
		pools := hardware.Pools{Node: node, ReadAt: e.clock(e.now), ZFSCache: hardware.ZFSCache{Known: true}}
		for i, array := range []string{"md0", "md1"} {
			pools.ZFS = append(pools.ZFS, hardware.ZFSPool{Name: zfs[i], State: o.stateOr("online", node, zfs[i])})
			pools.Thin = append(pools.Thin, hardware.ThinPool{Name: thin[i], MetadataUsed: uint64(o.percent(node, thin[i])), MetadataTotal: 100})
			pools.Arrays = append(pools.Arrays, hardware.Array{Name: array, State: hardware.ArrayState(o.stateOr("online", node, array))})
		}
		return pools, nil
	}

	all.Disks = func(context.Context) (found []hardware.Disk, _ error) {
		for _, name := range disks {
			found = append(found, o.disk(e, name))
		}
		return found, nil
	}

	readCeph := all.Ceph
	all.Ceph = func(ctx context.Context) (ceph.Snapshot, error) {
		s, err := readCeph(ctx)
		if err != nil {
			return s, err
		}
		osdMap := *s.Mon.OSDMap
		osdMap.Pools = slices.Repeat(osdMap.Pools[:1], len(cephPools))
		s.Mon.OSDMap = &osdMap
		s.Mgr.Usage = &ceph.Usage{}
		for i, name := range cephPools {
			osdMap.Pools[i].ID = osdMap.Pools[max(i-1, 0)].ID + 1
			osdMap.Pools[i].Name = name
			stats := map[string]measured.Number{"percent_used": measured.Number(o.percent(name)) / 100}
			s.Mgr.Usage.Pools = append(s.Mgr.Usage.Pools, ceph.PoolUsage{ID: osdMap.Pools[i].ID, Stats: stats})
		}
		return s, nil
	}
}

// disk returns a disk of a node. Some adapters give all their disks the same serial number, so these repeat on each node.
func (o *objectStates) disk(e *exporter, name string) hardware.Disk {
	d := hardware.Disk{Node: e.self.name, Device: name, Path: "/dev/" + name, Serial: "S-" + name, State: hardware.DiskOK, ReadAt: e.clock(e.now)}
	state := o.stateOr("PASSED", d.Node, name)
	if state == "no data" {
		d.State = hardware.DiskNoData
		return d
	}

	health := object{"critical_warning": 0, "percentage_used": o.percent(d.Node, name), "media_errors": 0}
	switch state {
	case "damaged":
		health["media_errors"] = 60
	case "FAILED!":
		health["critical_warning"] = 4
	}
	d.Report, _ = json.Marshal(object{ // it has only plain values
		"serial_number": d.Serial, "device": object{"type": "nvme", "protocol": "NVMe"}, "smart_status": object{"passed": state != "FAILED!"},
		"nvme_smart_health_information_log": health,
	})
	return d
}

type objectsAPI struct {
	headroomAPI
	objects *objectStates
}

func (a objectsAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	all, err := a.headroomAPI.Resources(ctx)
	for _, local := range where(all, func(r pve.Resource) bool { return r.Storage == "local" }) {
		all = append(all, a.objects.storages(local.Node)...)
	}
	return all, err
}

func (a objectsAPI) NotBackedUp(context.Context) (all []pve.UncoveredGuest, _ error) {
	for _, g := range a.objects.unsaved {
		all = append(all, pve.UncoveredGuest{VMID: known(g.vmid), Type: g.kind, Name: pve.Text(g.name)})
	}
	return all, nil
}
