package dashboards

import (
	"fmt"

	"github.com/quorate/quorate/internal/rulegen"
)

// backupAge is the time since the last backup task that saved a guest. The rules remember that task if its node is lost.
const backupAge = `(time() - max by (cluster, id) (quorate:guest_backup_timestamp_seconds:max{CLUSTER}))`

// backupTable lists all guests, those without a recent good backup first.
func backupTable() Panel {
	const about = "The last backup task of each guest, the worst first. A guest is marked as soon as its alert is pending. " +
		"A stopped guest needs no new backup. task OK does not show that the backup still exists."
	const guests = `group by (cluster, id) (pve_guest_info{CLUSTER, template!="1"})`
	// The factors are the numbers of the Words below, and the first branch that has the guest wins.
	const states = `-group by (cluster, id) (ALERTS{CLUSTER, alertname=~"GuestBackup(Missing|Corrupt)"})
or 0 * group by (cluster, id) (quorate_guest_backup_failed{CLUSTER} > 0)
or 1 * group by (cluster, id) (ALERTS{CLUSTER, alertname="GuestNotBackedUp"})
or 2 * group by (cluster, id) (ALERTS{CLUSTER, alertname="GuestBackupOld"})
or 5 * group by (cluster, id) (quorate:guest_up{CLUSTER} == 0)
or 4 * group by (cluster, id) (` + rulegen.RecentBackups + `)`

	return table("Backups, the worst first", about, guestKeys(),
		Column{Title: "Backup", Expr: `(` + states + `
or 3 * ` + guests + `) and ` + guests, Words: []Word{
			{-1, "lost", orange, "GuestBackupMissing"},
			{0, "failed", orange, "BackupFailed"},
			{1, "no job", orange, "GuestNotBackedUp"},
			{2, "too old", orange, "GuestBackupOld"},
			{3, "unknown", purple, ""},
			{4, "task OK", green, ""},
			{5, "stopped", grey, ""},
		}},
		ageColumn("Age", backupAge+` and `+guests+` or -`+guests),
		Column{Expr: guests + named},
	).none("unknown: no guest is reported").ascending("Backup").descending("Age")
}

// ageColumn shows seconds, and -1 as unknown.
func ageColumn(title, expr string) Column {
	return Column{Title: title, Expr: expr, Unit: "s", Words: []Word{unknownWord()}, Plain: true, whole: true}
}

// Values of the column "Full in", in days.
const (
	poolGrowthHorizon = 5   // how far the alert CephPoolGrowth looks ahead; it gives no date
	forecastLimit     = 365 // a later date counts as no forecast
	nearlyFull        = 366 // without a forecast; sorts before the unknown rows
	notMeasured       = 367
	noForecast        = 368 // sorts last
)

// fullShare returns the used share above which a storage is full: the default limit of the alert StorageFull. The table needs it because
// that alert leaves out the storages for backups, and a full storage does not grow, so it has no forecast.
func fullShare() float64 { return defaultLimit("StorageFull") }

// fullFirstTable lists the storages, root file systems and Ceph pools in the order in which they become full.
func fullFirstTable() Panel {
	const about = "When each storage is full, at the growth of the last two days. For a Ceph pool, its quota counts too. " +
		"no forecast: it does not grow steadily, or there are not yet two days of data."
	// Proxmox VE repeats the last values of a lost node for 5 minutes.
	const storages = `(quorate:storage_used:ratio{CLUSTER} unless on (cluster, node) ` + offlineNodes + `)`
	const pools = `(` + rulegen.PoolUsed + ` and pool:ceph_pool_percent_used:max{CLUSTER})`
	// The rules have a series without a node for each storage that is not measured, and one for each of its nodes.
	const shared = `quorate:storage_listed == 1`
	const unmeasured = `quorate:storage_unmeasured{CLUSTER, node!=""} unless on (cluster, storage) ` + shared + `
  or quorate:storage_unmeasured{CLUSTER, node=""} and on (cluster, storage) ` + shared

	fullIn := fmt.Sprintf(`0 * %[1]s and on (cluster, node, storage) ALERTS{alertname="StorageFull"}
or 0 * ((%[1]s or %[2]s) > %[6]g)
or quorate:storage_full:seconds / 86400 < %[8]d and %[1]s
or min without (alertname) (
  %[7]s / 86400 < %[8]d and %[2]s
  or %[4]d * group by (cluster, pool_id, pool, alertname) (ALERTS{CLUSTER, alertname="CephPoolGrowth"}) and on (cluster, pool) %[2]s
)
or 0 * ((%[1]s or %[2]s) > %[9]g) + %[10]d
or 0 * (%[1]s or %[2]s) + %[3]d
or 0 * (quorate:storage_used:ratio{CLUSTER} or %[11]s) + %[5]d`,
		storages, pools, noForecast, poolGrowthHorizon, notMeasured, fullShare(), rulegen.PoolFullSeconds(),
		forecastLimit, defaultLimit("StorageNearFull"), nearlyFull, unmeasured)

	return table("Storage that is full first", about, []Key{{Label: "place", Title: "Storage", example: "Ceph pool cephfs_metadata"}},
		Column{Title: "Full in", Expr: byPlace(fullIn), Unit: "suffix: days", Plain: true, whole: true, Words: []Word{
			{0, "now", red, "StorageFull"},
			{poolGrowthHorizon, "~5 days", orange, "CephPoolGrowth"},
			{nearlyFull, "no forecast", grey, ""},
			{notMeasured, "unknown", purple, ""},
			{noForecast, "no forecast", grey, ""},
		}},
		Column{Title: "Used", Expr: byPlace(storages + ` or ` + pools), Unit: "percentunit", whole: true},
	).none("no storage is reported, or the rules give no data").ascending("Full in").descending("Used")
}

// byPlace replaces the labels node, storage and pool with the label place, such as "local on pve1". The names are those of the status page.
// It joins the labels to STORAGE;NODE;POOL, and the first pattern that matches rewrites that text.
func byPlace(expr string) string {
	expr = `label_join(` + expr + `, "place", ";", "storage", "node", "pool")`
	for _, r := range []struct{ from, to string }{
		{`/;(.+);`, "root disk of $1"},
		{`(.+);(.+);`, "$1 on $2"},
		{`(.+);;`, "$1"},
		{`;;(.+)`, "Ceph pool $1"},
	} {
		expr = fmt.Sprintf("label_replace(%s,\n"+`  "place", %q, "place", %q)`, expr, r.to, r.from)
	}
	return `max by (cluster, place) (` + expr + `)`
}
