package history

import (
	"context"
	"strings"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Replication is a storage replication job.
type Replication struct {
	Target   string  // the node to which the job replicates
	Synced   float64 // Unix time of the last successful run; 0 if there was none
	Failures int     // failed runs since the last successful one
}

// replications returns the jobs of the nodes whose exporters answer, by their ID, such as 100-0.
func (r reader) replications(ctx context.Context, clusterName string) (map[string]Replication, error) {
	const withTarget = `pve_replication_info * on (instance, id) group_left () max by (instance, id) (pve_replication_last_sync_timestamp_seconds)`
	synced, err := r.vector(ctx, `topk by (id) (1, `+prom.OfCluster(withTarget, clusterName)+`)`, r.to)
	if err != nil {
		return nil, err
	}
	failed, err := r.vector(ctx, `max by (id) (`+prom.OfCluster(metricname.PVEReplicationFailedSyncs, clusterName)+`)`, r.to)
	if err != nil {
		return nil, err
	}

	failures := map[string]int{}
	for _, s := range failed {
		failures[string(s.Metric["id"])] = int(s.Value)
	}
	jobs := map[string]Replication{}
	for _, s := range synced {
		id := string(s.Metric["id"])
		jobs[id] = Replication{Target: strings.TrimPrefix(string(s.Metric["target"]), "node/"), Synced: float64(s.Value), Failures: failures[id]}
	}
	return jobs, nil
}
