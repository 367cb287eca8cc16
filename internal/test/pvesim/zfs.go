package pvesim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The snapshots that replication leaves on its sources and targets.

func listSnapshots(s *shell) (text string) {
	pool := s.args[1]
	exists := slices.ContainsFunc(s.view().objects[storages], func(o *object) bool { return o.kind == "zfspool" && o.set["pool"] == pool })
	refuseIf(!exists, 1, "cannot open '%s': dataset does not exist", pool)
	for _, name := range s.snapshots {
		if strings.HasPrefix(name, pool+"/") {
			text += name + "\n"
		}
	}
	return text
}

// AddReplicaSnapshot gives a dataset of node i the snapshot that a job has sent at a time, in seconds since 1970.
func (c *Cluster) AddReplicaSnapshot(i int, dataset, job string, sent int64) {
	c.update(func() {
		n := c.node(i)
		n.snapshots = append(n.snapshots, fmt.Sprintf("%s@__replicate_%s_%d__", dataset, job, sent))
	})
}

// runJobRemoval is the run of a marked job on the node of its guest (PVE::Replication). pvescheduler tries it each minute.
func (c *Cluster) runJobRemoval(id string) {
	job := c.live.find(replications, id)
	vmid, _, _ := strings.Cut(id, "-")
	g := c.live.guests[numberOr(vmid, 0)]
	if job == nil || g == nil {
		return
	}

	cleaned := []*node{g.node}
	if job.set["remove_job"] == "full" {
		cleaned = append(cleaned, c.nodeByName(job.set["target"]))
	}
	if slices.ContainsFunc(cleaned, func(n *node) bool { return n == nil || !n.running() || !n.quorate }) {
		c.later(time.Minute, func() { c.runJobRemoval(id) })
		return
	}

	for _, n := range cleaned {
		n.snapshots = slices.DeleteFunc(n.snapshots, func(name string) bool { return strings.Contains(name, "@__replicate_"+id+"_") })
	}
	c.live.remove(replications, func(other *object) bool { return other == job })
}
