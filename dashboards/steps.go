package dashboards

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
)

// worstOfStep makes each state in a query give its worst value since the previous point of the graph. Otherwise a fault between two points
// would be invisible. The current value is used if the step is shorter than the scrape interval, and so has no sample.
//
// A subquery around the whole expression would be more exact. But it holds all samples of the time range in memory, which Prometheus
// refuses for a week of a large cluster.
func worstOfStep(query string) string {
	return rulegen.ReplaceSelectors(query, func(s rulegen.Selector) string {
		function := worstFunction(s.Name)
		if function == "" || s.ReadsPast {
			return s.String()
		}

		worst := fmt.Sprintf("(%s(%s[$__interval]) or %[2]s)", function, s)
		// The queries take the highest value of all exporters. That would be the one of an exporter that could not read Ceph during the fault.
		if function == "min_over_time" && strings.HasPrefix(s.Name, "ceph_") {
			return "min by (cluster, ceph_daemon, pool_id) " + worst
		}
		return worst
	})
}

// worstFunction returns the PromQL function that gives the worst value of a series, or "" for names and settings.
func worstFunction(name string) string {
	if strings.HasPrefix(name, "ceph_osd_flag_") {
		return "max_over_time"
	}

	switch name {
	case "up", "quorate_source_up", "quorate_scrape_collector_success",
		"pve_up", "pve_cluster_quorum", "pve_ha_quorate", "quorate:node_up",
		"corosync_quorate", "corosync_member_up", "corosync_link_connected",
		"quorate_network_up", "quorate_network_port_up", "quorate_ceph_network_peer_state",
		"ceph_osd_up", "ceph_mon_quorum_status", "ceph_pg_active",
		"ceph_pg_total": // like ceph_pg_active, or the new PGs of a pool would count as inactive
		return "min_over_time"

	case "quorate_node_failed", "quorate:node_failed", "quorate:node_left", "quorate:node_maintenance", "quorate:problem",
		"pve_ha_state", "pve_ha_failover_in_progress_seconds", "cluster_id_state:pve_ha_state:max",
		"quorate_guest_off_timestamp_seconds", "quorate_guest_lost_info", "quorate_guest_expected_restart_timestamp_seconds",
		"qemu_vm_halted", "quorate:guest_restart:seconds",
		"ceph_health_status", "ceph_health_detail",
		"ceph_pg_creating", "ceph_pg_stale", "ceph_pg_undersized", "ceph_pg_degraded", "ceph_pg_remapped",
		"cluster:ceph_pg_inactive:sum", "cluster:ceph_pg_undersized:sum", "cluster:ceph_pg_degraded:sum", "cluster:ceph_pg_remapped:sum":
		return "max_over_time"
	}
	return ""
}
