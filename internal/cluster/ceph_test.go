package cluster_test

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

func TestStalePGsBlockOnlyIfCephReportsIt(t *testing.T) {
	c := cluster.Ceph{PGs: 33}
	c.CountPGs("stale+active+clean", 4)
	c.CountPGs("stale+undersized+peered", 1)
	if got := c.BlockedPGs(); got != 1 {
		t.Errorf("without the health check, %d are blocked, want 1", got)
	}

	c.Checks = []cluster.Check{{Code: cephhealth.PGAvailability}}
	if got := c.BlockedPGs(); got != 5 {
		t.Errorf("with the health check, %d are blocked, want 5", got)
	}
}
