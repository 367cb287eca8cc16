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
	return Column{Title: "Full in", Expr: expr, Unit: "suffix: days", Words: daysLeftWords(grey), Plain: true, whole: true}
}

const storageUsed = `pve_disk_usage_bytes{id=~"storage/.+"}`

// storageSize has the storages of the nodes that match a regular expression. One that is not available has the size 0.
func storageSize(nodes string) string {
	return `(pve_disk_size_bytes{CLUSTER, id=~"storage/` + nodes + `/.+"} > 0)`
}

func storageFree(nodes string) string { return storageSize(nodes) + ` - ` + storageUsed }

func storageDaysLeft(nodes string) string {
	const size = `pve_disk_size_bytes{id=~"storage/.+"}`
	const free = `(` + size + ` OFFSET - ` + storageUsed + ` OFFSET)`
	return `(` + daysLeft(free, storageUsed+` / `+size, storageUsed) + `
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

// storageRows has 1 for each storage on each chosen node. Its labels storage and node name the row of the table, which is the same for all
// nodes of a shared storage.
const storageRows = `(label_replace(group by (cluster, id, storage) (pve_storage_info{CLUSTER, node=~"$node"})
    and on (cluster, storage) label_replace(pve_storage_shared == 1, "storage", "$1", "id", ".+/(.+)"), "node", "(shared)", "", "")
  or on (cluster, id) group by (cluster, id, storage, node) (pve_storage_info{CLUSTER, node=~"$node"}))`

// byStorageRow aggregates series with the ID of a storage to the rows of storageRows.
func byStorageRow(aggregation, expr string) string {
	return aggregation + ` by (cluster, storage, node) ((` + expr + `)
  * on (cluster, id) group_left (storage, node) ` + storageRows + `)`
}

func storageTable() Panel {
	const about = "Each storage of each node. A shared storage has one row, with the worst value of its online nodes. " +
		"Offline on: the number of nodes that cannot use it; the alert names them. " + aboutDaysLeft
	const storages = `pve_storage_info{CLUSTER, node=~"$node"}`
	used := byStorageRow("max", storageUsed+` / `+storageSize("$node"))
	// A shared storage has no node in the series of an alert.
	rowsOf := func(faults string) string {
		return byStorageRow("group", storages+` and on (cluster, storage, node) label_replace(`+faults+`, "node", "$1", "storage_node", "(.*)")
  or `+storages+` and on (cluster, storage, storage_node) (`+faults+`)`)
	}

	// A storage that is not available, but has no series for its alert, is excused.
	const hasNoAlert = `quorate_storage_unavailable == 1 unless on (cluster, node, storage) quorate_alert_value{alert="StorageUnavailable"}`
	const online = `(` + storages + onOnlineNodes + `)`
	const available = `min by (cluster, id) (pve_up{id=~"storage/.+"} and on (cluster, instance, id) ` + online + `)`
	states := byStorageRow("min", `3 * group by (cluster, id) (`+storages+` and on (cluster, node, storage) (`+hasNoAlert+`)
  and on (cluster) quorate_core_metrics_version >= 3)
or 2 * `+available+`
or group by (cluster, id) `+online) + `
or group by (cluster, storage, node) ` + storageRows

	return table("Storages", about,
		[]Key{{Label: "storage", Title: "Storage"}, {Label: "node", Title: "Node", example: "(shared)"}, {Label: "plugintype", Title: "Type"}},
		Column{Title: "State", Expr: states, Words: []Word{
			{0, "offline", orange, ""}, {1, "unknown", purple, ""}, {2, "available", green, ""}, {3, "off as usual", transparent, ""},
		}},
		Column{Title: "Used", Expr: used, Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: byStorageRow("max", storageSize("$node")), Unit: "bytes"},
		Column{Title: "Free", Expr: byStorageRow("min", storageFree("$node")), Unit: "bytes"},
		daysLeftColumn(byStorageRow("min", storageDaysLeft("$node"))),
		storageLimitColumn(rowsOf, used),
		Column{
			Title: "Offline on", Expr: byStorageRow("sum", `1 - `+available), Unit: "suffix: nodes",
			Words: []Word{{0, "-", grey, ""}, {1, "1 node", grey, ""}}, Plain: true,
		},
		Column{Expr: `group by (cluster, storage, node, plugintype) (` + storageRows + `
  * on (cluster, id) group_left (plugintype) topk by (cluster, id) (1, pve_storage_info{plugintype!=""}))`},
	).size(24, 10).none("unknown").ascending("State").descending("Limit").descending("Used").runbooks("StorageUnavailable")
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
