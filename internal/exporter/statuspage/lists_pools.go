package statuspage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// poolTable lists the Ceph pools. Sizes count the data once, not each replica, like STORED and MAX AVAIL in `ceph df`.
func poolTable(f collector.MetricSet, s cluster.State, faulty faultIndex, latest history.Latest) table {
	t := table{Title: "Pools", Columns: []string{"Pool", "Type", "State", "Copies", "Placement groups", "Used", "Free", "Quota", "Full in"}}
	if cephIsUnknown(s) {
		t.Note = cephNotRead
		t.Unknown = true
		return t
	}

	by := func(metric string) map[string]float64 { return f.By(metric, "pool_id") }
	copies := by(metricname.CephPoolCopies)
	needed := by(metricname.CephPoolMinCopies)
	ratios := by(metricname.CephPoolPercentUsed)
	stored := by(metricname.CephPoolStored)
	available := by(metricname.CephPoolMaxAvail)
	quotas := by(metricname.CephPoolQuotaBytes)

	for pool := range f.Each(metricname.CephPoolMetadata) {
		id := pool.Label("pool_id")
		pgs := poolPGs(f, id)
		var clean, used, free cell
		if pgs.Total > 0 && !pgs.OfAllPools {
			clean = number(fmt.Sprintf("%d of %d", pgs.Clean, pgs.Total), float64(pgs.Total))
			clean.Note = "clean"
		}
		if ratio, known := ratios[id]; known {
			used = percentCell(ratio, 1, sizeCell(stored[id]).Text)
			used.Severity = faulty.severity("pool "+pool.Label("name"), cluster.CephPoolNearFull)
		}
		if bytes, known := available[id]; known {
			free = number(human.Size(bytes), bytes)
		}

		kept := formattedCell(copies, id, "%.0f")
		kept.Note = formattedCell(needed, id, "configured, %.0f needed").Text
		t.Rows = append(t.Rows, []cell{
			{Text: pool.Label("name"), Link: address{pool: pool.Label("name")}.String(), Place: placeOfNode(s, anyOnlineNode(s), poolsTab)},
			plain(pool.Label("type")),
			condition(verdict.PoolCondition(s, pgs)),
			kept,
			clean,
			used,
			free,
			sizeCell(quotas[id]),
			durationCell(latest.PoolFull[pool.Label("name")]),
		})
	}

	slices.SortFunc(t.Rows, func(a, b []cell) int { return cmp.Compare(a[0].Text, b[0].Text) })
	return t
}

// growingPoolsUsed returns the used share of the pools that have a forecast, by their names.
func growingPoolsUsed(f collector.MetricSet, latest history.Latest) map[string]float64 {
	used := map[string]float64{}
	ratios := f.By(metricname.CephPoolPercentUsed, "pool_id")
	for pool := range f.Each(metricname.CephPoolMetadata) {
		if name := pool.Label("name"); latest.PoolFull[name] > 0 {
			used[name] = ratios[pool.Label("pool_id")]
		}
	}
	return used
}

// poolPGs counts the placement groups of a pool. If Ceph was read through the API, it counts those of all pools, which have no ID.
func poolPGs(f collector.MetricSet, id string) verdict.PoolPGs {
	_, hasOnlySum := f.By(metricname.CephPGTotal, "pool_id")[""]
	if hasOnlySum {
		id = ""
	}

	count := func(metric string) int { return int(f.By(metric, "pool_id")[id]) }
	return verdict.PoolPGs{
		Total:    count(metricname.CephPGTotal),
		Active:   count(metricname.CephPGActive),
		Clean:    count(metricname.CephPGClean),
		Degraded: max(count(metricname.CephPGDegraded), count(metricname.CephPGUndersized)),
		Stale:    count(metricname.CephPGStale),
		Unknown:  count(metricname.CephPGUnknown),

		OfAllPools: hasOnlySum,
	}
}
