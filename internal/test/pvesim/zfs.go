package pvesim

import (
	"fmt"
	"slices"
	"strings"
)

// The snapshots that replication leaves on its targets.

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
