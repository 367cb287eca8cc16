package verdict

import (
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// In these cases, Ceph raises no health check, or not yet.
func TestCephIsNotHealthyWithoutEvidence(t *testing.T) {
	for _, tt := range []struct {
		name     string
		do       func(c *cluster.Ceph)
		code     cluster.Code
		severity cluster.Severity
	}{
		{"stale placement groups", func(c *cluster.Ceph) { c.CountPGs("stale+active+clean", 4) }, cluster.NotRead, cluster.Unknown},
		{"unknown placement groups", func(c *cluster.Ceph) { c.CountPGs("unknown", 4) }, cluster.NotRead, cluster.Unknown},
		{"a warning without a check", func(c *cluster.Ceph) { c.Health = "HEALTH_WARN" }, cluster.CephHealthWarning, cluster.Warning},
		{"an error without a check", func(c *cluster.Ceph) { c.Health = "HEALTH_ERR" }, cluster.CephHealthError, cluster.Critical},
	} {
		s := clustertest.Healthy()
		tt.do(s.Ceph)
		if got := Problems(s); len(got) != 1 || got[0].Code != tt.code || got[0].Severity != tt.severity {
			t.Errorf("%s: got %+v, want %s %s", tt.name, got, tt.severity, tt.code)
		}
	}
}

func TestAPoolNeedsACopyMoreThanItsMinimum(t *testing.T) {
	for _, tt := range []struct {
		size, minSize int
		want          string
	}{
		{3, 2, ""},
		{4, 3, ""},
		{3, 3, "pool rbd stops when one host is down: it keeps 3 copies and needs 3 (min_size)"},
		{2, 2, "pool rbd stops when one host is down: it keeps 2 copies and needs 2 (min_size)"},
		{2, 1, "pool rbd keeps only 2 copies: while one host is down, a failed disk means data loss"},
	} {
		s := clustertest.Healthy()
		s.Ceph.Pools = []pve.Pool{{Name: "rbd", Size: tt.size, MinSize: tt.minSize}}
		got, _ := lookup.First(Of(s).Risks, func(p cluster.Problem) bool { return p.Code == cluster.PoolHasFewCopies })
		if got.Text != tt.want {
			t.Errorf("size %d, min_size %d: got %q, want %q", tt.size, tt.minSize, got.Text, tt.want)
		}
	}
}
