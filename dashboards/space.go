package dashboards

import (
	"fmt"
	"strings"
)

// The values of daysLeft that are no number of days. Of several pools or nodes, the lowest value is shown. So one that is full in years
// hides none without a trend, and an exporter that is new hides no other.
const (
	isFull     = -1
	noTrend    = 366
	overAYear  = 367
	tooFewDays = 368
)

const aboutDaysLeft = "Full in: at the smaller loss of free space of the last two days. no clear trend: it has not shrunk on both. " +
	"too little data: Prometheus has no value from two days ago."

// daysLeft returns the days until the free space is gone. free is a product, or in brackets, and has OFFSET after each selector.
// share is the used share, and selector has the same labels.
//
// The growth of the used space would give too many days for pools and storages that share their free space.
func daysLeft(free, share, selector string) string {
	ago := func(offset string) string { return strings.ReplaceAll(free, " OFFSET", offset) }
	lastDay := ago(" offset 1d") + " - " + ago("")
	dayBefore := ago(" offset 2d") + " - " + ago(" offset 1d")
	dailyLoss := fmt.Sprintf("((%s < %s or %[2]s) > 0)", lastDay, dayBefore)

	return fmt.Sprintf(`%d * (%s > bool %g > 0)
  or clamp_max(floor(%s / %s), %d)
  or %d + 0 * %s offset 2d
  or %d + 0 * %[8]s`, isFull, share, fullShare(), ago(""), dailyLoss, overAYear, noTrend, selector, tooFewDays)
}

func daysLeftWords(colour string) []Word {
	return []Word{
		{isFull, "full", colour, ""}, {0, "under a day", colour, ""}, {1, "1 day", colour, ""},
		{noTrend, "no clear trend", colour, ""}, {overAYear, "over a year", colour, ""}, {tooFewDays, "too little data", colour, ""},
	}
}

func daysLeftColumn(expr string) Column {
	return Column{Title: "Full in", Expr: expr, Unit: "suffix: days", Words: daysLeftWords(grey), Plain: true, whole: true, pixels: 106}
}

const storageUsed = `pve_disk_usage_bytes{id=~"storage/.+"}`

// storageSize has the storages of the nodes that match a regular expression. One that is not available has the size 0.
func storageSize(nodes string) string {
	return `(pve_disk_size_bytes{CLUSTER, id=~"storage/` + nodes + `/.+"} > 0)`
}

func storageFree(nodes string) string { return storageSize(nodes) + ` - ` + storageUsed }

func storageDaysLeft(nodes string) string {
	const free = `(pve_disk_size_bytes OFFSET - pve_disk_usage_bytes OFFSET)`
	return `(` + daysLeft(free, storageUsed+` / pve_disk_size_bytes`, storageUsed) + `
) and ` + storageSize(nodes)
}

// storageFromID adds the label storage="local" to series with the label id="storage/pve1/local".
func storageFromID(expr string) string {
	return `label_replace(` + expr + `, "storage", "$1", "id", ".+/(.+)")`
}

// storageUse has the highest used share of each storage on the nodes that match a regular expression.
func storageUse(nodes string) string {
	return `max by (cluster, storage) (` + storageFromID(storageUsed+` / `+storageSize(nodes)) + `)`
}

func storageSteps() []Step {
	return []Step{from(defaultLimit("StorageNearFull"), orange, "StorageNearFull"), from(fullShare(), red, "StorageFull")}
}

// storageLimitColumn shows the limit that each storage has passed. rows gives the series of an alert the labels of the table.
func storageLimitColumn(rows func(string) string, measured string) Column {
	return limitColumn(`2 * `+rows(pastLimit("StorageFull"))+"\nor "+rows(pastLimit("StorageNearFull")), measured,
		Word{1, "near", orange, "StorageNearFull"}, Word{2, "full", red, "StorageFull"})
}

func storageTable() Panel {
	const storages = `pve_storage_info{CLUSTER, node=~"$node"}`
	used := `max by (cluster, id) (` + storageUsed + ` / ` + storageSize("$node") + `)`
	// A shared storage has no node in the series of an alert.
	rowsOf := func(faults string) string {
		return `group by (cluster, id) (` + storages + ` and on (cluster, storage, node) label_replace(` + faults + `, "node", "$1", "storage_node", "(.*)")
  or ` + storages + ` and on (cluster, storage, storage_node) (` + faults + `))`
	}
	// A storage that is not available, but has no series for its alert, is excused.
	const hasNoAlert = `quorate_storage_unavailable == 1 unless on (cluster, node, storage) quorate_alert_value{alert="StorageUnavailable"}`

	return table("Storages", "All storages of each node. "+aboutDaysLeft,
		[]Key{{Label: "storage", Title: "Storage"}, {Label: "node", Title: "Node", Width: 70}, {Label: "id"}, {Label: "plugintype", Title: "Type", Width: 80}},
		Column{
			Title: "State", Words: append(upWords("available", "offline", orange, ""), unknownWord(), Word{2, "off as usual", transparent, ""}),
			Expr: `2 * group by (cluster, id) (` + storages + ` and on (cluster, node, storage) (` + hasNoAlert + `)
  and on (cluster) quorate_core_metrics_version >= 3)
or min by (cluster, id) (pve_up{id=~"storage/.+"} and on (cluster, instance, id) (` + storages + onOnlineNodes + `))
or -group by (cluster, id) (` + storages + `)`,
		},
		Column{Title: "Used", Expr: used, Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: `max by (cluster, id) ` + storageSize("$node"), Unit: "bytes"},
		Column{Title: "Free", Expr: `min by (cluster, id) (` + storageFree("$node") + `)`, Unit: "bytes"},
		daysLeftColumn(`min by (cluster, id) (`+storageDaysLeft("$node")+`)`),
		storageLimitColumn(rowsOf, used),
		Column{Expr: `group by (cluster, id, storage, node, plugintype) (` + storages + `)`},
	).size(24, 10).none("unknown").ascending("State").thenDescending("Used").runbooks("StorageUnavailable")
}

func cephSpaceTiles() []Panel {
	// A token gives no free space of a pool. Proxmox VE adds it to the used space for the size of a storage.
	ofStorages := storageFree(".+") + ` and on (cluster, instance, id) pve_storage_info{plugintype=~"rbd|cephfs"}`
	const usedShare = `ceph_pool_percent_used`
	const freeOfPool = `ceph_pool_bytes_used OFFSET * (1 / ceph_pool_percent_used OFFSET - 1)` // with its copies
	const aboutFree = "Data that guests can still write, in the pool with the least space. Copies are taken off, and quotas are not. " +
		"With only a token, it is from the storages of the types RBD and CephFS, also those of an external Ceph."

	return []Panel{
		tile("Space used", "Used share of the total disk space.",
			`max by (cluster) (ceph_cluster_total_used_raw_bytes{CLUSTER} / ceph_cluster_total_bytes)`).unit("percentunit").withDecimals(1).size(3, 3),
		tile("Fullest pool", "How full the fullest pool is.", `max by (cluster) (ceph_pool_percent_used{CLUSTER}`+withCeph+`)`).
			unit("percentunit").withDecimals(1).runbooks("CephPoolNearFull").size(3, 3),
		tile("Free for guests", aboutFree, `min by (cluster) (ceph_pool_max_avail{CLUSTER}`+withCeph+`)
or min by (cluster) (`+ofStorages+withCeph+`)`).unit("bytes").size(4, 3),
		tile("Full in", "When the first pool is full, without its quota. "+aboutDaysLeft,
			`min by (cluster) ((`+daysLeft(freeOfPool, usedShare, usedShare)+`
) and ceph_pool_percent_used{CLUSTER}`+withCeph+`)`).unit("suffix: days").words(daysLeftWords(transparent)...).runbooks("CephPoolGrowth").size(4, 3),
	}
}
