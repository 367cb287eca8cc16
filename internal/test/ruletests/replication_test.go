package ruletests

import "testing"

// The shipped threshold never records a single failure, so the input of this test is the recorded series.
func TestOneFailedReplicationIsNoDelay(t *testing.T) {
	runPromtool(t, need(t, "promtool", "prometheus"), "../../../alerts/testdata/replication_test.yaml")
}
