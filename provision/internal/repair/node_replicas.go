package repair

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file finds the ZFS replicas of a guest whose node is dead. Proxmox VE keeps the state of a replication job in a file on that dead
// node, so only the snapshots on the other nodes show how old a replica is.

// A localVolume is a disk of a guest on a storage that is not shared.
type localVolume struct {
	id      string // STORAGE:VOLUME
	pool    string // the ZFS pool; "" if replication does not copy the volume
	dataset string
}

func localVolumeOf(need pve.Need, storage pve.Storage) localVolume {
	if storage.Type != "zfspool" || need.NoReplicate {
		return localVolume{id: need.Name}
	}
	name := need.Name[strings.LastIndexAny(need.Name, ":/")+1:] // the volume of a linked clone is STORAGE:BASE/NAME
	return localVolume{id: need.Name, pool: storage.Pool, dataset: storage.Pool + "/" + name}
}

// A replica is the copy of a guest's local disks on one node.
type replica struct {
	node    string
	time    time.Time // the last replication of the disk that is most out of date
	newer   []string  // disks that are newer than time, because a job was interrupted between two disks
	missing []string
}

func (r replica) String() string {
	text := "the replica on " + r.node + " is from " + human.UTC(r.time)
	if len(r.newer) > 0 {
		text += ", but an interrupted replication has left " + strings.Join(r.newer, ", ") + " newer"
	}
	if len(r.missing) > 0 {
		text += ", and lacks " + strings.Join(r.missing, ", ")
	}
	return text
}

// guestReplicas are all replicas of a guest.
type guestReplicas struct {
	found  []replica            // the best first: the most disks, then the newest
	unread []string             // a message for each node that may have a replica, but could not be read
	jobs   []pve.ReplicationJob // the replication jobs of the guest
}

func (r guestReplicas) String() string {
	var texts []string
	for _, one := range r.found {
		texts = append(texts, one.String())
	}
	return strings.Join(append(texts, r.unread...), "; ")
}

// replicaNodes returns the other members that may have a replica of a guest, from its jobs and from the record. The source of a job counts
// too. When a guest moves to the target of its job, the source has the replica from then on, but Proxmox VE swaps the two in the job only
// some time later.
func (d *departure) replicaNodes(v nodeView, vmid int, jobs []pve.ReplicationJob) []string {
	names := slices.Clone(v.Replicated[vmid])
	for _, job := range jobsOf(vmid, jobs) {
		names = append(names, job.Source, job.Target)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return name == d.node || !slices.Contains(v.state.NodeNames(), name)
	})
}

func jobsOf(vmid int, jobs []pve.ReplicationJob) []pve.ReplicationJob {
	return slices.DeleteFunc(slices.Clone(jobs), func(job pve.ReplicationJob) bool { return job.Guest.V != int64(vmid) })
}

// readReplicas reads the replicas of a guest. It asks only the nodes that the guest's replication jobs name or have named, because on other
// nodes, volumes with the same names can belong to a former guest with the same VMID.
func (d *departure) readReplicas(o *op.Op, v nodeView, g pve.Guest, s strandedGuest) (r guestReplicas, err error) {
	if !slices.ContainsFunc(s.volumes, func(volume localVolume) bool { return volume.pool != "" }) {
		return r, nil
	}
	jobs, err := replicationJobs(o, v)
	if err != nil {
		return r, err
	}

	r.jobs = jobsOf(g.VMID, jobs)
	for _, node := range d.replicaNodes(v, g.VMID, jobs) {
		if !slices.Contains(v.others, node) {
			r.unread = append(r.unread, r.unreadText(node, "the node is offline"))
			continue
		}
		one, err := readReplica(o, node, s.volumes)
		hasADisk := len(one.missing) < len(s.volumes)
		switch {
		case op.CommandFailed(err):
			r.unread = append(r.unread, r.unreadText(node, err.Error()))
		case err != nil:
			return r, err
		case hasADisk && node == g.Node: // of equally good replicas, the one on the guest's own node is the first
			r.found = slices.Insert(r.found, 0, one)
		case hasADisk:
			r.found = append(r.found, one)
		}
	}

	slices.SortStableFunc(r.found, func(a, b replica) int {
		return cmp.Or(
			cmp.Compare(len(a.missing), len(b.missing)), // the most complete first
			b.time.Compare(a.time),                      // then the newest
			cmp.Compare(len(a.newer), len(b.newer)),     // then the one whose disks differ least in age
		)
	})
	return r, nil
}

// unreadText returns the message for a node whose replica cannot be read. If a job has this node as its target, the message says how to
// continue without the replica.
func (r guestReplicas) unreadText(node, why string) string {
	text := "the replica on " + node + " cannot be read: " + why
	for _, job := range r.jobs {
		if job.Target == node {
			return text + " (to continue without this replica, run " + deleteJobCommand(job) + ", which keeps its data)"
		}
	}
	return text
}

// unreadAdvice tells the user how to move a guest to its best readable replica by hand, when another replica cannot be read. Usually the
// user removes the job of the unreadable replica instead, so this returns "" while the guest has jobs. It also returns "" for an HA guest,
// and if no replica was found.
func (r guestReplicas) unreadAdvice(v nodeView, g pve.Guest) string {
	if len(r.jobs) > 0 || len(r.found) == 0 || v.state.UnderHA(g) {
		return ""
	}
	best := r.found[0].node
	return "; to use the replica on " + best + " anyway, run `mv " + guestFile(g.Node, g) + " " + guestFile(best, g) + "`, then this command again"
}

// deleteJobCommand returns the command that removes a replication job but keeps its replica. Without --force, Proxmox VE would delete the
// replica too.
func deleteJobCommand(job pve.ReplicationJob) string { return "`pvesr delete " + job.ID + " --force`" }

// readReplica reads which of a guest's local disks a node has a replica of, and how old these are.
func readReplica(o *op.Op, node string, volumes []localVolume) (replica, error) {
	r := replica{node: node}
	pools := map[string]map[string]time.Time{} // the time of the last replication, by ZFS pool and dataset
	for _, volume := range volumes {
		if volume.pool != "" && pools[volume.pool] == nil {
			times, err := nodes.ReadReplicaTimes(o.Ctx, o.Nodes.Shell(node), volume.pool)
			if err != nil {
				return r, err
			}
			pools[volume.pool] = times
		}

		at, exists := pools[volume.pool][volume.dataset]
		switch {
		case !exists:
			r.missing = append(r.missing, volume.id)
		case r.time.IsZero() || at.Before(r.time):
			r.time = at
		}
	}

	for _, volume := range volumes {
		if pools[volume.pool][volume.dataset].After(r.time) {
			r.newer = append(r.newer, volume.id)
		}
	}
	return r, nil
}

// startAdvice tells the user what to do with a guest that was moved to the node with its best replica, and is off.
func (r guestReplicas) startAdvice(g pve.Guest) string {
	best := r.found[0]
	if len(best.missing) > 0 {
		return g.String() + " has no complete replica, and stays off on " + best.node + ": " + r.String() +
			". For the missing disks, restore a backup under another VMID: a restore over the guest deletes the disks that it has"
	}
	return "start " + g.String() + " on " + best.node + " if its replica is recent enough: " + r.String()
}

// restoreAdvice tells the user how to restore a guest whose local disks are lost, and which has no replica.
func (s strandedGuest) restoreAdvice(g pve.Guest) string {
	if len(s.storages) > 0 {
		return "restore " + g.String() + " from a backup under another VMID: a restore over it deletes its disks on shared storage, which are intact"
	}
	return "restore " + g.String() + " from a backup"
}

// adviseAboutLocalDisks tells the user what to do with a guest that has local disks on a node that was installed again. The command does
// not move the guest to a replica: the disks may have survived the installation, and are then newer than any replica.
func (a *NodeAddition) adviseAboutLocalDisks(o *op.Op, v nodeView, g pve.Guest, s strandedGuest) error {
	r, err := a.readReplicas(o, v, g, s)
	if err != nil {
		return err
	}

	text := "check that the disks of " + g.String() + " on " + strings.Join(s.local, ", ") + " still exist"
	switch {
	case len(r.unread) > 0:
		text += ". If they are lost, find its newest replica before you restore a backup: " + r.String()
	case len(r.found) == 0:
		text += "; if they are lost, " + s.restoreAdvice(g)
	case v.state.UnderHA(g):
		text += ", and see `ha-manager status`. If they are lost, it needs a replica: " + r.String()
	default:
		var commands []string
		for _, job := range r.jobs {
			commands = append(commands, deleteJobCommand(job))
		}
		commands = append(commands, "`mv "+guestFile(a.node, g)+" "+guestFile(r.found[0].node, g)+"`")
		text += " (`zpool import` lists the pools that are not imported). Only if they are lost, use a replica: " + r.String() +
			". For that, run " + strings.Join(commands, ", ")
	}
	a.addAdvice(text)
	return nil
}

// adviseAboutLocalDisksAgain calls adviseAboutLocalDisks for the node's guests that are still off. A run that continues an interrupted one
// needs this, because the advice of the first run was never shown.
func (a *NodeAddition) adviseAboutLocalDisksAgain(o *op.Op, v nodeView) error {
	for _, g := range v.guests(a.node) {
		if g.IsOn() {
			continue
		}
		s, err := readStranded(o, v.state.SourceNode, g)
		if err == nil && len(s.local) > 0 {
			err = a.adviseAboutLocalDisks(o, v, g, s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
