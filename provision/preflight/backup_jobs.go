package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// backupStorages reports a backup job that must fail on some or all of its nodes, or that cannot back up a guest that it lists.
func backupStorages(r *run) {
	if len(r.spec.Backup.Jobs) == 0 {
		return
	}
	p, ok := r.readStoragePlan()
	if !ok {
		return
	}

	guests := r.plannedGuests()
	for i, j := range r.spec.Backup.Jobs {
		if inFile, _ := r.Spec.Storage(j.Storage); inFile.Type == spec.StorageRBD { // RBDNoBackupContent reports this
			continue
		}

		job := plannedJob{BackupJob: j, at: fmt.Sprintf("spec.backup.jobs[%d]", i)}
		for _, is := range r.Facts.BackupJobs.Or(nil) {
			if is.ID == j.ID {
				job.Node = cmp.Or(j.Node, is.Node) // apply keeps a node that was set by hand
				job.isUnchanged = is.Storage == j.Storage && is.Node == job.Node
			}
		}
		r.checkBackupStorage(p, job, guests)
		r.checkBackupNode(job, guests)
	}
}

// A plannedJob is a backup job after apply.
type plannedJob struct {
	spec.BackupJob
	at          string // its path in the file
	isUnchanged bool   // it exists, and keeps its storage and its node
}

func (r *run) checkBackupStorage(p storagePlan, j plannedJob, guests map[int]plannedGuest) {
	at := j.at + ".storage"
	names := r.Spec.NodeNames()
	if j.Node != "" {
		names = []string{j.Node}
	}
	var with, without []string
	for _, node := range names {
		if p.fault(node, j.Storage, "backup").found == "" {
			with = append(with, node)
		} else {
			without = append(without, node)
		}
	}
	if len(without) == 0 {
		return
	}

	f := p.fault(without[0], j.Storage, "backup")
	switch {
	case len(with) == 0:
		level := Error
		if _, exists := p.all[j.Storage]; exists && !j.Enabled {
			level = Warning
		}
		r.add(level, at, f.fix, "backup job %s cannot use its storage: %s", j.ID, f.found)
		r.markAlready(j.isUnchanged)
	case j.All:
		// Proxmox VE starts such a job on each node, also on one without guests (vzdump in PVE::API2::VZDump).
		fix := fmt.Sprintf("write node: %s, and add another job for the guests of other nodes; or use a storage that all nodes have", with[0])
		r.add(Warning, at, fix, "backup job %s runs on all nodes, and fails each time on %s: %s", j.ID, human.ShortList(without), f.found)
	default:
		for _, vmid := range j.VMIDs {
			if g := guests[vmid]; slices.Contains(without, g.node) {
				f := p.fault(g.node, j.Storage, "backup")
				r.add(Warning, at, f.fix, "backup job %s cannot back up %s: %s", j.ID, g.name, f.found)
				return
			}
		}
	}
}

// checkBackupNode warns if a job for one node lists guests of other nodes. Proxmox VE skips them without an error.
func (r *run) checkBackupNode(j plannedJob, guests map[int]plannedGuest) {
	var skipped []string
	for _, vmid := range j.VMIDs {
		if g, exists := guests[vmid]; exists && j.Node != "" && g.node != j.Node {
			skipped = append(skipped, g.name+" on "+g.node)
		}
	}
	if len(skipped) > 0 {
		r.add(Warning, j.at+".vmids", "list these guests in a job without a node",
			"backup job %s runs only on %s, so it does not back up %s", j.ID, j.Node, human.ShortList(skipped))
	}
}

// A plannedGuest is a guest after apply.
type plannedGuest struct{ name, node string }

// plannedGuests returns the guests of the file and those of the cluster, by VMID.
func (r *run) plannedGuests() map[int]plannedGuest {
	all := map[int]plannedGuest{}
	for _, g := range r.spec.Guests {
		all[g.VMID] = plannedGuest{guestName(g), g.Node}
	}
	for _, g := range r.Facts.Guests.Or(nil) {
		all[g.VMID] = plannedGuest{g.String(), g.Node}
	}
	return all
}
