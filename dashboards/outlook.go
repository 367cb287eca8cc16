package dashboards

import (
	"fmt"
	"strings"
)

// An outlook is a text for the column "What happens next", with the problems to which it applies. Its colour is blue if the problem will
// end without the user's help.
type outlook struct {
	alerts    string // regular expression for the names of the alerts
	condition string // PromQL that is appended to the selector of the problems, to filter them; may be empty
	text      string
	colour    string
}

// outlooks returns all outlooks. For each problem, the first one that applies is shown.
func outlooks() []outlook {
	const (
		osd = "CephOSDDown|CephOSDHostDown|CephPGsDegraded|CephPGsUndersized|CephNextHostLossInactive"
		// hosts is the number of hosts with an OSD that is up.
		hosts = `count by (cluster) (count by (cluster, node) (ceph_daemon:ceph_osd_up:max == 1))`
		// withoutAgent has the HA guests that are off, and whose HA agent does not report.
		withoutAgent = `quorate_guest_off_timestamp_seconds{cause="ha"} > 0 and on (cluster, node) quorate:ha_condition:seconds{condition="agent"} > 60`
	)

	return append(lastKnownOutlooks(), []outlook{
		{"NodeDown", `and on (cluster, node) quorate:guest_restart:seconds`, "HA restarts its HA guests", blue},
		{"NodeDown", `and on (cluster, node) quorate:guest_of_absent_node{outcome=~"starts|may-not-start|unknown"}`, "HA tries to restart its HA guests", orange},
		{"NodeDown|NodeNotBack", "", "no change until the node is back", orange},
		{"ClusterQuorumLost", "", "no change until more nodes are back", orange},
		{"CephPGsInactive", "", "guests hang until OSDs are back", orange},
		{"CephMonitorsUnreachable", `unless on (cluster) quorate:ceph_no_login`, "no guest starts until monitors are back", orange},
		{osd, `and on (cluster) (cluster:ceph_pg_degraded:sum + cluster:ceph_pg_undersized:sum == 0)`, "no copy is missing; repair the OSD", orange},
		{osd, `and on (cluster) (` + hosts + ` < 3) and on (cluster) ceph_pool_metadata{description="replica:3"}`, "Ceph has no place for a third copy", orange},
		{osd, `and on (cluster) (cluster:quorate_ceph_recovery_bytes_per_second:max > 0)`, "Ceph restores the copies now", blue},
		{osd, `and on (cluster) (cluster:ceph_noout:max > 0)`, "no new copies while noout is set", orange},
		{"CephOSDDown|CephOSDHostDown", `and on (cluster) (ceph_osd_in == 1 and on (cluster, ceph_daemon) (ceph_osd_up == 0))`, "Ceph makes new copies after 10 min", blue},
		{"MigrationNotConverging", `and on (cluster, id) label_replace(qemu_migration_throughput_bytes_per_second == 0, "id", "qemu/$1", "vmid", "(.+)")`,
			"no progress: nothing is sent", orange},
		{"MigrationNotConverging", "", "no progress: a long pause may follow", orange},
		{"HAServiceError", "", "HA has given up; start it yourself", orange},
		{"HAFailoverFailed", `and on (cluster, id) cluster_id_state:pve_ha_state:max{state="error"}`, "HA has given up; start it yourself", orange},
		{"GuestDown", `and on (cluster, id) (` + withoutAgent + `)`, "no change until pve-ha-lrm works", orange},
		{"GuestDown", `and on (cluster, id) (cluster_id_state:pve_ha_state:max{state="started"} == 1)`, "HA tries to start it", blue},
		{"GuestDown", `and on (cluster, id) (pve_ha_requested_state{state="started"} == 1)`, "see the runbook", grey},
		{"GuestDown|GuestStillDown|VMStoppedByError|VMPausedAfterMigration", "", "no change until you start it", orange},
		{".+", "", "see the runbook", grey},
	}...)
}

// lastKnownState marks a problem whose alert keeps firing, although the metrics that showed its fault are missing.
const lastKnownState = "last known state: the fault may be over"

// lastKnownOutlooks returns the outlooks with the text lastKnownState. They use the same alert subjects and time windows as the status
// page. Each condition looks back one or two minutes for missing data, because an alert can keep firing for that long after its data is
// back.
func lastKnownOutlooks() []outlook {
	const (
		missedCeph   = `max by (cluster) (min_over_time(quorate_source_up{source="ceph_mgr"}[75s])) == 0`
		missedQuorum = `min_over_time(quorate:cluster_quorate[1m]) == 0`
		missedNodes  = `(quorate:instance_node and on (cluster, instance) min_over_time(up{job="proxmox"}[2m]) == 0)`
		ofOneNode    = `subject=~"hardware|migration|network"`
	)
	// while returns an outlook for the alerts that match the label matchers in alerts. It applies while missed, which begins with "on (…)",
	// has a series.
	while := func(alerts, missed string) outlook {
		condition := `and on (cluster, alertname, node) quorate:alert:since{` + alerts + `} and ` + missed
		return outlook{alerts: ".+", condition: condition, text: lastKnownState, colour: purple}
	}
	return []outlook{
		// CephMonitorsUnreachable and CephNoActiveMgr are not marked, because the missing data is the fault that they report.
		while(`subject="ceph", alertname!~"CephMonitorsUnreachable|CephNoActiveMgr"`, `on (cluster) `+missedCeph),
		while(`subject=~"ha|guests|links"`, `on (cluster) `+missedQuorum),
		while(ofOneNode, `on (cluster, node) `+missedNodes),
		while(ofOneNode+`, node=""`, `on (cluster) `+missedNodes),
		while(`subject="backups"`, `on (cluster, node) `+offlineNodes),
	}
}

// outlookExpr has a series for each problem. Its value is the index of the problem's outlook, which outlookWords translates. "* 0 + i" sets
// that value, and "or" keeps the first outlook that matches.
func outlookExpr() string {
	var all []string
	for i, o := range outlooks() {
		all = append(all, fmt.Sprintf("(quorate:problem{CLUSTER, alertname=~%q} %s) * 0 + %d", o.alerts, o.condition, i))
	}
	return strings.Join(all, "\nor ")
}

func outlookWords() []Word {
	var all []Word
	for i, o := range outlooks() {
		all = append(all, Word{Value: i, Text: o.text, Colour: o.colour})
	}
	return all
}
