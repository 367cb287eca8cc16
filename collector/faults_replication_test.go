package collector

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

func TestAReplicationIsJudgedWithItsTargetAndTheClockOfItsNode(t *testing.T) {
	const now, hour = 1_800_000_000, 3600
	for _, tt := range []struct {
		name           string
		target         string
		failures, next int64
		nodeAhead      time.Duration
		wantFault      bool
	}{
		{name: "the target is off", target: "pve2", failures: 1},
		{name: "the target was removed from the cluster", target: "pve3", failures: 1, wantFault: true},
		{name: "our clock is ahead", target: "pve2", next: now - 2*hour + 60, nodeAhead: -2 * time.Hour},
		{name: "our clock is behind", target: "pve2", next: now + 6*hour, nodeAhead: 8 * time.Hour, wantFault: true},
	} {
		known := func(v int64) pve.Int { return pve.Int{V: v, Known: true} }
		job := pve.ReplicationJob{ID: "100-0", Target: tt.target, LastSync: known(now - 3*hour), FailCount: known(tt.failures), NextSync: known(tt.next)}

		s := &Scrape{exporter: &Exporter{replicationFaults: newRecentFaults(faults.NewOpen(time.Now), faults.FailedReplication)}}
		s.metrics.replications = map[string][]pve.ReplicationJob{"pve1": {job}}
		s.metrics.remote = &remoteFacts{ClusterView: watch.ClusterView{Nodes: map[string]watch.NodeView{"pve1": {ClockAhead: tt.nodeAhead}}}}
		state := cluster.State{At: time.Unix(now, 0), Quorate: new(true), Nodes: []cluster.Node{{Name: "pve1"}, {Name: "pve2"}}}

		var m Metrics
		s.addFailedReplications(&m, state)
		if got := m.families.Is(replicationFailed.Name, 1); got != tt.wantFault {
			t.Errorf("%s: the job has a fault: %t, want %t", tt.name, got, tt.wantFault)
		}
	}
}
