package acceptance

import (
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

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

// In the lab, an OSD that is down is not marked out for an hour, so that its data stay where they were.
var cephFaults = []labFault{
	{
		name: "MON quorum lost", faults: []string{"mon-quorum-lost"}, inCI: true, atOnce: true,
		pages: []string{`CephMonitorsUnreachable`},
		claims: []string{
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 0`,
			`pve1,pve2,pve3: ceph_* absent`,
			// All of quorate_ceph_* but the probes of its networks, which need no monitor.
			`pve1,pve2,pve3: quorate_ceph_backfillfull_ratio absent`,
			`pve1,pve2,pve3: quorate_ceph_client_* absent`,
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
		name: "node down", faults: []string{"node-down 3"},
		pages: []string{`NodeDown{node="pve3"}`}, later: []string{`ClusterQuorumAtRisk`}, may: regrouping, most: 4,
		claims: []string{
			`pve1,pve2: ceph_mon_quorum_status{ceph_daemon="mon.pve3"} == 0`,
			`pve1,pve2: sum ceph_osd_up == 4`,
			`pve1,pve2: corosync_member_up{node="pve3"} == 0`,
			`pve1,pve2: quorate_source_up == 1`,
		},
	},
	{
		name: "OSD down", faults: []string{"osd-down 0"}, inCI: true, likeModule: true,
		pages: []string{`CephOSDDown{ceph_daemon="osd.0",node="pve1"}`}, later: []string{`CephNextHostLossInactive`, `CephPGsDegraded`},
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
		name: "host down", faults: []string{"host-down 3"},
		pages: []string{`CephOSDHostDown{node="pve3"}`}, later: []string{`CephNextHostLossInactive`, `CephPGsDegraded`},
		claims: []string{
			`pve1: sum ceph_osd_up == 4`,
			`pve1: sum ceph_pg_undersized == 40`,
			`pve1: sum ceph_pg_active == 40`,
			`pve1: quorate_ceph_osd_down_survivable{failure_domain="host"} == 0`,
		},
	},
	{
		// Ceph's own PG_AVAILABILITY follows after 60 s. The states of the PGs change at once.
		name: "two hosts down", faults: []string{"hosts-down 2 3"}, atOnce: true,
		pages: []string{`CephPGsInactive`, `CephOSDHostDown{node="pve2"}`, `CephOSDHostDown{node="pve3"}`},
		claims: []string{
			`pve1: sum ceph_osd_up == 2`,
			`pve1: sum ceph_pg_active == 0`,
			`pve1: sum ceph_pg_total == 40`,
			`pve1: quorate_ceph_osd_down_survivable{failure_domain="host"} < 0`,
		},
	},
	{
		name: "MON down", faults: []string{"mon-down 3"}, likeModule: true,
		pages: []string{`CephMonDown{ceph_daemon="mon.pve3",node="pve3"}`}, later: []string{`CephMonQuorumAtRisk`},
		claims: []string{
			`pve1,pve2,pve3: ceph_mon_quorum_status{ceph_daemon="mon.pve3"} == 0`,
			`pve1: sum ceph_mon_quorum_status == 2`,
			`pve1: ceph_health_detail{name="MON_DOWN",severity="HEALTH_WARN"} == 1`,
			`pve1: quorate_source_up{source="ceph"} == 1`,
		},
	},
	{
		// An exporter that was connected to it must find another monitor.
		name: "MON hung", faults: []string{"mon-hang 1"},
		pages: []string{`CephMonDown{ceph_daemon="mon.pve1",node="pve1"}`}, later: []string{`CephMonQuorumAtRisk`},
		claims: []string{
			`pve1,pve2,pve3: ceph_mon_quorum_status{ceph_daemon="mon.pve1"} == 0`,
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 1`,
			`pve1,pve2,pve3: sum ceph_osd_up == 6`,
		},
	},
	{
		name: "all MONs down", faults: []string{"mons-down"},
		pages: []string{`CephMonitorsUnreachable`},
		claims: []string{
			`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 0`,
			`pve1,pve2,pve3: ceph_* absent`,
		},
	},
	{
		name: "no mgr", faults: []string{"mgr-down"},
		pages: []string{`CephNoActiveMgr`},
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
		name: "mgr hung", faults: []string{"mgr-hang"}, inCI: true,
		pages: []string{`CephNoActiveMgr`},
		claims: []string{
			`pve1: quorate_source_up{source="ceph"} == 1`,
			`pve1: quorate_source_up{source="ceph_mgr"} == 0`,
			`pve1: ceph_pg_* absent`,
			`pve1: sum ceph_osd_up == 6`,
		},
	},
	{
		name: "mgr failover", faults: []string{"mgr-failover"},
		pages: []string{`CephMgrStandbyLost`},
		claims: []string{
			`pve1: sum ceph_mgr_metadata == 1`,
			`pve1: sum ceph_mgr_status == 1`,
			`pve1: sum ceph_pg_active == 40`,
		},
	},
	{
		// The stopped OSD keeps the latency that it has reported last. If that was high, it is also called slow.
		name: "slow ops", faults: []string{"slow-ops"},
		pages: []string{`CephSlowOps`, `CephClientsBlocked`}, may: `CephOSDSlow{ceph_daemon="osd.5"}`, most: 3,
		claims: []string{
			`pve1: ceph_healthcheck_slow_ops > 0`,
			`pve1: sum ceph_daemon_health_metrics{type="SLOW_OPS"} > 0`,
			`pve1: ceph_health_detail{name="SLOW_OPS",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		// Ceph needs 20 s to miss the OSDs, which at the tests' pace is longer than the wait of QuorateSourceDown.
		// After the repair, its daemons need longer to return than the alert about the network inhibits theirs.
		name: "storage link down", faults: []string{"link-down 3 2"},
		pages: []string{`CephNetworkDown{node="pve3",network="ceph-public"}`}, title: "The Ceph network of pve3 is down: eth2 has no carrier",
		later: []string{`CephMonQuorumAtRisk`, `CephNextHostLossInactive`, `CephPGsDegraded`},
		may:   regrouping + "|QuorateSourceDown|CephOSDHostDown|CephMonDown", most: 8,
	},
	{
		name: "PGs inactive", faults: []string{"pgs-inactive 5"}, inCI: true,
		pages: []string{`CephPGsInactive`},
		claims: []string{
			`pve1: sum ceph_pg_total == 45`,
			`pve1: sum ceph_pg_active == 40`,
			`pve1: sum ceph_pg_peered == 5`,
			`pve1: quorate_ceph_oldest_inactive_pg_seconds > 0`,
		},
	},
	{
		name: "PGs inconsistent, a pool over its quota, a crash", faults: []string{"pgs-inconsistent 2", "pool-quota", "crash"},
		pages: []string{`CephPGsDamaged`, `CephPoolFull{pool="fault-pool-quota"}`, `CephDaemonCrash`},
		claims: []string{
			`pve1: sum ceph_pg_inconsistent == 2`,
			`pve1: ceph_health_status == 2`,
			`pve1: ceph_health_detail{name="PG_DAMAGED",severity="HEALTH_ERR"} == 1`,
			`pve1: ceph_health_detail{name="POOL_FULL",severity="HEALTH_WARN"} == 1`,
			`pve1: ceph_health_detail{name="RECENT_CRASH",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		name: "full", faults: []string{"full"},
		pages: []string{`CephOSDFull`},
		claims: []string{
			`pve1: ceph_health_detail{name="OSD_FULL",severity="HEALTH_ERR"} == 1`,
			`pve1: ceph_health_status == 2`,
			`pve1: ceph_osd_full_ratio < 0.1`,
		},
	},
	{
		name: "backfillfull", faults: []string{"backfillfull"},
		pages: []string{`CephOSDBackfillFull`},
		claims: []string{
			`pve1: ceph_health_detail{name="OSD_BACKFILLFULL",severity="HEALTH_WARN"} == 1`,
		},
	},
	{
		name: "PGs undersized, nearfull", faults: []string{"pgs-undersized 5", "nearfull"}, likeModule: true,
		pages: []string{`CephPGsDegraded`, `CephPGsUndersized`, `CephOSDNearFull`},
		claims: []string{
			`pve1: sum ceph_pg_total == 45`,
			`pve1: sum ceph_pg_undersized == 5`,
			`pve1: sum ceph_pg_active == 45`,
			`pve1: sum ceph_pg_clean == 40`,
			`pve1: ceph_health_detail{name="OSD_NEARFULL",severity="HEALTH_WARN"} == 1`,
			`pve1: ceph_osd_nearfull_ratio < 0.1`,
		},
	},
	{
		name: "OSD out, backfill", faults: []string{"osd-out-backfill 0"},
		claims: []string{
			`pve1: ceph_osd_in{ceph_daemon="osd.0"} == 0`,
			`pve1: ceph_osd_up{ceph_daemon="osd.0"} == 1`,
			`pve1: sum ceph_pg_remapped > 0`,
			`pve1: ceph_num_objects_misplaced > 0`,
		},
	},
	{
		name: "PGs misplaced", faults: []string{"pgs-misplaced 3"},
		claims: []string{
			`pve1: sum ceph_pg_remapped == 3`,
			`pve1: ceph_num_objects_misplaced > 0`,
			`pve1: sum ceph_pg_degraded == 0`,
		},
	},
	{
		name: "flags", faults: []string{"flags noout norebalance"}, likeModule: true,
		claims: []string{
			`pve1: ceph_osd_flag_noout == 1`,
			`pve1: ceph_osd_flag_norebalance == 1`,
			`pve1: ceph_osd_flag_nodown == 0`,
			`pve1: ceph_health_detail{name="OSDMAP_FLAGS",severity="HEALTH_WARN"} == 1`,
		},
	},
}

// TestLabCeph checks the messages for three faults that have nothing to do with each other, and the metrics for some more.
func TestLabCeph(t *testing.T) {
	t.Parallel()
	fl := newFaultLab(lab.Options{Nodes: 3, Ceph: true})
	fl.prove(t, healthyCeph, []labFault{{
		name: "link down, PGs inactive, a crash", faults: []string{"pgs-inactive 5", "crash", "link-down 3 1"},
		pages: []string{`CorosyncLinkDown{node="pve3",link="1"}`, `CephPGsInactive`, `CephDaemonCrash`},
	}})

	l := fl.cluster(t)
	exporters := startExporters(t, l, l.ExporterArgs()...)
	proveMetrics(t, l, exporters, healthyCeph, cephFaults)
	t.Run("like the mgr module", func(t *testing.T) { wantLikeTheModule(t, l, exporters[0]) })
}

func TestLabCephFaults(t *testing.T) {
	testkit.ReleaseOnly(t)
	fl := newFaultLab(lab.Options{Nodes: 3, Ceph: true})
	defer fl.remove(t)
	fl.prove(t, healthyCeph, cephFaults)

	l := fl.cluster(t)
	t.Run("a new key needs no restart", func(t *testing.T) { replaceTheKey(t, l) })
}

// librados keeps the key with which it connected, so it cannot log in again after the key was replaced.
func replaceTheKey(t *testing.T, l *lab.Lab) {
	exporters := startExporters(t, l, l.ExporterArgs()...)
	settle(t, exporters, claims(t, healthyCeph), nil)

	for _, command := range [][]string{
		{"auth", "del", "client.quorate"},
		{"auth", "get-or-create", "client.quorate", "mon", "allow r", "mgr", "allow r", "-o", l.CephKeyring()},
	} {
		if _, err := l.CephCLI(t.Context(), command...); err != nil {
			t.Fatal(err)
		}
	}

	// The connection stays open until the monitors restart.
	injectFault(t, l, "mons-down")
	settle(t, exporters, claims(t, []string{`pve1,pve2,pve3: quorate_source_up{source="ceph"} == 0`}), nil)

	healFaults(t, l)
	settle(t, exporters, claims(t, healthyCeph), nil)
}
