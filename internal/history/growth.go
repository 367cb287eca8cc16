package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// maxForecast is how far a forecast looks ahead, in days.
const maxForecast = 365

// A fill is the used share of a space, some days ago.
type fill struct {
	daysAgo int
	used    float64
}

// FileSystemKey returns the key of a guest's file system in Latest.GuestFull. id is the label of the guest. The root disk of a container
// has no mount point.
func FileSystemKey(id, mountPoint string) string { return id + " " + mountPoint }

// growthQuery returns the used share of the file systems of guests. With storages, it also has those that the full set has rules for.
func growthQuery(withStorages bool) string {
	ours := func(expr string) string { return expr + " and on (cluster, job, instance) " + metricname.SourceUp }
	ofContainers := `id=~"lxc.+"`
	query := fmt.Sprintf("max by (id, mountpoint) (%s / (%s > 0) or (%s))", metricname.GuestFileSystemUsedBytes, metricname.GuestFileSystemSizeBytes,
		ours(withAnyPrefix(metricname.PVEDiskUsageBytes, ofContainers)+" / ("+withAnyPrefix(metricname.PVEDiskSizeBytes, ofContainers)+" > 0)"))
	if !withStorages {
		return query
	}

	ofPool := func(metric string) string { return "max by (pool_id) (" + ours(withAnyPrefix(metric, "")) + ")" }
	ofQuota := ofPool(metricname.CephPoolStored) + " / (" + ofPool(metricname.CephPoolQuotaBytes) + " > 0)"
	return fmt.Sprintf(`%s or max by (storage, storage_node) (%s)
		or (%s > %s or %[4]s) * on (pool_id) group_right () group by (pool_id, name) (%s)`,
		query, storageUsedMetric, ofQuota, ofPool(metricname.CephPoolPercentUsed), ours(withAnyPrefix(metricname.CephPoolMetadata, "")))
}

// readGrowth returns the forecasts of Latest, from a few moments of the last two weeks. Without storages, it sets only GuestFull.
func (r reader) readGrowth(ctx context.Context, withStorages bool) (Latest, error) {
	guests, storages, pools := map[string][]fill{}, map[string][]fill{}, map[string][]fill{}
	for _, daysAgo := range []int{0, 1, 2, 3, 4, 7, 8, 14, 15} { // the next day stands in for one without data
		found, err := r.vector(ctx, growthQuery(withStorages), r.to.Add(-time.Duration(daysAgo)*24*time.Hour))
		if err != nil {
			return Latest{}, err
		}

		for _, s := range found {
			labels := span{labels: s.Metric}
			all, key := guests, FileSystemKey(labels.label("id"), labels.label("mountpoint"))
			switch {
			case labels.label("storage") != "":
				all, key = storages, labels.label("storage_node")+"/"+labels.label("storage")
			case labels.label("pool_id") != "":
				all, key = pools, labels.label("name")
			}
			if daysAgo == 0 || all[key] != nil {
				all[key] = append(all[key], fill{daysAgo, float64(s.Value)})
			}
		}
	}

	l := Latest{GuestFull: forecasts(guests)}
	if !withStorages {
		return l, nil
	}

	l.Full = forecasts(storages)
	l.PoolFull = forecasts(pools)
	l.GrowingPools = map[string]float64{}
	l.IsTrendOfWeeks = true
	l.WithTrend = withTrend(storages)
	l.PoolsWithTrend = withTrend(pools)
	return l, nil
}

// withTrend returns 1 for each space that has enough data for a forecast.
func withTrend(spaces map[string][]fill) map[string]float64 {
	all := map[string]float64{}
	for key, fills := range spaces {
		if _, isKnown := dailyGrowth(fills, 1); isKnown {
			all[key] = 1
		}
	}
	return all
}

// forecasts returns the seconds until each space is full, if it grows.
func forecasts(spaces map[string][]fill) map[string]float64 {
	all := map[string]float64{}
	for key, fills := range spaces {
		growth := expectedGrowth(fills)
		if days := (1 - fills[0].used) / growth; growth > 0 && days > 0 && days < maxForecast {
			all[key] = days * 24 * time.Hour.Seconds()
		}
	}
	return all
}

// expectedGrowth returns the growth of a day. That of weeks includes the weekends. That of the last days replaces it if it is much faster.
func expectedGrowth(fills []fill) float64 {
	recent, _ := dailyGrowth(fills, 1)
	for _, days := range []int{7, 4, 2} {
		if usual, isKnown := dailyGrowth(fills, days); isKnown && recent <= 2*usual {
			return usual
		} else if isKnown {
			break
		}
	}
	return recent
}

// dailyGrowth returns the smaller growth of the last two periods of at least some days, so that a single import does not count. fills
// begins with the present.
func dailyGrowth(fills []fill, days int) (growth float64, isKnown bool) {
	before := func(newer fill) (fill, bool) {
		i := slices.IndexFunc(fills, func(f fill) bool { return f.daysAgo >= newer.daysAgo+days })
		return fills[max(i, 0)], i >= 0
	}
	between := func(newer, older fill) float64 {
		return (newer.used - older.used) / float64(older.daysAgo-newer.daysAgo)
	}

	middle, hasMiddle := before(fills[0])
	oldest, hasOldest := before(middle)
	if !hasMiddle || !hasOldest {
		return 0, false
	}
	return min(between(fills[0], middle), between(middle, oldest)), true
}
