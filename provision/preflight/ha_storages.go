package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// haSharedStorage reports a disk of an HA guest that other nodes do not have. They have it if its storage is shared, or if it is on ZFS and
// a replication job copies it.
func haSharedStorage(r *run) {
	p := r.planStorages()
	nodeOf := r.guestNodes()
	r.forEachHAGuest(func(g spec.Guest, guestPath string) {
		var onZFS []pve.Storage
		zfsPath := ""
		for i, d := range g.Disks {
			at := fmt.Sprintf("%s.disks[%d].storage", guestPath, i)
			s, known := p.all[d.Storage]
			if !known && p.facts == nil {
				s, known = installerStorage(d.Storage)
			}

			switch {
			case !known && p.facts != nil: // GuestStorages reports it
			case !known:
				r.add(Info, at, "`quorate provision plan` checks that", "HA guest %s needs storage %s to be shared, or to be ZFS with a replication job", guestName(g), d.Storage)
			case s.IsShared():
				r.checkSharedNodes(g, s, at)
			case s.Type != "zfspool":
				r.reportLocalDisk(g, d, at, "use a shared storage such as rbd or nfs, or ZFS with a replication job")
			default:
				r.checkReplicateOption(g, d, at)
				onZFS = append(onZFS, s)
				if zfsPath == "" {
					zfsPath = at
				}
			}
		}

		if len(onZFS) > 0 {
			r.checkReplication(p, g, nodeOf[g.VMID], onZFS, zfsPath)
		}
	})
}

// checkSharedNodes warns about a shared storage with a node list.
func (r *run) checkSharedNodes(g spec.Guest, s pve.Storage, at string) {
	isMissing := func(node string) bool { return r.mustRunOn(g, node) && !s.IsFor(node) }
	if !slices.ContainsFunc(r.Spec.NodeNames(), isMissing) {
		return
	}

	fix := fmt.Sprintf("run `pvesm set %s --delete nodes`, or put the guest into a restricted group of these nodes", s.ID)
	if want, _ := r.Spec.Storage(s.ID); len(want.Nodes) > 0 {
		fix = "remove nodes: from the storage"
	}
	r.add(Warning, at, fix, "HA guest %s needs storage %s, which is only available on %s", guestName(g), s.ID, strings.Join(s.Nodes, ", "))
}

func (r *run) reportLocalDisk(g spec.Guest, d spec.Disk, at, fix string) {
	r.add(Error, at, fix, "HA guest %s has a disk on the local storage %s: it cannot start on another node", guestName(g), d.Storage)
	r.markAlready(r.isHAResource(g) && r.drive(g, d).Storage() == d.Storage)
}

// isHAResource returns whether the cluster has a guest under HA already.
func (r *run) isHAResource(g spec.Guest) bool {
	if r.Facts == nil {
		return false
	}
	return slices.ContainsFunc(r.Facts.HAResources.Or(nil), func(h pve.HAResource) bool {
		return h.SID == pve.IDOfVM(g.VMID).String() && pve.ParseHARequest(h.State) != pve.HARequestIgnored
	})
}

// drive returns a disk of the file as the VM has it now. It is empty if that is not known.
func (r *run) drive(g spec.Guest, d spec.Disk) pve.Drive {
	if r.Facts == nil {
		return pve.Drive{}
	}
	return pve.ParseDrive(r.Facts.VMs[g.VMID].Or(pve.VM{}).Rest[d.Bus])
}

func (r *run) checkReplicateOption(g spec.Guest, d spec.Disk, at string) {
	if option := r.drive(g, d).Options["replicate"]; option != "" && !pve.On(option) {
		r.add(Warning, at, "remove the option replicate from the disk in Proxmox VE",
			"replication skips disk %s of HA guest %s: it cannot start on another node", d.Bus, guestName(g))
	}
}

// checkReplication names the replication jobs that an HA guest on ZFS lacks. That is no error, because Proxmox VE accepts a job only after
// apply has created the guest. node is where the guest is.
func (r *run) checkReplication(p storagePlan, g spec.Guest, node string, storages []pve.Storage, at string) {
	var targets, without []string // the other nodes on which HA can start the guest, with and without its storages
	for _, other := range r.Spec.NodeNames() {
		switch {
		case other == node || !r.mustRunOn(g, other):
		case slices.ContainsFunc(storages, func(s pve.Storage) bool { return !p.canUse(other, s) }):
			without = append(without, other)
		default:
			targets = append(targets, other)
		}
	}

	if len(targets) == 0 {
		i := slices.IndexFunc(g.Disks, func(d spec.Disk) bool { return d.Storage == storages[0].ID })
		r.reportLocalDisk(g, g.Disks[i], at, "create the same ZFS pool and storage by hand on another node that HA can use for the guest, or use a shared storage")
		return
	}
	if p.facts == nil {
		r.add(Info, at, "when the VM exists, run "+replicationCommands(g, targets, nil), "HA guest %s is on ZFS, so it needs a replication job", guestName(g))
		return
	}
	if len(without) > 0 {
		r.add(Warning, at, "put the guest into a restricted group of "+strings.Join(append([]string{node}, targets...), ", "),
			"HA can move %s to %s, where its ZFS storage is missing", guestName(g), strings.Join(without, ", "))
	}

	if jobs, ok := fact(r, "", "the replication jobs", r.Facts.Replication); ok {
		r.checkReplicationJobs(g, targets, jobs, at)
	}
}

// checkReplicationJobs warns about the nodes in targets to which no job copies the guest.
func (r *run) checkReplicationJobs(g spec.Guest, targets []string, jobs []pve.ReplicationConfig, at string) {
	var missing []string
	for _, target := range targets {
		i := slices.IndexFunc(jobs, func(j pve.ReplicationConfig) bool { return j.Guest == g.VMID && j.Target == target && j.Removal == "" })
		switch {
		case i < 0:
			missing = append(missing, target)
		case jobs[i].Disabled.V:
			r.add(Warning, at, "run `pvesr enable "+jobs[i].ID+"`", "replication job %s of HA guest %s is disabled: its copy on %s is old or missing", jobs[i].ID, guestName(g), target)
		}
	}
	if len(missing) == 0 {
		return
	}

	fix := "run " + replicationCommands(g, missing, jobs) + " by hand on a node"
	if _, exists := r.Facts.VMs[g.VMID]; !exists {
		fix = "after apply has created the VM, " + fix
	}
	r.add(Warning, at, fix, "HA guest %s is on ZFS, and has no replication job to %s: it cannot start there", guestName(g), strings.Join(missing, ", "))
}

// replicationCommands returns the commands that create a job of a guest for each target, with IDs that no existing job has.
func replicationCommands(g spec.Guest, targets []string, existing []pve.ReplicationConfig) string {
	var commands []string
	for number := 0; len(commands) < len(targets); number++ {
		job := pve.ReplicationConfig{ID: fmt.Sprintf("%d-%d", g.VMID, number), Target: targets[len(commands)]}
		if !slices.ContainsFunc(existing, func(j pve.ReplicationConfig) bool { return j.ID == job.ID }) {
			commands = append(commands, "`"+job.CreateCommand()+"`")
		}
	}
	return strings.Join(commands, " and ")
}
