package rulegen

import "fmt"

// A Ceph pool is full if either of these shares is 1.
const (
	poolSpaceUsed = "pool:ceph_pool_percent_used:max"
	poolQuotaUsed = "pool:ceph_pool_quota_used:max"
)

// PoolUsed is a query for the share of its space or of its quota that each Ceph pool uses, whichever is higher.
const PoolUsed = "(" + poolQuotaUsed + " > " + poolSpaceUsed + " or " + poolSpaceUsed + ")"

// PoolFullSeconds returns a query for the time until each growing Ceph pool has used up its space or its quota. The
// status page and the dashboards both use it. It is not recorded, because no alert reads it.
func PoolFullSeconds() string {
	// The label limit keeps both series of a pool with a quota.
	const earlier = `min without (limit) (%s
or label_replace(%s, "limit", "quota", "", ""))`
	return fmt.Sprintf(earlier, secondsUntilFull(poolSpaceUsed), secondsUntilFull(poolQuotaUsed))
}

// secondsUntilFull returns a query for the time until a share is 1.
func secondsUntilFull(share string) string {
	return fmt.Sprintf("86400 * (1 - %s) / %s", share, dailyGrowth(share))
}

// dailyGrowth returns a query for the growth of a selector in a day, if it has grown on each of the last two. Like the forecast for
// storages, it takes the smaller growth, so that a single import does not count.
func dailyGrowth(selector string) string {
	lastDay := fmt.Sprintf("(%s - %[1]s offset 1d)", selector)
	dayBefore := fmt.Sprintf("(%s offset 1d - %[1]s offset 2d)", selector)
	return fmt.Sprintf("((%s < %s or %[2]s) > 0)", lastDay, dayBefore)
}
