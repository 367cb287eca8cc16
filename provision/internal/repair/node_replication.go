package repair

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file removes the replication jobs from and to a node that leaves.

func replicationJobs(o *op.Op, v nodeView) ([]pve.ReplicationJob, error) {
	jobs, err := op.Read[[]pve.ReplicationJob](o, v.state.SourceNode, "/cluster/replication")
	slices.SortFunc(jobs, func(a, b pve.ReplicationJob) int { return strings.Compare(a.ID, b.ID) })
	return jobs, err
}

// planJobsOfDeadNode plans to remove the replication jobs of a dead node's guests. This must happen before the guests move. On the new node
// of a guest, each of its jobs would run at once and roll its target back to the newest common snapshot, which can destroy a newer replica
// (PVE::Replication, `zfs recv -F`).
func (r *NodeRemoval) planJobsOfDeadNode(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !r.isDead(v) {
		return nil, nil
	}
	jobs, err := replicationJobs(o, v)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for _, job := range jobs {
		g, _ := v.state.Guest(int(job.Guest.V))
		if g.Node != r.Node && job.Source != r.Node {
			continue
		}

		c := r.jobRemoval(v, job)
		r.adviseAboutSnapshots(job)
		c.Do = o.Do(func(o *op.Op) error {
			if _, err := r.checkGone(o); err != nil {
				return err
			}
			if err := r.saveReplicaNodes(o, int(job.Guest.V), r.replicaNodes(v, int(job.Guest.V), jobs)); err != nil {
				return err
			}
			return deleteJob(o, job)
		})
		changes = append(changes, c)
	}
	return changes, nil
}

// saveReplicaNodes saves in the record which nodes have replicas of a guest. Only the guest's replication jobs name these nodes, and the
// jobs are about to be removed.
func (r *NodeRemoval) saveReplicaNodes(o *op.Op, vmid int, names []string) error {
	return r.editRecord(o, func(record *nodeRecord) {
		if record.Replicated == nil {
			record.Replicated = map[int][]string{}
		}
		record.Replicated[vmid] = names
	})
}

// planJobsToNode plans to remove the replication jobs whose target is the node. That includes jobs that will get the node as their target:
// when a guest migrates from the node to the target of its job, Proxmox VE swaps source and target.
func (r *NodeRemoval) planJobsToNode(o *op.Op, v nodeView) ([]engine.Change, error) {
	jobs, err := replicationJobs(o, v)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for _, job := range jobs {
		g, _ := v.state.Guest(int(job.Guest.V))
		isFromNode := g.Node == r.Node || job.Source == r.Node
		if r.isDead(v) && isFromNode { // planJobsOfDeadNode removes this job
			continue
		}
		// The guest has migrated from the node to the target of the job, so Proxmox VE is about to reverse the job.
		isReversed := g.Node == job.Target && cmp.Or(job.Source, r.Node) == r.Node
		concernsNode := job.Target == r.Node || g.Node == r.Node || isReversed
		if !concernsNode {
			continue
		}

		c := r.jobRemoval(v, job)
		if g.Node == r.Node {
			c.Note = "only if its guest migrates to " + job.Target + "; " + c.Note
		}
		if n, _ := v.state.Node(g.Node); n.Online {
			c.Note += "; the snapshots of the job on the guest's node are removed"
			c.Do = o.Do(func(o *op.Op) error { return o.Send("", "DELETE", "/cluster/replication/"+job.ID+"?keep=1", nil) })
		} else { // a normal removal is done by the guest's node, which is offline, so the job is deleted at once
			r.adviseAboutSnapshots(job)
			c.Do = o.Do(func(o *op.Op) error { return deleteJob(o, job) })
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// jobRemoval returns the change that removes a replication job, without its Do. It also advises the user to create a new job later.
func (r *NodeRemoval) jobRemoval(v nodeView, job pve.ReplicationJob) engine.Change {
	name := "guest " + strconv.FormatInt(job.Guest.V, 10) // used if the guest is gone: a job does not say whether it was a VM
	if g, exists := v.state.Guest(int(job.Guest.V)); exists {
		name = g.String()
	}
	r.addAdvice("create a new replication job for " + name +
		" if it needs one, but only when the guest works: a job overwrites the replica on its target")
	return engine.Change{
		Text: "remove the replication job " + job.ID, Path: "replication/" + job.ID, From: "there", To: "removed", Action: engine.Update,
		Risk: engine.Low, Note: "its replica stays",
	}
}

// jobRemovalTimeout is how long pvescheduler may take to remove the marked jobs. It starts once a minute, and runs one job after the other.
const jobRemovalTimeout = 30 * time.Minute

// A markedJob is a replication job with its mark for removal. A DELETE without force only sets this mark.
type markedJob struct {
	ID      string   `json:"id"`
	Source  string   `json:"source"`
	Target  string   `json:"target"`
	Removal pve.Text `json:"remove_job"`
}

// waitForJobRemovals waits until the marked replication jobs are gone, as far as the node is their source or target. The node of each guest
// removes them, together with their snapshots.
func (r *NodeRemoval) waitForJobRemovals(o *op.Op) error {
	err := o.Wait("the replication jobs to be removed", jobRemovalTimeout, func(o *op.Op) (bool, string, error) {
		jobs, err := op.Read[[]markedJob](o, "", "/cluster/replication")
		var left []string
		for _, job := range jobs {
			concernsNode := job.Target == r.Node || job.Source == r.Node
			if job.Removal != "" && concernsNode {
				left = append(left, job.ID)
			}
		}
		return len(left) == 0, strings.Join(left, ", "), cmp.Or(err, o.Interrupted())
	})
	if errors.Is(err, wait.ErrTimeout) {
		return op.Advise(err, "", "see `pvesr status` on the node of the guest; `pvesr delete ID --force` removes a job, but leaves its snapshots")
	}
	return err
}

// adviseAboutSnapshots tells the user to remove the ZFS snapshots of a job later, because deleteJob leaves them behind.
func (r *NodeRemoval) adviseAboutSnapshots(job pve.ReplicationJob) {
	r.addAdvice("when the guest of the job " + job.ID + " works, remove its ZFS snapshots `@__replicate_" + job.ID +
		"_…` on all nodes, unless a new job has this ID: they keep old data, and grow")
}

// deleteJob removes a replication job from the configuration at once. Its replicas and snapshots stay.
func deleteJob(o *op.Op, job pve.ReplicationJob) error {
	return o.Send("", "DELETE", "/cluster/replication/"+job.ID+"?force=1", nil)
}

// checkNoJobs returns an error if a guest still has a replication job, which could overwrite a replica when the guest moves. It runs right
// before the guest's configuration is moved.
func checkNoJobs(o *op.Op, v nodeView, g pve.Guest) error {
	jobs, err := replicationJobs(o, v)
	if err != nil {
		return err
	}
	if left := jobsOf(g.VMID, jobs); len(left) > 0 {
		return op.Advise(errors.New(g.String()+" still has the replication job "+left[0].ID+", which could overwrite a replica"), "", "run the command again")
	}
	return nil
}

// adviseAboutReplicas gives advice for each guest that had replication jobs on the dead node and is on another node now. It does not matter
// whether this run, an earlier run or HA has moved the guest. HA does not consider the age of replicas, so the guest may be on a node that
// does not have the best one.
func (r *NodeRemoval) adviseAboutReplicas(o *op.Op) error {
	v, err := r.read(o)
	if err != nil {
		return err
	}

	for _, g := range v.state.Guests {
		if len(v.Replicated[g.VMID]) == 0 {
			continue
		}
		s, err := readStranded(o, v.state.SourceNode, g)
		if err != nil {
			return err
		}

		replicas, err := r.readReplicas(o, v, g, s)
		switch {
		case err != nil:
			return err
		case len(replicas.found) == 0:
		case replicas.found[0].node != g.Node:
			r.addAdvice("check the data of " + g.String() + ": it has moved to " + g.Node +
				", which does not have its best replica: " + replicas.String())
		case !g.IsOn():
			r.addAdvice(replicas.startAdvice(g))
		}
	}
	return nil
}
