package cluster

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/pve"
)

// Found is the result of Find: the answers of the nodes that it has asked.
type Found struct {
	Quorate pve.Members   // of the first node with quorum; its Node is "" if there is none
	Without []pve.Members // of nodes without quorum
	Others  []pve.Members // of nodes in another cluster, or in none
	Failed  []error       // of nodes that did not answer
}

// Find asks the nodes in turn which members they see, and stops at the first one that is in the cluster and has quorum. Only a node with
// quorum has current values and accepts changes. If cluster is "", a node of any cluster is accepted.
func Find(ctx context.Context, cluster string, nodes []string, read func(context.Context, string) (pve.Members, error)) (f Found) {
	for _, n := range nodes {
		m, err := read(ctx, n)
		m.Node = n
		isOtherCluster := cluster != "" && m.Name != cluster
		switch {
		case err != nil:
			f.Failed = append(f.Failed, err)
		case m.Name == "" || isOtherCluster:
			f.Others = append(f.Others, m)
		case !m.Quorate:
			f.Without = append(f.Without, m)
		default:
			f.Quorate = m
			return f
		}
		if ctx.Err() != nil {
			return f
		}
	}
	return f
}

// Named returns the words for a cluster in a sentence: cluster "prod", or "no cluster" for an empty name.
func Named(cluster string) string {
	if cluster == "" {
		return "no cluster"
	}
	return fmt.Sprintf("cluster %q", cluster)
}
