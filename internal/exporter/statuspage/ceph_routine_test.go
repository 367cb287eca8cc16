package statuspage

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
)

func TestAMergeOfPGsIsAProblemOnlyIfItHangs(t *testing.T) {
	merge := []string{
		`ceph_pg_active{pool_id=""} 126`, `ceph_pg_premerge{pool_id=""} 2`,
		`ceph_health_status 1`, `ceph_health_detail{name="PG_AVAILABILITY",severity="HEALTH_WARN"} 1`,
	}
	if v := remoteView(t, append(merge, `quorate_ceph_pgs_advancing 1`)...); v.Verdict() != "healthy" {
		t.Errorf("a merge that advances is %q: %+v", v.Verdict(), v.Problems)
	}

	v := remoteView(t, append(merge, `quorate_ceph_pgs_advancing 0`)...)
	if !slices.ContainsFunc(v.Problems, func(p cluster.Problem) bool { return p.Code == cluster.CephPGsInactive }) {
		t.Errorf("a merge that hangs has the problems %+v", v.Problems)
	}
}

func TestAFlappingOSDIsAProblemWhileItIsUp(t *testing.T) {
	v := remoteView(t, `quorate_osd_flapping{ceph_daemon="osd.0",osd_host="pve1"} 3`, `quorate_osd_flapping{ceph_daemon="osd.1",osd_host="pve2"} 0`)
	if got, _ := cluster.Sentences(v.Problems); !slices.Equal(got, []string{"osd.0 on pve1 went down again and again"}) {
		t.Errorf("got %q", got)
	}
}
