package pve

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// machineVersion returns the two numbers of a machine type such as pc-q35-9.0+pve1, nil if it has none.
func machineVersion(machine string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(machine[strings.LastIndex(machine, "-")+1:], "%d.%d", &major, &minor); err != nil {
		return nil
	}
	return []int{major, minor}
}

// RunsMachine reports whether the QEMU of the node is new enough for a machine type.
func (n NodeOffer) RunsMachine(machine string) bool {
	return slices.Compare(n.Machine, machineVersion(machine)) >= 0
}

// NeedsCDDrive reports whether a VM that uses the physical CD drive fails to start on a node without one. That is so from machine version
// 10.0 on, the default of Proxmox VE 9: QEMU then gets a block device with an empty file name, and refuses it (PVE::QemuServer::Blockdev).
func (g GuestNeeds) NeedsCDDrive(v Version) bool {
	if pinned := machineVersion(g.Machine); pinned != nil {
		return pinned[0] >= 10
	}
	major, _ := v.Numbers()
	return major >= 9
}

// readMachine sets n.Machine to the newest machine version that the QEMU of the node supports, if q asks for it.
func (n *NodeOffer) readMachine(ctx context.Context, api API, node string, q Questions) error {
	if !q.Machines {
		return nil
	}
	rows, err := Read[[]struct {
		ID string `json:"id"`
	}](ctx, api, NodePath(node, "capabilities/qemu/machines"))
	if err != nil {
		return err
	}
	for _, r := range rows {
		// RunsMachine compares with n.Machine, the newest version so far. So false means that this row is newer.
		if !n.RunsMachine(r.ID) {
			n.Machine = machineVersion(r.ID)
		}
	}
	return nil
}
