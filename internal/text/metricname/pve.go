package metricname

// The cluster and its nodes, guests and storages, by the label id.
const (
	PVEUp            = "pve_up"
	PVEClusterInfo   = "pve_cluster_info"
	PVENodeInfo      = "pve_node_info"
	PVEGuestInfo     = "pve_guest_info"
	PVEStorageInfo   = "pve_storage_info"
	PVEStorageShared = "pve_storage_shared"
	PVELockState     = "pve_lock_state"
	PVEOnBootStatus  = "pve_onboot_status"
)

// The size and the usage of nodes, guests and storages, by the label id.
const (
	PVECPUUsageRatio    = "pve_cpu_usage_ratio"
	PVECPUUsageLimit    = "pve_cpu_usage_limit" // the number of CPUs
	PVEMemorySizeBytes  = "pve_memory_size_bytes"
	PVEMemoryUsageBytes = "pve_memory_usage_bytes"
	PVEDiskSizeBytes    = "pve_disk_size_bytes"
	PVEDiskUsageBytes   = "pve_disk_usage_bytes"
	PVEUptimeSeconds    = "pve_uptime_seconds"
)

// Tasks of the exporter's node that concern guests.
const (
	GuestStartTimestamp       = "quorate_guest_start_timestamp_seconds"
	GuestStartFailedTimestamp = "quorate_guest_start_failed_timestamp_seconds"
	GuestStopTimestamp        = "quorate_guest_stop_timestamp_seconds"
	GuestTasksRunning         = "quorate_guest_tasks_running" // tasks that can lock a guest
	PVEVMMigrateTotal         = "pve_vm_migrate_total"
)

// PVETaskFailedTotal counts the failed tasks of a node, by the label type.
const PVETaskFailedTotal = "pve_task_failed_total"

// Backups of guests.
const (
	PVENotBackedUpTotal    = "pve_not_backed_up_total" // the number of guests without a backup job
	PVENotBackedUpInfo     = "pve_not_backed_up_info"
	GuestBackupTimestamp   = "quorate_guest_backup_timestamp_seconds"
	GuestBackupFailed      = "quorate_guest_backup_failed"
	NodeBackupFailed       = "quorate_node_backup_failed"
	GuestCreatedTimestamp  = "quorate_guest_created_timestamp_seconds"  // the guest is not older than this time
	GuestReplacedTimestamp = "quorate_guest_replaced_timestamp_seconds" // older backups are of another guest with the same ID
)

// Storage replication jobs, by the label id.
const (
	PVEReplicationInfo              = "pve_replication_info"
	PVEReplicationLastSyncTimestamp = "pve_replication_last_sync_timestamp_seconds"
	PVEReplicationFailedSyncs       = "pve_replication_failed_syncs"
)
