package server

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// poolTable has the pools of Ceph. Sizes are without the copies, as in `ceph df`.
func poolTable(f collector.Facts, s cluster.State) table {
	t := table{Title: "Pools", Columns: []string{"Pool", "Type", "State", "Copies", "Placement groups", "Used", "Free", "Quota"}}
	if cephIsUnknown(s) {
		t.Note = cephNotRead
		t.Unknown = true
		return t
	}

	by := func(metric string) map[string]float64 { return f.By(metric, "pool_id") }
	copies, needed := by("quorate_ceph_pool_copies"), by("quorate_ceph_pool_min_copies")
	ratios, stored := by("ceph_pool_percent_used"), by("ceph_pool_stored")
	available, quotas := by("ceph_pool_max_avail"), by("ceph_pool_quota_bytes")

	for pool := range f.Each("ceph_pool_metadata") {
		id := pool.Label("pool_id")
		pgs := poolPGs(f, id)
		var clean, used, free cell
		if pgs.Total > 0 {
			clean = number(fmt.Sprintf("%d of %d", pgs.Clean, pgs.Total), float64(pgs.Total))
			clean.Note = "clean"
		}
		if ratio, known := ratios[id]; known {
			used = share(ratio, 1, size(stored[id]).Text)
		}
		if bytes, known := available[id]; known {
			free = number(human.Size(bytes), bytes)
		}

		kept := formatted(copies, id, "%.0f")
		kept.Note = formatted(needed, id, "configured, %.0f needed").Text
		t.Rows = append(t.Rows, []cell{
			plain(pool.Label("name")).at(placeOfNode(s, s.Reader, poolsTab)),
			plain(pool.Label("type")),
			condition(s.PoolCondition(pgs)),
			kept,
			clean,
			used,
			free,
			size(quotas[id]),
		})
	}

	slices.SortFunc(t.Rows, func(a, b []cell) int { return cmp.Compare(a[0].Text, b[0].Text) })
	return t
}

func poolPGs(f collector.Facts, id string) cluster.PoolPGs {
	count := func(metric string) int { return int(f.By(metric, "pool_id")[id]) }
	return cluster.PoolPGs{
		Total:    count("ceph_pg_total"),
		Active:   count("ceph_pg_active"),
		Clean:    count("ceph_pg_clean"),
		Degraded: max(count("ceph_pg_degraded"), count("ceph_pg_undersized")),
		Stale:    count("ceph_pg_stale"),
		Unknown:  count("ceph_pg_unknown"),
	}
}
