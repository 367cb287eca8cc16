package rulegen

// RecentBackups is a query for the guests whose last good backup is recent, unless the alert GuestBackupOld is pending or firing for them.
// The status page and the dashboards both use it. Its series have the labels cluster and id.
//
// A backup of up to 62 days is recent if a run of its job has been due. After a missed run, no backup is recent, even
// if the alert is switched off.
const RecentBackups = `((
  ` + backupAge + ` < (` + maxRecentAge + `)
  or ` + backupAge + ` < 62 * 86400
  and on (cluster, id) quorate_guest_backup_due_timestamp_seconds > 0
) unless on (cluster, id) quorate:guest_backup_missed:seconds)`

const backupAge = `time() - max by (cluster, id) (quorate:guest_backup_timestamp_seconds:max)`

// maxRecentAge is the age in seconds up to which a backup without an alert counts as recent, even if no run has been due. An older one is
// unknown, because the alert GuestBackupOld cannot check every guest.
//
// The alert needs a guest that is known to run, and its schedule, which only the exporter of its node reports. The limit is then 8 days.
// For all other guests, such as those of a lost node, it is one day: such a backup is never too old.
const maxRecentAge = `8 * 86400 * group by (cluster, id) (quorate:guest_up == 1)
  unless on (cluster, id) (quorate:guest_backup_jobs:max unless on (cluster, id) quorate_guest_backup_jobs)
  or 86400 * group by (cluster, id) (pve_guest_info)`
