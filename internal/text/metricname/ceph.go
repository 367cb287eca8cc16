package metricname

// The health of Ceph.
const (
	CephHealthStatus        = "ceph_health_status" // 0 for HEALTH_OK, 1 for HEALTH_WARN, 2 for HEALTH_ERR
	CephHealthDetail        = "ceph_health_detail" // 1 while a health check is raised
	CephHealthMuted         = "quorate_ceph_health_muted"
	CephNumObjectsDegraded  = "ceph_num_objects_degraded"
	CephNumObjectsMisplaced = "ceph_num_objects_misplaced"
	CephHostNeeded          = "quorate_ceph_host_needed"     // 1 if a PG would fall below min_size without the host
	CephPGsUnavailable      = "quorate_ceph_pgs_unavailable" // without those that only peer in a split or a merge
)

// Monitors and OSDs, by the label ceph_daemon.
const (
	CephMonQuorumStatus  = "ceph_mon_quorum_status"
	CephMonMetadata      = "ceph_mon_metadata"
	CephOSDUp            = "ceph_osd_up"
	CephOSDIn            = "ceph_osd_in"
	CephOSDMetadata      = "ceph_osd_metadata"
	CephOSDStatBytes     = "ceph_osd_stat_bytes"
	CephOSDStatBytesUsed = "ceph_osd_stat_bytes_used"
)

// Pools, by the label pool_id.
const (
	CephPoolMetadata                = "ceph_pool_metadata"
	CephPoolCopies                  = "quorate_ceph_pool_copies"     // size
	CephPoolMinCopies               = "quorate_ceph_pool_min_copies" // min_size
	CephPoolStored                  = "ceph_pool_stored"
	CephPoolMaxAvail                = "ceph_pool_max_avail"
	CephPoolPercentUsed             = "ceph_pool_percent_used" // a ratio from 0 to 1
	CephPoolQuotaBytes              = "ceph_pool_quota_bytes"
	CephPoolReadBytes               = "ceph_pool_rd_bytes"
	CephPoolWrittenBytes            = "ceph_pool_wr_bytes"
	CephPoolRecoveringObjectsPerSec = "ceph_pool_recovering_objects_per_sec"
)

// The number of placement groups of each pool. A PG counts for each word of its state, such as active+clean.
const (
	CephPGTotal      = "ceph_pg_total"
	CephPGActivating = "ceph_pg_activating"
	CephPGActive     = "ceph_pg_active"
	CephPGClean      = "ceph_pg_clean"
	CephPGCreating   = "ceph_pg_creating"
	CephPGDegraded   = "ceph_pg_degraded"
	CephPGPremerge   = "ceph_pg_premerge"
	CephPGPeering    = "ceph_pg_peering"
	CephPGStale      = "ceph_pg_stale"
	CephPGUndersized = "ceph_pg_undersized"
	CephPGUnknown    = "ceph_pg_unknown"
)
