package nodes

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// ReadReplicaTimes returns the time of the newest replication snapshot of each dataset in a ZFS pool, by the name of the dataset. pool
// can be a dataset itself. It is an error if the node does not have the pool.
func ReadReplicaTimes(ctx context.Context, s Shell, pool string) (map[string]time.Time, error) {
	found := runAndParse(ctx, s, parseReplicaTimes, Query("zfs", "list", "-H", "-r", "-t", "snapshot", "-o", "name", "--", pool))
	return found.Or(nil), found.Err()
}

// replicaSnapshot matches the name of a replication snapshot, such as __replicate_100-0_1767225600__. The name has the ID of the job and
// the start time of the replication (PVE::ReplicationState). The ID of any job matches, because a job also sends the snapshots of other
// jobs.
var replicaSnapshot = regexp.MustCompile(`^__replicate_\d+-\d+_(\d{1,11})__$`)

func parseReplicaTimes(out string) (map[string]time.Time, error) {
	newest := map[string]time.Time{}
	for line := range strings.Lines(out) {
		dataset, snapshot, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "@")
		if !ok {
			return nil, fmt.Errorf("%.80q is not the name of a snapshot", line)
		}
		match := replicaSnapshot.FindStringSubmatch(snapshot)
		if match == nil {
			continue
		}
		seconds, err := strconv.ParseInt(match[1], 10, 64)
		if err != nil {
			return nil, err
		}
		if at := time.Unix(seconds, 0); at.After(newest[dataset]) {
			newest[dataset] = at
		}
	}
	return newest, nil
}
