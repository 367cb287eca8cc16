package metricname

// The current boot of the exporter's node, and what has happened in it.
const (
	BootTimestamp             = "quorate_boot_timestamp_seconds"
	BootID                    = "quorate_boot_id"
	WatchdogNearMissTimestamp = "quorate_watchdog_near_miss_timestamp_seconds"
	GuestOOMKillTimestamp     = "quorate_guest_oom_kill_timestamp_seconds"
)

// Networks, sensors and packages of the exporter's node.
const (
	NetworkFaultInfo     = "quorate_network_fault_info"
	NetworkPortLACPUp    = "quorate_network_port_lacp_up"
	NetworkPortUp        = "quorate_network_port_up"
	NodeHwmonSensorLabel = "node_hwmon_sensor_label"
	NodeHwmonTempCelsius = "node_hwmon_temp_celsius"
	RebootPending        = "quorate_reboot_pending"
	UnexpectedBootUptime = "quorate_unexpected_boot_uptime_seconds"
	UpdatesPending       = "quorate_updates_pending"
)

// Disks of the exporter's node, by the label device.
const (
	DiskInfo                    = "quorate_disk_info"
	DiskState                   = "quorate_disk_state"
	DiskFailing                 = "quorate_disk_failing"
	DiskErrors                  = "quorate_disk_errors"
	DiskPendingSectors          = "quorate_disk_pending_sectors"
	DiskSpareLow                = "quorate_disk_spare_low"
	DiskWearRatio               = "quorate_disk_wear_ratio"
	DiskTemperatureCelsius      = "quorate_disk_temperature_celsius"
	DiskTemperatureLimitCelsius = "quorate_disk_temperature_limit_celsius"
)

// ZFS pools, LVM thin pools and md arrays of the exporter's node, by the label pool.
const (
	ZFSPoolState          = "quorate_zfs_pool_state"
	ThinPoolMetadataRatio = "quorate_thin_pool_metadata_ratio"
	ThinPoolFailed        = "quorate_thin_pool_failed"
	ZFSPoolErrors         = "quorate_zfs_pool_errors"
	LocalPoolFull         = "quorate_local_pool_full"
	MDArrayState          = "quorate_md_array_state"
)

// RootUsedRatio is the used part of the root file system of the exporter's node.
const RootUsedRatio = "quorate_root_used_ratio"
