package collector

import (
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/text/metricname"
)

var replicationFailed = NewGauge("quorate_replication_failed",
	"1 for an enabled replication job that has failed twice in a row, or is more than an hour behind its schedule; then 0 for 10 minutes. "+
		"While the first run of a job copies whole disks, no job of its node is late for a day. Absent while the job is not read.", "id")

// addFailedReplications judges the replication jobs of the nodes that this exporter watches.
func (s *Scrape) addFailedReplications(m *Metrics, state cluster.State) {
	var nodes []string
	if state.HasQuorum() {
		nodes = state.NodeNames()
	}

	maxFailures, _ := state.Normal.Threshold(string(cluster.ReplicationFailed), normal.Object{})
	byNode := map[string]map[jobKey]watch.JobHealth{}
	for node, jobs := range s.metrics.replications {
		nodeTime := state.At
		if remote := s.metrics.remote; remote != nil {
			nodeTime = nodeTime.Add(remote.Nodes[node].ClockAhead)
		}

		byNode[node] = map[jobKey]watch.JobHealth{}
		for id, judgement := range watch.JudgeReplications(jobs, nodes, nodeTime, maxFailures) {
			byNode[node][jobKey{id: id}] = judgement
		}
	}

	for key, fails := range s.exporter.replicationFaults.update(byNode, nodes, state.At) {
		m.Add(replicationFailed, boolean(fails), key.id)
	}
}

// failedReplications returns the jobs that quorate_replication_failed reports.
func (f MetricSet) failedReplications() (all []cluster.FailedReplication) {
	fails := f.By(replicationFailed.Name, "id")
	failures := f.By(metricname.PVEReplicationFailedSyncs, "id")
	synced := f.By(metricname.PVEReplicationLastSyncTimestamp, "id")

	for job := range f.Each(metricname.PVEReplicationInfo) {
		id := job.Label("id")
		if fails[id] != 1 {
			continue
		}

		r := cluster.FailedReplication{Job: id, Target: strings.TrimPrefix(job.Label("target"), "node/"), Failures: int(failures[id])}
		guest, _, _ := strings.Cut(id, "-")
		r.VMID, _ = strconv.Atoi(guest) // 0 is no guest
		if synced[id] > 0 {
			r.LastSync = time.Unix(int64(synced[id]), 0)
		}
		all = append(all, r)
	}
	return all
}

// StoppedReplications returns the IDs of the replication jobs that are disabled, or are being removed. They have a time for their next
// run, but are not due.
func (f MetricSet) StoppedReplications() map[string]bool {
	due := f.By(replicationDue.Name, "id")
	stopped := map[string]bool{}
	for id, next := range f.By(replicationNextSync, "id") {
		if next > 0 && due[id] == 0 {
			stopped[id] = true
		}
	}
	return stopped
}
