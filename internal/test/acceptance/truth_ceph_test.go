package acceptance

// healthyCeph holds on a lab of three nodes when nothing is wrong. Each node's exporter tells the
// same, so the tables mostly ask pve1's.
var healthyCeph = []string{
	`pve1,pve2,pve3: quorate_source_up == 1`,
	`pve1,pve2,pve3: quorate_source_stuck_seconds == 0`,
	`pve1,pve2,pve3: quorate_scrape_collector_success == 1`,
	`pve1,pve2,pve3: ceph_health_status == 0`,
	`pve1: ceph_mon_quorum_status == 1`,
	`pve1: sum ceph_mon_quorum_status == 3`,
	`pve1: sum ceph_mgr_status == 1`,
	`pve1: sum ceph_mgr_metadata == 2`,
	`pve1: ceph_osd_up == 1`,
	`pve1: sum ceph_osd_up == 6`,
	`pve1: ceph_osd_in == 1`,
	`pve1: sum ceph_pg_total == 40`,
	`pve1: sum ceph_pg_active == 40`,
	`pve1: sum ceph_pg_clean == 40`,
	`pve1: sum ceph_pg_degraded == 0`,
	`pve1: ceph_osd_flag_noout == 0`,
	`pve1: quorate_ceph_osd_down_survivable{failure_domain="host"} == 1`,
	`pve1: corosync_quorate == 1`,
}

var cephTruths = []truth{
	{
		name: "OSD down", faults: []string{"osd-down 0"},
		claims: []string{
			`pve1,pve2,pve3: ceph_osd_up{ceph_daemon="osd.0"} == 0`,
			`pve1: sum ceph_osd_up == 5`,
			`pve1: ceph_health_status == 1`,
			`pve1: ceph_health_detail{name="OSD_DOWN",severity="HEALTH_WARN"} == 1`,
			`pve1: sum ceph_pg_undersized > 0`,
			`pve1: sum ceph_pg_active == 40`,
		},
	},
	{
		name: "host down", soak: true, faults: []string{"host-down 3"},
		claims: []string{
			`pve1: sum ceph_osd_up == 4`,
			`pve1: sum ceph_pg_undersized == 40`,
			`pve1: sum ceph_pg_active == 40`,
			`pve1: quorate_ceph_osd_down_survivable{failure_domain="host"} == 0`,
		},
	},
	{
		// Ceph's own PG_AVAILABILITY follows after 60 s; the states tell at once.
		name: "two hosts down", soak: true, faults: []string{"hosts-down 2 3"}, atOnce: true,
		claims: []string{
			`pve1: sum ceph_osd_up == 2`,
			`pve1: sum ceph_pg_active == 0`,
			`pve1: sum ceph_pg_total == 40`,
			`pve1: quorate_ceph_osd_down_survivable{failure_domain="host"} < 0`,
		},
	},
	{
		name: "OSD out, backfill", soak: true, faults: []string{"osd-out-backfill 0"},
		claims: []string{
			`pve1: ceph_osd_in{ceph_daemon="osd.0"} == 0`,
			`pve1: ceph_osd_up{ceph_daemon="osd.0"} == 1`,
			`pve1: sum ceph_pg_remapped > 0`,
			`pve1: ceph_num_objects_misplaced > 0`,
		},
	},
	{
		name: "5 PGs undersized", soak: true, faults: []string{"pgs-undersized 5"},
		claims: []string{
			`pve1: sum ceph_pg_total == 45`,
			`pve1: sum ceph_pg_undersized == 5`,
			`pve1: sum ceph_pg_active == 45`,
			`pve1: sum ceph_pg_clean == 40`,
		},
	},
	{
		name: "5 PGs inactive", faults: []string{"pgs-inactive 5"},
		claims: []string{
			`pve1: sum ceph_pg_total == 45`,
			`pve1: sum ceph_pg_active == 40`,
			`pve1: sum ceph_pg_peered == 5`,
			`pve1: quorate_ceph_oldest_inactive_pg_seconds > 0`,
		},
	},
	{
		name: "3 PGs misplaced", soak: true, faults: []string{"pgs-misplaced 3"},
		claims: []string{
			`pve1: sum ceph_pg_remapped == 3`,
			`pve1: ceph_num_objects_misplaced > 0`,
			`pve1: sum ceph_pg_degraded == 0`,
		},
	},
	{
		name: "2 PGs inconsistent", soak: true, faults: []string{"pgs-inconsistent 2"},
		claims: []string{
			`pve1: sum ceph_pg_inconsistent == 2`,
			`pve1: ceph_health_status == 2`,
			`pve1: ceph_health_detail{name="PG_DAMAGED",severity="HEALTH_ERR"} == 1`,
		},
	},
	{
		name: "MON down", soak: true, faults: []string{"mon-down 3"},
		claims: []string{
			`pve1,pve2,pve3: ceph_mon_quorum_status{ceph_daemon="mon.pve3"} == 0`,
			`pve1: sum ceph_mon_quorum_status == 2`,
			`pve1: ceph_health_detail{name="MON_DOWN",severity="HEALTH_WARN"} == 1`,
			`pve1: quorate_source_up{source="ceph"} == 1`,
		},
	},
	{
		name: "MON quorum lost", faults: []string{"mon-quorum-lost"}, atOnce: true,
		claims: []string{
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 0`,
			`pve1,pve2,pve3: ceph_* absent`,
			// All of quorate_ceph_* but the probes of its networks, which need no monitor.
			`pve1,pve2,pve3: quorate_ceph_backfillfull_ratio absent`,
			`pve1,pve2,pve3: quorate_ceph_health_muted absent`,
			`pve1,pve2,pve3: quorate_ceph_host_needed absent`,
			`pve1,pve2,pve3: quorate_ceph_oldest_inactive_pg_seconds absent`,
			`pve1,pve2,pve3: quorate_ceph_osd_* absent`,
			`pve1,pve2,pve3: quorate_ceph_paused absent`,
			`pve1,pve2,pve3: quorate_ceph_pool_* absent`,
			`pve1,pve2,pve3: quorate_ceph_rebuild_* absent`,
			`pve1,pve2,pve3: quorate_ceph_recovery_* absent`,
			`pve1,pve2,pve3: quorate_scrape_collector_success{collector="ceph"} == 0`,
			`pve1,pve2,pve3: corosync_quorate == 1`,
		},
	},
	{
		name: "all MONs down", soak: true, faults: []string{"mons-down"},
		claims: []string{
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 0`,
			`pve1,pve2,pve3: ceph_* absent`,
		},
	},
	{
		// Whoever was served by it must find another; the hung one leaves the quorum.
		name: "a MON hung", soak: true, faults: []string{"mon-hang 1"},
		claims: []string{
			`pve1,pve2,pve3: ceph_mon_quorum_status{ceph_daemon="mon.pve1"} == 0`,
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 1`,
			`pve1,pve2,pve3: sum ceph_osd_up == 6`,
		},
	},
	{
		name: "no active mgr", soak: true, faults: []string{"mgr-down"},
		claims: []string{
			`pve1: quorate_source_up{source="ceph"} == 1`,
			`pve1: quorate_source_up{source="ceph_mgr"} == 0`,
			`pve1: ceph_health_detail{name="MGR_DOWN"} == 1`,
			`pve1: ceph_pg_* absent`,
			`pve1: ceph_pool_stored absent`,
			`pve1: ceph_osd_apply_latency_ms absent`,
			`pve1: sum ceph_osd_up == 6`,
		},
	},
	{
		name: "the mgr hung", faults: []string{"mgr-hang"},
		claims: []string{
			`pve1: quorate_source_up{source="ceph"} == 1`,
			`pve1: quorate_source_up{source="ceph_mgr"} == 0`,
			`pve1: ceph_pg_* absent`,
			`pve1: sum ceph_osd_up == 6`,
		},
	},
	{
		name: "mgr failover", soak: true, faults: []string{"mgr-failover"},
		claims: []string{
			`pve1: sum ceph_mgr_metadata == 1`,
			`pve1: sum ceph_mgr_status == 1`,
			`pve1: sum ceph_pg_active == 40`,
		},
	},
	{
		name: "backfillfull", soak: true, faults: []string{"backfillfull"},
		claims: []string{`pve1: ceph_health_detail{name="OSD_BACKFILLFULL",severity="HEALTH_WARN"} == 1`},
	},
	{
		name: "pool over its quota", soak: true, faults: []string{"pool-quota"},
		claims: []string{`pve1: ceph_health_detail{name="POOL_FULL",severity="HEALTH_WARN"} == 1`},
	},
	{
		name: "nearfull", soak: true, faults: []string{"nearfull"},
		claims: []string{
			`pve1: ceph_health_detail{name="OSD_NEARFULL",severity="HEALTH_WARN"} == 1`,
			`pve1: ceph_osd_nearfull_ratio < 0.1`,
		},
	},
	{
		name: "full", soak: true, faults: []string{"full"},
		claims: []string{
			`pve1: ceph_health_detail{name="OSD_FULL",severity="HEALTH_ERR"} == 1`,
			`pve1: ceph_health_status == 2`,
			`pve1: ceph_osd_full_ratio < 0.1`,
		},
	},
	{
		name: "flags", soak: true, faults: []string{"flags noout norebalance"},
		claims: []string{
			`pve1: ceph_osd_flag_noout == 1`,
			`pve1: ceph_osd_flag_norebalance == 1`,
			`pve1: ceph_osd_flag_nodown == 0`,
			`pve1: ceph_health_detail{name="OSDMAP_FLAGS",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		name: "slow ops", soak: true, faults: []string{"slow-ops"},
		claims: []string{
			`pve1: ceph_healthcheck_slow_ops > 0`,
			`pve1: sum ceph_daemon_health_metrics{type="SLOW_OPS"} > 0`,
			`pve1: ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		name: "recent crash", soak: true, faults: []string{"crash"},
		claims: []string{
			`pve1: ceph_health_detail{name="RECENT_CRASH",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		name: "node down", soak: true, faults: []string{"node-down 3"},
		claims: []string{
			`pve1,pve2: ceph_mon_quorum_status{ceph_daemon="mon.pve3"} == 0`,
			`pve1,pve2: sum ceph_osd_up == 4`,
			`pve1,pve2: corosync_member_up{node="pve3"} == 0`,
			`pve1,pve2: quorate_source_up == 1`,
		},
	},
}
