package pve

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/parallel"
)

// machineVersion returns the major and minor version of a machine type such as pc-q35-9.0+pve1, and the revision of Proxmox VE unless
// that is 0. It returns nil if the type has no version. Like PVE::QemuServer::Machine, it ignores a patch version and the suffix .pxe.
func machineVersion(machine string) []int {
	var major, minor int
	if _, err := fmt.Sscanf(machine[strings.LastIndex(machine, "-")+1:], "%d.%d", &major, &minor); err != nil {
		return nil
	}

	_, suffix, _ := strings.Cut(strings.TrimSuffix(machine, ".pxe"), "+pve")
	if revision, err := strconv.Atoi(suffix); err == nil && revision > 0 {
		return []int{major, minor, revision}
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

// WithRunningMachines returns a copy of f with the machine versions of its nodes, and with the RunningMachine of those guests that may be
// too new for one of them. A VM without a pinned version runs with the newest one that its node had at its start.
//
// What cannot be read is left out. That is safe: Proxmox VE fails such a migration at its start, and the VM continues to run.
func (f Failover) WithRunningMachines(ctx context.Context, api API, guests []Guest) *Failover {
	if !slices.ContainsFunc(guests, Guest.MovesLive) {
		return &f
	}

	names := slices.Sorted(maps.Keys(f.Nodes))
	offers, _ := parallel.Map(names, func(node string) (NodeOffer, error) {
		n := f.Nodes[node]
		_ = n.readMachine(ctx, api, node, Questions{Machines: n.Machine == nil})
		return n, nil
	})
	f.Nodes = map[string]NodeOffer{}
	for i, node := range names {
		f.Nodes[node] = offers[i]
	}

	machines, _ := parallel.MapLimit(guests, parallelConfigs, func(g Guest) (string, error) {
		isOlder := func(n NodeOffer) bool { return slices.Compare(n.Machine, f.Nodes[g.Node].Machine) < 0 }
		if !g.MovesLive() || !slices.ContainsFunc(offers, isOlder) {
			return "", nil
		}
		status, _ := Read[struct {
			Machine Text `json:"running-machine"` // missing if QEMU does not answer
		}](ctx, api, NodePath(g.Node, g.ID().Label()+"/status/current"))
		return string(status.Machine), nil
	})
	f.Guests = maps.Clone(f.Guests)
	for i, g := range guests {
		if needs, known := f.Guests[g.VMID]; known {
			needs.RunningMachine = machines[i]
			f.Guests[g.VMID] = needs
		}
	}
	return &f
}
