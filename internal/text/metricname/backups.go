package metricname

// The backups of a guest on a Proxmox Backup Server, by the labels id and storage.
const (
	GuestBackupState             = "quorate_guest_backup_state" // the value is a cluster.BackupState
	GuestBackupNewestTimestamp   = "quorate_guest_backup_newest_timestamp_seconds"
	GuestBackupOldestTimestamp   = "quorate_guest_backup_oldest_timestamp_seconds"
	GuestBackupVerifiedTimestamp = "quorate_guest_backup_verified_timestamp_seconds"
	GuestBackupsStored           = "quorate_guest_backups_stored"
)

// BackupStorageRead is 1 for a storage of Proxmox Backup Server that the exporter reads, and 0 if that fails. Its label reason says why.
const BackupStorageRead = "quorate_backup_storage_read"
