package rulegen

import "fmt"

// A Ceph pool is full if either of these shares is 1.
const (
	poolSpaceUsed = "pool:ceph_pool_percent_used:max"
	poolQuotaUsed = "pool:ceph_pool_quota_used:max"
)

// poolFree is the free space of a pool. It also shrinks if other pools on the same OSDs grow.
const poolFree = "pool:ceph_pool_free_raw_bytes:min"

// PoolUsed is a query for the share of its space or of its quota that each Ceph pool uses, whichever is higher.
const PoolUsed = "(" + poolQuotaUsed + " > " + poolSpaceUsed + " or " + poolSpaceUsed + ")"

// PoolsWithTrend is a query for the Ceph pools that have enough data for PoolFullSeconds.
const PoolsWithTrend = poolFree + " offset 1d and " + poolFree + " offset 2d"

// PoolFullSeconds returns a query for the time until each Ceph pool has used up its space or its quota. The
// status page and the dashboards both use it. It is not recorded, because no alert reads it.
func PoolFullSeconds() string {
	// The label limit keeps both series of a pool with a quota.
	const earlier = `min without (limit) (%s
or label_replace(%s, "limit", "quota", "", ""))`
	ofSpace := secondsUntilGone(func(offset string) string { return poolFree + offset })
	ofQuota := secondsUntilGone(func(offset string) string { return "(1 - " + poolQuotaUsed + offset + ")" })
	return fmt.Sprintf(earlier, ofSpace, ofQuota)
}

// secondsUntilGone returns a query for the time until a rest is 0, if it has shrunk on each of the last two days. Like the forecast for
// storages, it takes the smaller loss, so that a single import does not count.
func secondsUntilGone(rest func(offset string) string) string {
	lastDay := fmt.Sprintf("(%s - %s)", rest(" offset 1d"), rest(""))
	dayBefore := fmt.Sprintf("(%s - %s)", rest(" offset 2d"), rest(" offset 1d"))
	return fmt.Sprintf("86400 * %s / ((%s < %s or %[3]s) > 0)", rest(""), lastDay, dayBefore)
}
