package migrate

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// mountPoint matches the settings of a container that contain a volume or a path.
var mountPoint = regexp.MustCompile(`^(rootfs|mp\d+|unused\d+)$`)

// containerPreconditions are the reply of GET /nodes/NODE/lxc/VMID/migrate.
type containerPreconditions struct {
	Allowed *[]string                `json:"allowed-nodes"`
	Refused map[string]targetRefusal `json:"not-allowed-nodes"`
}

// containerReasons returns why Proxmox VE would refuse to migrate a container.
func (f *TargetFinder) containerReasons(ctx context.Context, g pve.Guest, target string) (operation.Reasons, error) {
	path := fmt.Sprintf("/nodes/%s/lxc/%d/migrate?target=%s", g.Node, g.VMID, target)
	p, err := pve.Read[containerPreconditions](ctx, f.c.Nodes.API(g.Node), path)
	var locked operation.Reasons
	switch {
	case isLockedError(err):
		locked = f.lockReasons(g)
	case pve.IsKind(err, pve.NotImplemented): // Proxmox VE 8 does not have this request
	case err != nil:
		return nil, err
	}

	reasons, err := volumeReasons(ctx, f.c, g, target)
	return slices.Concat(locked, reasons, f.targetReasons(g, target, p.Allowed, p.Refused[target])), err
}

// volumeReasons returns why the volumes of a container keep it from moving. The checks follow PVE::LXC::Migrate. They read the
// configuration, because the preconditions of a container say nothing about its volumes.
func volumeReasons(ctx context.Context, c *operation.Cluster, g pve.Guest, target string) (reasons operation.Reasons, err error) {
	api := c.Nodes.API(g.Node)
	path := fmt.Sprintf("/nodes/%s/lxc/%d/", g.Node, g.VMID)
	config, err := pve.Read[pve.Settings](ctx, api, path+"config")
	if err != nil {
		return nil, err
	}
	storages, err := pve.Storages().ByName(ctx, api)
	if err != nil {
		return nil, err
	}

	local := "" // names a volume that Proxmox VE can copy only if the container has no snapshots
	for _, key := range slices.Sorted(maps.Keys(config)) {
		if !mountPoint.MatchString(key) || config[key] == "" {
			continue
		}
		options := pve.ParseProperties(config[key])
		volume := options.First("volume")
		if strings.HasPrefix(volume, "/") {
			if !pve.On(options["shared"]) {
				reasons.Add(operation.LocalVolume,
					"the mount point %s (%s) is a local path; if all nodes have the same data there, set shared=1 for the mount point",
					key, volume)
			}
			continue
		}

		id, _, _ := strings.Cut(volume, ":")
		s, known := storages[id]
		switch {
		case !known:
		case !s.EnabledOn(target):
			reasons.Add(operation.LocalVolume, "%s has no storage %s, which holds the volume %s", target, id, key)
		case s.IsShared(), s.Type == "zfspool", s.Type == "btrfs": // the volume needs no copy, or is copied with its snapshots
		case slices.Contains([]string{"dir", "lvmthin", "lvm"}, s.Type):
			local = key + " on " + id
		default:
			reasons.Add(operation.LocalVolume, "the volume %s is on storage %s, and Proxmox VE cannot copy it to another node", key, id)
		}
	}

	if reasons != nil || local == "" {
		return reasons, nil
	}
	snapshots, err := pve.Read[[]pve.Settings](ctx, api, path+"snapshot")
	for _, s := range snapshots {
		if s["name"] != "current" { // the API always lists the current state as a snapshot with this name
			return operation.Because(operation.LocalVolume,
				"the volume %s has the snapshot %s, which Proxmox VE cannot copy; remove the snapshot first", local, s["name"]), nil
		}
	}
	return nil, err
}
