package mimir

// parts returns how each large group is split, by the name of the group. If a rule compares two recording rules, these two should be in one
// group, so that their values are from the same evaluation. After the split, some rules read a value from another group, which can be one
// interval old. TestOnlyKnownValuesAreOld lists these values.
//
// The split delays some alerts. CephNetworkDown ends 15 s later. NodeCorosyncDown, NodeNotBack, CephNetworkPartial, CephNetworkMTUWrong
// and the NodeDown that waits 2 minutes begin and end 15 s later. DiskWearOut is a minute later. ClusterQuorumLost, and NodeDown for a
// node whose guests are off, are not delayed.
func parts() map[string][]part {
	// A part that reads these three rules needs its own copies of them. If it read values from an earlier evaluation, the ports of a node
	// that has just failed would count as removed, and their alerts would end.
	reports := []string{"quorate:network_reports", "quorate:network_known", "quorate:network_up"}

	return map[string][]part{
		"quorate-backup-ages": {{name: "cluster", copies: []string{"quorate:guest_status_unknown"}, rules: []string{
			"quorate:cluster_backup_age:seconds", "quorate:replication_failed:*", "quorate:not_backed_up", "quorate:guest_not_backed_up:*",
		}}},
		"quorate-guests": {{name: "other", rules: []string{
			"quorate:guest_up:last", "quorate:guest_ran", "quorate:guest_lost", "GuestRestartLoop", "quorate:guest_in_question*", "quorate:guest_went_off*",
			"quorate:guest_in_migration",
		}}},
		"ceph-mon": {{name: "quorum", rules: []string{"quorate:ceph_mon*", "quorate:ceph_clock_skew*"}}},
		"ceph-pg": {{name: "copies", rules: []string{
			"quorate:ceph_no_spare_copy*", "quorate:ceph_undersized*", "quorate:ceph_copies_return", "quorate:ceph_degraded*", "quorate:ceph_stuck*",
		}}},
		// The health checks and the states of monitors, OSDs and PGs stay in the original group.
		"ceph-recording": {{name: "other", copies: []string{"ceph_daemon:ceph_osd_metadata:info"}, rules: []string{
			"cluster_name:ceph_health_detail:unmuted", "cluster_name:ceph_health_detail:key_types",
			"cluster:ceph_osd_flag:max", "cluster:ceph_noout:max", "cluster:ceph_maintenance:bool",
			"quorate:ceph_mgr_node", "quorate:ceph_mgr_enabled", "quorate:ceph_mgr_expected", "quorate:ceph_mgr_missing",
			"ceph_daemon:ceph_osd_commit_latency_ms:avg10m", "cluster:ceph_osd_commit_latency_ms:avg", "cluster:ceph_osd_use:max",
			"cluster:ceph_pg_failed_repair:sum", "quorate:ceph_unfound", "pool:ceph_pool_*",
		}}},
		// The times at which pools were seen must be from one evaluation, or a pool would count as removed. So each group has its own.
		"quorate-local-pools": {{
			name: "other",
			copies: []string{
				"quorate:pools_complete:seen_at", "quorate:md_array_state:seen_at", "quorate:md_array_removed",
				"quorate:thin_pool:seen_at", "quorate:thin_pool_removed",
			},
			rules: []string{
				"quorate:md_array_state", "quorate:md_array_degraded:*", "quorate:md_array_failed:*",
				"quorate:thin_pool_metadata:ratio", "quorate:thin_pool_near_full*", "quorate:thin_pool_full*",
			},
		}},
		"quorate-ha": {{name: "failovers", rules: []string{
			"quorate:ha_guest_condition:seconds", "quorate:ha_recovery_stuck", "quorate:ha_service_frozen", "quorate:ha_failover*", "HAFailoverLate",
		}}},
		"quorate-disks": {{name: "wear", rules: []string{"quorate:disk_wear:*", "quorate:root_filesystem_failed*"}}},
		// The rules that lead to CephNetworkOutage and CephNetworkDown stay in the original group.
		"quorate-network": {
			{name: "paths", rules: []string{
				"quorate:ceph_network_first", "quorate:ceph_network_failed_first", "quorate:ceph_network_lost",
				"quorate:ceph_network_split*", "quorate:ceph_network_way_back",
				"quorate:ceph_network_drops_large", "quorate:ceph_network_mtu_*", "quorate:network_mtu_fault", "quorate:port_mtu_wrong*",
			}},
			{name: "ports", copies: reports, rules: []string{
				"quorate:port_up", "quorate:port_explained", "quorate:port_down*", "quorate:port_unstable:up",
				"quorate:port_speed", "quorate:port_slow*", "quorate:port_errors*", "NetworkPortFlapping",
			}},
			{name: "other", copies: reports, rules: []string{"quorate:port_missing*", "quorate:ceph_network_loss*", "quorate:link_shares_fault"}},
		},
		// The chain of rules from the loss of a node with guests to NodeDown stays in the original group. So does NodeAway, which must fire
		// before the other alerts.
		"quorate-quorum": {
			{name: "votes", rules: []string{
				"quorate:instance_node*", "quorate:standalone*", "quorate:votes_read", "quorate:quorum_at_risk", "quorate:quorate_partitions", "quorate:split_partitions*",
				"quorate:forced_votes", "quorate:instance_without_qdevice", "quorate:nodes_without_qdevice", "quorate:config_outdated", "CorosyncQdeviceFlapping",
			}},
			{name: "lasting", rules: []string{
				"quorate:node_shut_down", "quorate:node_missing*", "quorate:node_corosync_down:*", "quorate:node_left:*",
				"NodeServiceFlapping", "cluster_node_state:pve_ha_state:max", "quorate:ha_master", "quorate:guests_without_quorum",
			}},
		},
	}
}
