package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// preconditions are the reply of GET /nodes/NODE/qemu/VMID/migrate.
type preconditions struct {
	Running pve.Bool                 `json:"running"`
	Allowed *[]string                `json:"allowed_nodes"` // before Proxmox VE 9, missing for a running VM
	Refused map[string]targetRefusal `json:"not_allowed_nodes"`
	Disks   []localDisk              `json:"local_disks"`
	Local   []string                 `json:"local_resources"` // devices such as usb0; can include mapped ones
	Mapped  map[string]struct {
		Name string   `json:"name"`
		Live pve.Bool `json:"live-migration"` // the VM can move while it runs
	} `json:"mapped-resource-info"`
}

// A localDisk is a volume that exists only on the node of the guest.
type localDisk struct {
	VolID     string          `json:"volid"`
	CDROM     pve.Bool        `json:"cdrom"`
	CloudInit pve.Bool        `json:"is_cloudinit"`
	TPM       pve.Bool        `json:"is_tpmstate"`
	Unused    pve.Bool        `json:"is_unused"`
	Attached  pve.Bool        `json:"is_attached"`
	Snapshots json.RawMessage `json:"referenced_in_snapshot"`
}

// vmReasons returns why Proxmox VE would refuse to migrate a VM. The checks follow prepare in PVE::QemuMigrate. They are weaker for
// an HA guest, which the HA manager moves even if it has local devices, or if the target has no replica of its disks.
func (f *TargetFinder) vmReasons(ctx context.Context, g pve.Guest, m Move, ha bool) (reasons operation.Reasons, err error) {
	api := f.c.Nodes.API(g.Node)
	p, err := pve.Read[preconditions](ctx, api, fmt.Sprintf("/nodes/%s/qemu/%d/migrate?target=%s", g.Node, g.VMID, m.Target))
	if isLockedError(err) {
		return f.lockReasons(g), nil
	}
	if err != nil {
		return nil, err
	}

	reasons = p.deviceReasons(m, ha)

	var replicas []string // nodes to which storage replication copies the disks
	if len(p.Disks) > 0 {
		jobs, err := pve.Read[[]pve.ReplicationJob](ctx, api, "/cluster/replication")
		if err != nil {
			return nil, err
		}
		for _, j := range jobs {
			if int(j.Guest.V) == g.VMID {
				replicas = append(replicas, j.Target)
			}
		}
	}

	replicated := slices.Contains(replicas, m.Target)
	if p.Running.V && !ha && !replicated && len(replicas) > 0 {
		reasons.Add(operation.LocalVolume,
			"the disks of the VM are replicated to %s, so it can move live only to that node", strings.Join(replicas, ", "))
	}
	for _, d := range p.Disks {
		reasons = append(reasons, d.reason(p.Running.V, replicated, ha, m.Accept)...)
	}

	return append(reasons, f.targetReasons(g, m.Target, p.Allowed, p.Refused[m.Target])...), nil
}

// deviceReasons returns a reason for each device of the host that keeps the VM from moving.
func (p preconditions) deviceReasons(m Move, ha bool) (reasons operation.Reasons) {
	for _, device := range p.Local {
		if _, mapped := p.Mapped[device]; mapped {
			continue
		}
		if ha {
			reasons = append(reasons, operation.UnlessAccepted(m.Accept, operation.AcceptDevices,
				operation.LocalDevice, "the VM uses the local device %s, which %s may not have", device, m.Target)...)
		} else {
			reasons.Add(operation.LocalDevice,
				"the VM uses the local device %s, and Proxmox VE cannot move such a VM; remove the device first", device)
		}
	}

	for _, device := range slices.Sorted(maps.Keys(p.Mapped)) {
		if d := p.Mapped[device]; p.Running.V && !d.Live.V {
			reasons.Add(operation.LocalDevice, "the VM uses %s (mapped device %s) and can move only while it is stopped", device, d.Name)
		}
	}
	return reasons
}

// reason returns why this local disk keeps its VM from moving, or nil. The checks follow scan_local_volumes in PVE::QemuMigrate.
// replicated is true if the target has a replica of the VM's disks.
func (d localDisk) reason(running, replicated, ha bool, accept []string) operation.Reasons {
	cloudInit := d.CloudInit.V || strings.Contains(d.VolID, "-cloudinit")
	isDetached := d.Attached.Known && !d.Attached.V && d.Snapshots == nil
	switch {
	case d.CDROM.V && !cloudInit:
		return operation.Because(operation.LocalVolume, "the CD image %s is on a local storage; remove it from the drive first", d.VolID)
	case !running || replicated || cloudInit || d.TPM.V || d.Unused.V || isDetached:
		return nil // Proxmox VE copies the volume, or creates it anew on the target
	case d.Snapshots != nil:
		return operation.Because(operation.LocalVolume,
			"%s is on a local storage, and a snapshot uses it; remove the snapshot, or stop the VM before you move it", d.VolID)
	case ha: // the HA manager always lets a migration copy local disks
		return nil
	}
	return operation.UnlessAccepted(accept, operation.AcceptLocalDisks, operation.LocalVolume,
		"%s is on a local storage, so the migration would copy it; move it to a shared storage first", d.VolID)
}
