package steps

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// The replication jobs of a node that leaves.

func (o *Op) replicationJobs(v nodeView) ([]pve.ReplicationJob, error) {
	jobs, err := read[[]pve.ReplicationJob](o, v.state.Reader, "/cluster/replication")
	slices.SortFunc(jobs, func(a, b pve.ReplicationJob) int { return strings.Compare(a.ID, b.ID) })
	return jobs, err
}

// planJobsOfDeadNode removes the jobs from and to a dead node, before its guests move. On the new node of a guest, each of its jobs is
// due at once, and rolls its target back to the newest common snapshot (PVE::Replication, `zfs recv -F`).
func (r *NodeRemoval) planJobsOfDeadNode(o *Op, v nodeView) ([]engine.Change, error) {
	if !r.isDead(v) {
		return nil, nil
	}
	jobs, err := o.replicationJobs(v)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for _, job := range jobs {
		g, _ := v.state.Guest(int(job.Guest.V))
		if g.Node != r.Node && job.Source != r.Node && job.Target != r.Node {
			continue
		}
		c := r.jobRemoval(v, job)
		c.Do = o.do(func(o *Op) error {
			if _, err := r.checkGone(o); err != nil {
				return err
			}
			if g.Node == r.Node || job.Source == r.Node {
				if err := r.saveReplicaNodes(o, int(job.Guest.V), r.replicaNodes(v, int(job.Guest.V), jobs)); err != nil {
					return err
				}
			}
			return o.deleteJob(job)
		})
		changes = append(changes, c)
	}
	return changes, nil
}

// saveReplicaNodes keeps the nodes with replicas of a guest in the record, because its jobs do not name them much longer.
func (r *NodeRemoval) saveReplicaNodes(o *Op, vmid int, names []string) error {
	return r.editRecord(o, func(record *nodeRecord) {
		if record.Replicated == nil {
			record.Replicated = map[int][]string{}
		}
		record.Replicated[vmid] = names
	})
}

// planJobsOfLivingNode removes the jobs that copy to the node. Proxmox VE turns a job around when its guest migrates to its target.
func (r *NodeRemoval) planJobsOfLivingNode(o *Op, v nodeView) ([]engine.Change, error) {
	if r.isDead(v) {
		return nil, nil
	}
	jobs, err := o.replicationJobs(v)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for _, job := range jobs {
		g, _ := v.state.Guest(int(job.Guest.V))
		turned := g.Node == job.Target && cmp.Or(job.Source, r.Node) == r.Node
		if job.Target != r.Node && g.Node != r.Node && !turned {
			continue
		}
		c := r.jobRemoval(v, job)
		if g.Node == r.Node {
			c.Note = "only if its guest migrates to " + job.Target + "; " + c.Note
		}
		c.Do = o.do(func(o *Op) error { return o.deleteJob(job) })
		changes = append(changes, c)
	}
	return changes, nil
}

func (r *NodeRemoval) jobRemoval(v nodeView, job pve.ReplicationJob) engine.Change {
	name := "guest " + strconv.FormatInt(job.Guest.V, 10) // a job can outlive its guest, and does not have its kind
	if g, exists := v.state.Guest(int(job.Guest.V)); exists {
		name = g.String()
	}
	r.remark("create a new replication job for " + name +
		" if it needs one, but only when the guest works: a job overwrites the replica on its target")
	return engine.Change{
		Text: "remove the replication job " + job.ID, Path: "replication/" + job.ID, From: "there", To: "removed", Action: engine.Update,
		Risk: engine.Low, Note: "its replica stays",
	}
}

func (o *Op) deleteJob(job pve.ReplicationJob) error {
	return o.send("", "DELETE", "/cluster/replication/"+job.ID+"?force=1", nil)
}

// checkNoJobs is the last check before the configuration of a guest moves.
func (o *Op) checkNoJobs(v nodeView, g pve.Guest) error {
	jobs, err := o.replicationJobs(v)
	if err != nil {
		return err
	}
	if left := jobsOf(g.VMID, jobs); len(left) > 0 {
		return advise(errors.New(g.String()+" still has the replication job "+left[0].ID+", which could overwrite a replica"), "", "run the command again")
	}
	return nil
}

// remarkReplicas says what to do with the guests that had replication jobs on the dead node, and have left it: in this run or an
// earlier one, and by this command or by HA, which does not consider the age of a replica.
func (r *NodeRemoval) remarkReplicas(o *Op) error {
	v, err := r.read(o)
	if err != nil {
		return err
	}
	for _, g := range v.state.Guests {
		if len(v.Replicated[g.VMID]) == 0 {
			continue
		}
		s, err := o.readStranded(v.state.Reader, g)
		if err != nil {
			return err
		}
		replicas, err := r.readReplicas(o, v, g, s)
		switch {
		case err != nil:
			return err
		case len(replicas.found) == 0:
		case replicas.found[0].node != g.Node:
			r.remark("check the data of " + g.String() + ": it has moved to " + g.Node +
				", which does not have its best replica: " + replicas.String())
		case !g.IsOn():
			r.remark(replicas.startAdvice(g))
		}
	}
	return nil
}
