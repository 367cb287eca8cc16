package watch

import "github.com/quorate/quorate/internal/pve"

// ReplicationJobs returns the replication jobs of each online node whose jobs are known. A node that is known to have none has an empty
// entry. v and resources must be those of the same scrape.
func (c *ClusterWatch) ReplicationJobs(v ClusterView, resources []pve.Resource) map[string][]pve.ReplicationJob {
	nodeOf := map[int64]string{}
	for _, r := range resources {
		if r.VMID.Known {
			nodeOf[r.VMID.V] = r.Node
		}
	}

	configured, isRecent, err := c.replications.get(c.now())
	isListed := isRecent && err == nil
	hasJobs := map[string]bool{}
	for _, j := range configured {
		hasJobs[nodeOf[j.Guest.V]] = true
	}

	byNode := map[string][]pve.ReplicationJob{}
	for name, n := range v.Nodes {
		hasNone := isListed && !hasJobs[name]
		if !n.isOnline || n.Replication == nil && !hasNone {
			continue
		}

		byNode[name] = nil
		for _, j := range n.Replication {
			if nodeOf[j.Guest.V] == name { // the job of a guest that has left since the read is that of its new node
				byNode[name] = append(byNode[name], j)
			}
		}
	}
	return byNode
}
