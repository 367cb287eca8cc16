package cephhealth

import "strings"

// The codes of the health checks that other packages refer to.
const (
	MonDown           = "MON_DOWN"
	InsecureClientKey = "AUTH_INSECURE_CLIENT_KEY_TYPE"
	RecentCrash       = "RECENT_CRASH"
	OSDNearFull       = "OSD_NEARFULL"
	OSDBackfillFull   = "OSD_BACKFILLFULL"
	OSDFull           = "OSD_FULL"
	ClusterFlags      = "OSDMAP_FLAGS"
	GroupFlags        = "OSD_FLAGS"
	SlowOps           = "SLOW_OPS"
	OSDDown           = "OSD_DOWN"
	PGAvailability    = "PG_AVAILABILITY"
	PGDegraded        = "PG_DEGRADED"
	PGDamaged         = "PG_DAMAGED"
	PendingPGs        = "PENDING_CREATING_PGS"
	ObjectUnfound     = "OBJECT_UNFOUND"
	PoolFull          = "POOL_FULL"
	PoolBackfillFull  = "POOL_BACKFILLFULL"
	PoolNearFull      = "POOL_NEARFULL"
)

// osdRootDown is the check for a root bucket whose OSDs are all down. Its row also serves for other bucket types, such as OSD_RACK_DOWN,
// that have no row of their own.
const osdRootDown = "OSD_ROOT_DOWN"

// A LossEffect is what a raised health check means for the forecast of whether the cluster survives the loss of a node.
type LossEffect int

// The effects of health checks.
const (
	LossAsCounted LossEffect = iota // the states of the monitors, OSDs and placement groups are enough for the forecast
	LossUnknown                     // these states are not enough, so the result of the forecast is unknown
	LossUnsafe                      // guests with disks in Ceph cannot start on another node
)

// A Check is a row of the table of health checks.
type Check struct {
	Code string
	Text string // the description for messages; the metrics of Ceph have only the code

	// Harmless marks a warning that can last for hours or days, and that affects neither the copies of the data nor a daemon that is
	// needed now. The warning is reported, but operations do not wait for it to end.
	Harmless bool
	// KeyType marks a check that only says that keys of the type aes are used or allowed. Such a check does not block operations, even
	// with the severity HEALTH_ERR.
	KeyType bool
	Loss    LossEffect

	Alert    string // the alert that reports the check; "" for the general CephHealthWarning and CephHealthError
	Critical bool   // Quorate treats the check as critical, even if Ceph gives it the severity HEALTH_WARN
	CephFS   bool   // the check is about CephFS; Ceph's own summary does not say so, so Text is shown with it
}

// Blocks reports whether operations refuse or wait while the check is raised. isError says that its severity is HEALTH_ERR.
func (c Check) Blocks(isError bool) bool {
	if c.KeyType {
		return false
	}
	return isError || !c.Harmless
}

// CheckNamed returns the row of a health check. For a code that is not in the table, it returns a row that blocks operations and makes
// the forecast of a node's loss unknown.
func CheckNamed(code string) Check {
	for _, c := range Checks() {
		if c.Code == code {
			return c
		}
	}

	if strings.HasPrefix(code, "OSD_") && strings.HasSuffix(code, "_DOWN") { // users can define their own bucket types
		c := CheckNamed(osdRootDown)
		c.Code = code
		return c
	}
	return Check{Code: code, Loss: LossUnknown, Text: "see `ceph health detail`"}
}

// keyTypeCheck returns the row for a check about insecure key types. Ceph raises these checks from 19.2.6 and 20.2.4 on, until an
// administrator has changed the keys.
func keyTypeCheck(code string) Check {
	return Check{Code: code, Harmless: true, KeyType: true, Alert: "CephKeysInsecure", Text: "keys of an insecure type are used or allowed"}
}

// Checks returns the table of health checks. The codes come from these files of Ceph: doc/rados/operations/health-checks.rst,
// src/osd/OSDMap.cc, src/mds/FSMap.cc, src/mds/MDSMap.cc, src/messages/MMDSBeacon.h and the modules in src/pybind/mgr. The checks of
// cephadm and the orchestrator are left out, because Proxmox VE does not use them.
//
// The checks that Proxmox VE ignores when it restarts daemons (PVE/Ceph/Services.pm of pve-manager) are marked Harmless. The exception is
// MON_CLOCK_SKEW. Operations wait for it to end, because the remaining monitors can lose quorum while it lasts. After a boot, it ends by
// itself.
func Checks() []Check {
	return []Check{
		// Monitors.
		{Code: MonDown, Alert: "CephMonDown", Text: "a monitor is not in quorum"},
		{Code: "MON_CLOCK_SKEW", Alert: "CephMonClockSkew", Text: "the clocks of the monitors differ"},
		{Code: "MON_NETSPLIT", Loss: LossUnknown, Text: "some monitors do not reach each other"},
		{Code: "MON_DISK_LOW", Alert: "CephMonDiskLow", Text: "the disk of a monitor is nearly full"},
		{Code: "MON_DISK_CRIT", Critical: true, Alert: "CephMonDiskCritical", Text: "the disk of a monitor is nearly full"},
		{Code: "MON_DISK_BIG", Harmless: true, Alert: "CephMonDiskLow", Text: "the database of a monitor is very large"},
		{Code: "MON_MSGR2_NOT_ENABLED", Harmless: true, Text: "a monitor does not use the protocol msgr2"},
		{Code: "MON_LOCATION_NOT_SET", Text: "a monitor has no location in stretch mode"},
		{Code: "DAEMON_OLD_VERSION", Harmless: true, Text: "daemons run different versions of Ceph"},

		// Authentication.
		{Code: "AUTH_BAD_CAPS", Text: "the rights of a user or daemon cannot be parsed"},
		{Code: "AUTH_EMERGENCY_CIPHERS_SET", Text: "the monitors run with an emergency list of key types"},
		{Code: "AUTH_INSECURE_GLOBAL_ID_RECLAIM", Harmless: true, Text: "a client renews its session in an insecure way"},
		{Code: "AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED", Harmless: true, Text: "clients may renew their sessions in an insecure way"},
		keyTypeCheck(InsecureClientKey),
		keyTypeCheck("AUTH_INSECURE_KEYS_ALLOWED"),
		keyTypeCheck("AUTH_INSECURE_KEYS_CREATABLE"),
		keyTypeCheck("AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE"),
		keyTypeCheck("AUTH_INSECURE_SERVICE_KEY_TYPE"),
		keyTypeCheck("AUTH_INSECURE_SERVICE_TICKETS"),

		// Managers and their modules.
		{Code: "MGR_DOWN", Critical: true, Alert: "CephNoActiveMgr", Text: "no manager is active"},
		{Code: "MGR_MODULE_DEPENDENCY", Harmless: true, Alert: "CephMgrModuleFailed", Text: "a module of the manager lacks a package"},
		{Code: "MGR_MODULE_ERROR", Alert: "CephMgrModuleFailed", Text: "a module of the manager has failed"},
		{Code: "RECENT_MGR_MODULE_CRASH", Harmless: true, Alert: "CephMgrModuleFailed", Text: "a module of the manager has crashed"},
		{Code: RecentCrash, Harmless: true, Alert: "CephDaemonCrash", Text: "a daemon has crashed"},
		{Code: "TELEMETRY_CHANGED", Harmless: true, Text: "telemetry needs a new consent"},
		{Code: "DASHBOARD_DEBUG", Harmless: true, Text: "the dashboard of Ceph runs in debug mode"},
		{Code: "MGR_INFLUX_NO_SERVER", Harmless: true, Text: "the manager has no server of InfluxDB for its metrics"},
		{Code: "MGR_INFLUX_DB_LIST_FAILED", Harmless: true, Text: "the manager cannot send metrics to InfluxDB"},
		{Code: "MGR_INFLUX_QUEUE_FULL", Harmless: true, Text: "the manager cannot send metrics to InfluxDB"},
		{Code: "MGR_INFLUX_SEND_FAILED", Harmless: true, Text: "the manager cannot send metrics to InfluxDB"},
		{Code: "MGR_ZABBIX_NO_SERVER", Harmless: true, Text: "the manager has no server of Zabbix for its metrics"},
		{Code: "MGR_ZABBIX_SEND_FAILED", Harmless: true, Text: "the manager cannot send metrics to Zabbix"},

		// OSDs and the OSD map.
		{Code: OSDDown, Alert: "CephOSDDown", Text: "an OSD is down"},
		{Code: "OSD_HOST_DOWN", Alert: "CephOSDDown", Text: "all OSDs of a node are down"},
		{Code: osdRootDown, Alert: "CephOSDDown", Text: "all OSDs in a part of the CRUSH map are down"},
		{Code: "OSD_UNREACHABLE", Loss: LossUnknown, Text: "an OSD has an address outside the public network"},
		{Code: "OSD_ORPHAN", Harmless: true, Text: "the CRUSH map has an OSD that does not exist"},
		{Code: OSDNearFull, Alert: "CephOSDNearFull", Text: "an OSD is nearly full"},
		{Code: OSDBackfillFull, Alert: "CephOSDBackfillFull", Text: "an OSD is too full to take more copies"},
		{Code: OSDFull, Loss: LossUnsafe, Critical: true, Alert: "CephOSDFull", Text: "an OSD is full, and writes stop"},
		{Code: "OSD_OUT_OF_ORDER_FULL", Text: "the limits for full OSDs are in the wrong order"},
		{Code: ClusterFlags, Alert: "CephFlagsLeftSet", Text: "a flag such as noout is set"},
		{Code: GroupFlags, Alert: "CephFlagsLeftSet", Text: "a flag such as noout is set for a host, an OSD or a device class"},
		{Code: "OSD_SLOW_PING_TIME_FRONT", Text: "OSDs answer each other slowly"},
		{Code: "OSD_SLOW_PING_TIME_BACK", Text: "OSDs answer each other slowly"},
		{Code: "OSD_TOO_MANY_REPAIRS", Text: "an OSD has repaired many read errors"},
		{Code: "OSD_NO_DOWN_OUT_INTERVAL", Harmless: true, Text: "an OSD that is down is never marked out"},
		{Code: "OSD_NO_SORTBITWISE", Text: "the flag sortbitwise is not set, so OSDs cannot start"},
		{Code: "OSD_FILESTORE", Text: "an OSD uses FileStore, which Ceph 18 cannot start"},
		{Code: "OSD_UPGRADE_FINISHED", Harmless: true, Text: "require-osd-release is older than all OSDs"},
		{Code: "OLD_CRUSH_TUNABLES", Harmless: true, Text: "the CRUSH map has old settings"},
		{Code: "OLD_CRUSH_STRAW_CALC_VERSION", Harmless: true, Text: "the CRUSH map has old settings"},
		{Code: "TOO_FEW_OSDS", Text: "there are fewer OSDs than copies"},
		{Code: SlowOps, Alert: "CephSlowOps", Text: "requests are slow or blocked"},

		// BlueStore and disks.
		{Code: "BLUEFS_SPILLOVER", Harmless: true, Text: "the metadata of an OSD does not fit on its DB device"},
		{Code: "BLUEFS_AVAILABLE_SPACE", Text: "an OSD has little space for its metadata"},
		{Code: "BLUEFS_LOW_SPACE", Text: "an OSD has little space for its metadata"},
		{Code: "BLUESTORE_BLUEFS_OVERSIZED", Harmless: true, Text: "the metadata of an OSD is large for the size of its disk"},
		{Code: "BLUESTORE_FRAGMENTATION", Harmless: true, Text: "the free space of an OSD is fragmented"},
		{Code: "BLUESTORE_FREE_FRAGMENTATION", Harmless: true, Text: "the free space of an OSD is fragmented"},
		{Code: "BLUESTORE_LEGACY_STATFS", Harmless: true, Text: "an OSD counts its usage in an old format"},
		{Code: "BLUESTORE_NO_PER_POOL_OMAP", Harmless: true, Text: "an OSD counts its usage in an old format"},
		{Code: "BLUESTORE_NO_PER_PG_OMAP", Harmless: true, Text: "an OSD counts its usage in an old format"},
		{Code: "BLUESTORE_DISK_SIZE_MISMATCH", Harmless: true, Text: "the size of an OSD differs from that of its disk"},
		{Code: "BLUESTORE_NO_COMPRESSION", Text: "an OSD cannot load a compression plugin"},
		{Code: "BLUESTORE_SPURIOUS_READ_ERRORS", Harmless: true, Text: "an OSD had read errors that a retry has corrected"},
		{Code: "BLUESTORE_SLOW_OP_ALERT", Harmless: true, Text: "an OSD had slow operations, by default in the last 24 hours"},
		{Code: "BLOCK_DEVICE_STALLED_READ_ALERT", Harmless: true, Text: "the disk of an OSD had slow reads, by default in the last 24 hours"},
		{Code: "DB_DEVICE_STALLED_READ_ALERT", Harmless: true, Text: "the DB device of an OSD had slow reads, by default in the last 24 hours"},
		{Code: "WAL_DEVICE_STALLED_READ_ALERT", Harmless: true, Text: "the WAL device of an OSD had slow reads, by default in the last 24 hours"},
		{Code: "BLOCK_DEVICE_DISCARD_QUEUE", Harmless: true, Text: "the disk of an OSD discards freed blocks slowly"},
		{Code: "DEVICE_HEALTH", Text: "a disk is expected to fail soon"},
		{Code: "DEVICE_HEALTH_IN_USE", Text: "a disk that is expected to fail soon still has data"},
		{Code: "DEVICE_HEALTH_TOOMANY", Text: "too many disks are expected to fail soon"},

		// Placement groups and objects.
		{Code: PGAvailability, Critical: true, Alert: "CephPGsInactive", Text: "some data cannot be read or written"},
		{Code: PGDegraded, Alert: "CephPGsDegraded", Text: "some data has too few copies"},
		{Code: "PG_RECOVERY_FULL", Text: "copies cannot be restored, because an OSD is full"},
		{Code: "PG_BACKFILL_FULL", Text: "copies cannot be moved, because an OSD is too full"},
		{Code: PGDamaged, Alert: "CephPGsDamaged", Text: "copies of some data are damaged"},
		{Code: "OSD_SCRUB_ERRORS", Alert: "CephPGsDamaged", Text: "copies of some data are damaged"},
		{Code: "PG_NOT_SCRUBBED", Harmless: true, Text: "some data was not checked in time"},
		{Code: "PG_NOT_DEEP_SCRUBBED", Harmless: true, Text: "some data was not checked in time"},
		{Code: "PG_SLOW_SNAP_TRIMMING", Harmless: true, Text: "the data of deleted snapshots is removed slowly"},
		{Code: PendingPGs, Text: "an OSD has too many placement groups to create more"},
		{Code: "OBJECT_MISPLACED", Alert: "CephPGsStuck", Text: "some data is not yet on the OSDs that CRUSH selects"},
		{Code: ObjectUnfound, Critical: true, Alert: "CephObjectsUnfound", Text: "no running OSD has the newest version of some data"},
		{Code: "LARGE_OMAP_OBJECTS", Harmless: true, Text: "some objects have very many keys"},

		// Pools.
		{Code: PoolFull, Loss: LossUnknown, Critical: true, Alert: "CephPoolFull", Text: "a pool is full, and writes stop"},
		{Code: PoolBackfillFull, Alert: "CephOSDBackfillFull", Text: "a pool is too full to take more copies"},
		{Code: PoolNearFull, Alert: "CephOSDNearFull", Text: "a pool is nearly full"},
		{Code: "POOL_NEAR_FULL", Alert: "CephPoolNearFull", Text: "a pool is near its quota"},
		{Code: "POOL_NO_REDUNDANCY", Text: "a pool keeps only one copy"},
		{Code: "POOL_APP_NOT_ENABLED", Harmless: true, Text: "a pool has no application"},
		{Code: "POOL_PG_NUM_NOT_POWER_OF_TWO", Harmless: true, Text: "the number of placement groups of a pool is no power of two"},
		{Code: "POOL_TOO_FEW_PGS", Harmless: true, Text: "a pool has too few placement groups"},
		{Code: "POOL_TOO_MANY_PGS", Harmless: true, Text: "a pool has more placement groups than its data needs"},
		{Code: "POOL_TARGET_SIZE_BYTES_OVERCOMMITTED", Harmless: true, Text: "the target sizes of the pools exceed the capacity"},
		{Code: "POOL_HAS_TARGET_SIZE_BYTES_AND_RATIO", Harmless: true, Text: "a pool has both a target size and a target ratio"},
		{Code: "TOO_FEW_PGS", Harmless: true, Text: "the OSDs have too few placement groups"},
		{Code: "TOO_MANY_PGS", Text: "the OSDs have too many placement groups"},
		{Code: "SMALLER_PGP_NUM", Harmless: true, Text: "pgp_num of a pool is less than its pg_num"},
		{Code: "MANY_OBJECTS_PER_PG", Harmless: true, Text: "a pool has many more objects in each placement group than others"},
		{Code: "CACHE_POOL_NO_HIT_SET", Harmless: true, Text: "a cache pool does not track the use of its objects"},
		{Code: "CACHE_POOL_NEAR_FULL", Text: "a cache pool is nearly full"},
		{Code: "BLAUM_ROTH_W_IS_NOT_PRIME", Text: "a recovery can damage a pool with the erasure code blaum_roth"},

		// Stretch mode.
		{Code: "DEGRADED_STRETCH_MODE", Loss: LossUnknown, Text: "one site of the stretch cluster is down"},
		{Code: "RECOVERING_STRETCH_MODE", Loss: LossUnknown, Text: "one site of the stretch cluster still recovers"},
		{Code: "INCORRECT_NUM_BUCKETS_STRETCH_MODE", Loss: LossUnknown, Text: "the stretch cluster does not have two sites"},
		{Code: "NONEXISTENT_MON_CRUSH_LOC_STRETCH_MODE", Loss: LossUnknown, Text: "a monitor is in no site of the stretch cluster"},
		{Code: "UNEVEN_WEIGHTS_STRETCH_MODE", Text: "the sites of the stretch cluster have different weights"},
		{Code: "STRETCH_MODE_BUCKET_WEIGHT_IMBALANCE", Text: "the sites of the stretch cluster have different weights"},

		// CephFS.
		{Code: "MDS_ALL_DOWN", Loss: LossUnknown, CephFS: true, Text: "CephFS is offline: no metadata server is active"},
		{Code: "MDS_DAMAGE", Loss: LossUnknown, CephFS: true, Text: "CephFS has damaged metadata, and is offline in part or completely"},
		{Code: "FS_DEGRADED", Loss: LossUnknown, CephFS: true, Text: "CephFS does not answer until a metadata server has recovered"},
		{Code: "FS_WITH_FAILED_MDS", Loss: LossUnknown, CephFS: true, Text: "CephFS has lost a metadata server, and has no standby for it"},
		{Code: "MDS_INSUFFICIENT_STANDBY", Loss: LossUnknown, CephFS: true, Text: "CephFS has too few standby metadata servers"},
		{Code: "MDS_UP_LESS_THAN_MAX", CephFS: true, Text: "CephFS has fewer active metadata servers than max_mds"},
		{Code: "MDS_READ_ONLY", Loss: LossUnknown, CephFS: true, Text: "CephFS is read-only"},
		{Code: "MDS_TRIM", CephFS: true, Text: "CephFS trims its journal too slowly"},
		{Code: "MDS_SLOW_REQUEST", CephFS: true, Text: "CephFS answers slowly"},
		{Code: "MDS_SLOW_METADATA_IO", CephFS: true, Text: "CephFS writes its metadata slowly"},
		{Code: "MDS_CACHE_OVERSIZED", CephFS: true, Text: "CephFS uses more memory for its cache than it should"},
		{Code: "MDS_ESTIMATED_REPLAY_TIME", CephFS: true, Text: "CephFS replays its journal"},
		{Code: "MDS_CLIENT_RECALL", Harmless: true, CephFS: true, Text: "CephFS has a client that does not shrink its cache"},
		{Code: "MDS_CLIENT_RECALL_MANY", Harmless: true, CephFS: true, Text: "CephFS has clients that do not shrink their caches"},
		{Code: "MDS_CLIENT_LATE_RELEASE", CephFS: true, Text: "CephFS has a client that blocks others"},
		{Code: "MDS_CLIENT_LATE_RELEASE_MANY", CephFS: true, Text: "CephFS has clients that block others"},
		{Code: "MDS_CLIENT_OLDEST_TID", Harmless: true, CephFS: true, Text: "CephFS has a client that does not confirm completed requests"},
		{Code: "MDS_CLIENT_OLDEST_TID_MANY", Harmless: true, CephFS: true, Text: "CephFS has clients that do not confirm completed requests"},
		{Code: "MDS_CLIENTS_LAGGY", CephFS: true, Text: "CephFS has clients that wait for slow OSDs"},
		{Code: "MDS_CLIENTS_LAGGY_MANY", CephFS: true, Text: "CephFS has clients that wait for slow OSDs"},
		{Code: "MDS_CLIENTS_BROKEN_ROOTSQUASH", CephFS: true, Text: "CephFS has clients with a faulty root_squash"},
		{Code: "MULTIMDS_WITH_OLDSNAPS", CephFS: true, Text: "CephFS has old snapshots and several active metadata servers"},
		{Code: "FS_INLINE_DATA_DEPRECATED", Harmless: true, CephFS: true, Text: "CephFS uses the deprecated feature inline_data"},

		// NVMe over Fabrics.
		{Code: "NVMEOF_SINGLE_GATEWAY", Text: "an NVMe-oF gateway has no partner"},
		{Code: "NVMEOF_GATEWAY_DOWN", Text: "an NVMe-oF gateway is down"},
		{Code: "NVMEOF_GATEWAY_DELETING", Text: "an NVMe-oF gateway is being deleted"},
	}
}
