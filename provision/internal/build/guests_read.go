package build

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// A guest is an existing guest with a VMID of the cluster file.
type guest struct {
	node, kind string // kind is qemu or lxc
	vm         pve.VM
	isUnread   bool // its node is offline, and its file could not be read
}

// readGuests returns the existing guests that have a VMID of the cluster file.
func readGuests(o *op.Op) (map[int]guest, error) {
	all, err := op.From(o, "", pve.ReadGuests)
	if err != nil {
		return nil, err
	}

	out := map[int]guest{}
	inFile := o.Spec.VMIDs()
	var vms, ofOffline []pve.Guest
	for _, g := range all {
		switch {
		case !inFile[g.VMID]:
		case g.Kind == pve.KindVM && slices.Contains(o.Offline, g.Node):
			ofOffline = append(ofOffline, g)
		case g.Kind == pve.KindVM:
			vms = append(vms, g)
		default:
			out[g.VMID] = guest{node: g.Node, kind: g.Kind}
		}
	}

	readOfflineVMs(o, ofOffline, out)
	failed, err := readVMs(o, vms, out)
	if err == nil {
		return out, nil
	}

	// A migration may have ended since the list of guests was read.
	moved := movedVMs(o, failed)
	if len(moved) < len(failed) {
		return nil, explainOutsider(o, vms, failed, err)
	}
	if _, err := readVMs(o, moved, out); err != nil {
		return nil, err
	}
	return out, nil
}

// readVMs adds the VMs to out. It returns the nodes of those that it could not read, by VMID, and the first of their errors.
func readVMs(o *op.Op, vms []pve.Guest, out map[int]guest) (failed map[int]string, first error) {
	reader := nodes.VMReader{
		Targets:   nodes.Targets(o.Names(), o.Nodes),
		Member:    nodes.Targets([]string{o.Member}, o.Nodes)[0],
		FromFiles: o.BySSH,
	}
	configs := reader.Read(o.Ctx, vms)

	failed = map[int]string{}
	for _, g := range vms {
		vm, ok := configs[g.VMID].Get()
		if !ok {
			failed[g.VMID] = g.Node
			first = cmp.Or(first, configs[g.VMID].Err())
			continue
		}
		out[g.VMID] = guest{node: g.Node, kind: g.Kind, vm: vm}
	}
	return failed, first
}

// readOfflineVMs adds the VMs of offline nodes to out. The API cannot read them, but each member has their files.
func readOfflineVMs(o *op.Op, vms []pve.Guest, out map[int]guest) {
	reader := nodes.VMReader{Targets: nodes.Targets(o.Offline, o.Nodes), Member: nodes.Targets([]string{o.Member}, o.Nodes)[0], FromFiles: true}
	configs := reader.Read(o.Ctx, vms)
	for _, g := range vms {
		vm, isRead := configs[g.VMID].Get()
		out[g.VMID] = guest{node: g.Node, kind: g.Kind, vm: vm, isUnread: !isRead}
		_ = o.SkipUnreadable(configs[g.VMID].Err(), "the settings of the VMs on "+g.Node) // it is always an *OfflineError
	}
}

// movedVMs returns those VMs that are on another node now. was has their former nodes, by VMID.
func movedVMs(o *op.Op, was map[int]string) (moved []pve.Guest) {
	now, _ := op.From(o, "", pve.ReadGuests) // if this fails too, the caller returns the first error
	for _, g := range now {
		if node, ok := was[g.VMID]; ok && node != g.Node {
			moved = append(moved, g)
		}
	}
	return moved
}

// explainOutsider returns err, the error of the first VM that could not be read. If the node of that VM has left the cluster, as after a
// new installation, it says so instead. failed has the nodes of these VMs, by VMID.
func explainOutsider(o *op.Op, vms []pve.Guest, failed map[int]string, err error) error {
	g := vms[slices.IndexFunc(vms, func(g pve.Guest) bool { return failed[g.VMID] != "" })]
	if nodes.Unreachable(err) || g.Node == o.Member {
		return err
	}
	if outside, _ := isOutside(o, g.Node); !outside {
		return err
	}
	return fmt.Errorf("%s is on %s, which is in no cluster; the step join says what to do", g, g.Node)
}
