package watch

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// These are the limits of the alert ReplicationFailed.
const (
	// replicationFailures is the number of failed runs in a row from which a job fails. One run also fails if the target reboots.
	replicationFailures = 2
	// maxReplicationDelay is how far a job may be behind its schedule.
	maxReplicationDelay = time.Hour
	// maxFirstReplication is how long the first run of a job may take. It copies whole disks.
	maxFirstReplication = 24 * time.Hour
)

// JudgeReplications judges the replication jobs of one node, by their IDs. now is from the clock of that node. nodes has all nodes of
// the cluster, and is empty if they are unknown.
//
// The values are those of job_status in PVE::ReplicationState. After a failure, a job is not tried again while its target is offline. So
// a node that is off causes one failed run, and no fault. A job whose target was removed from the cluster would wait forever.
// maxFailures replaces replicationFailures unless it is 0.
func JudgeReplications(jobs []pve.ReplicationJob, nodes []string, now time.Time, maxFailures float64) map[string]JobHealth {
	// A node runs one job at a time, so all its jobs wait for a first run.
	copiesWholeDisks := slices.ContainsFunc(jobs, func(j pve.ReplicationJob) bool {
		isUnfinished := j.LastSync.V == 0 && j.FailCount.V == 0 && !j.Disable.V
		return isUnfinished && now.Sub(time.Unix(j.LastTry.V, 0)) < maxFirstReplication
	})

	all := make(map[string]JobHealth, len(jobs))
	for _, j := range jobs {
		isBeingRemoved := j.NextSync.V == 1
		isLate := j.NextSync.V > 1 && now.Sub(time.Unix(j.NextSync.V, 0)) > maxReplicationDelay
		hasLostTarget := j.FailCount.V > 0 && len(nodes) > 0 && !slices.Contains(nodes, j.Target)

		switch {
		case j.Disable.V, isBeingRemoved:
			all[j.ID] = Works
		case float64(j.FailCount.V) >= cmp.Or(maxFailures, replicationFailures), hasLostTarget, isLate && !copiesWholeDisks:
			all[j.ID] = Fails
		case j.FailCount.V > 0, isLate, !j.FailCount.Known, !j.NextSync.Known:
			all[j.ID] = Undecided
		default:
			all[j.ID] = Works
		}
	}
	return all
}
