package preflight

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// What apply adds to a node. A check of the machines is meant for these additions. If there are none, it only describes what runs, and
// must not prevent other changes.

// markAlready makes the last finding a warning if the cluster has the problem already, and apply adds nothing to it.
func (r *run) markAlready(already bool) { r.found[len(r.found)-1].Already = already }

// areMembers returns whether all these nodes are in the cluster already.
func (r *run) areMembers(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !r.isMember(name) })
}

// gainsDaemons returns whether one of the nodes joins the cluster, or gets a Ceph daemon. A daemon that could not be read counts as new.
func (r *run) gainsDaemons(all ...node) bool {
	file, found := r.spec.Ceph, r.Facts.Ceph
	for _, n := range all {
		isNew := func(wanted []string, have []pve.CephDaemon) bool {
			return slices.Contains(wanted, n.Name) && !slices.ContainsFunc(have, func(d pve.CephDaemon) bool { return d.Host == n.Name })
		}
		osds := map[int64]bool{}
		for _, d := range n.facts.Disks.Or(nil) {
			for _, id := range d.OSDs() {
				osds[id] = true
			}
		}
		for _, id := range n.LostOSDs(n.facts.Disks.Or(nil), found.OSDs.Or(nil)) {
			osds[int64(id)] = true
		}

		switch {
		case !r.isMember(n.Name), spec.CountOSDs(n.Node) > len(osds):
			return true
		case isNew(file.Monitors, found.Mons.Or(nil)), isNew(file.Managers, found.Mgrs.Or(nil)), isNew(file.MDS, found.MDSs.Or(nil)):
			return true
		}
	}
	return false
}

// guestMemory is the memory of the file's guests on one node, after apply.
type guestMemory struct {
	mib  int64
	more int64 // MiB that apply adds in sum; it can be negative
}

// guestMemoryByNode counts each guest of the file on the node that has it now, or else on its node in the file.
func (r *run) guestMemoryByNode() map[string]guestMemory {
	have := map[int]int64{} // MiB, by VMID
	for _, g := range r.Facts.Guests.Or(nil) {
		have[g.VMID] = g.Memory >> 20
		// The list has the memory with which a VM was started. Its configuration also has a change that waits for the next start.
		if mib, err := strconv.ParseInt(r.Facts.VMs[g.VMID].Or(pve.VM{}).Memory.First("current"), 10, 64); err == nil {
			have[g.VMID] = mib
		}
	}

	nodeOf := r.guestNodes()
	byNode := map[string]guestMemory{}
	for i, g := range r.spec.Guests {
		now, exists := have[g.VMID]
		want := int64(g.Memory)
		if exists && !r.Spec.Given("spec.guests["+strconv.Itoa(i)+"].memory", g.Memory) {
			want = now
		}
		sum := byNode[nodeOf[g.VMID]]
		byNode[nodeOf[g.VMID]] = guestMemory{mib: sum.mib + want, more: sum.more + want - now}
	}
	return byNode
}
