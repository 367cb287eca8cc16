package rulegen

// RecentBackups is a query for the guests whose last good backup is recent, unless the alert GuestBackupOld is pending or firing for them.
// The status page and the dashboards both use it. Its series have the labels cluster and id.
const RecentBackups = `time() - max by (cluster, id) (quorate:guest_backup_timestamp_seconds:max) < (` + maxRecentAge + `)`

// maxRecentAge is the age in seconds up to which a backup without an alert counts as recent. An older one is unknown, because the alert
// GuestBackupOld cannot check every guest.
//
// The alert needs a guest that is known to run, and its schedule, which only the exporter of its node reports. Even then the job may not have
// run yet, so the limit is two usual intervals, from 8 to 62 days. The upper bound is needed because the usual interval can be the time
// between two manual backups. For all other guests, such as those of a lost node, the limit is one day: such a backup is never too old.
const maxRecentAge = `(
    clamp_max(clamp_min(2 * max by (cluster, id) (quorate_guest_backup_interval_seconds), 8 * 86400), 62 * 86400)
    or 8 * 86400 * group by (cluster, id) (quorate:guest_up)
  )
  and on (cluster, id) quorate:guest_up == 1
  unless on (cluster, id) (quorate:guest_backup_jobs:max unless on (cluster, id) quorate_guest_backup_jobs)
  or 86400 * group by (cluster, id) (pve_guest_info)`
