package prom

import (
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/cluster"
)

// sightQuery is the part of problemsQuery that shows whether the pager's alerts can be out of date: which exporters it could read recently,
// whether it has just started, and which alerts are stale.
//
// Each alert rule is evaluated at least once a minute, so an alert is stale if Prometheus has written no sample for it in 90 s. That
// happens if the alert has ended during a restart of Prometheus. Queries then return its last sample for 5 minutes, and Alertmanager keeps
// the alert for 4.
const sightQuery = `
	or label_replace(quorate:instance_node and on (cluster, instance) last_over_time(up{job="proxmox"}[75s]) == 1, "part", "answering", "", "")
	or label_replace(quorate:instance_node unless on (cluster, instance) min_over_time(up{job="proxmox"}[2m]) == 1, "part", "missed node", "", "")
	or label_replace(max by (cluster) (min_over_time(quorate_source_up{source="ceph_mgr"}[75s])) == 0, "part", "missed ceph", "", "")
	or label_replace(min_over_time(quorate:cluster_quorate[1m]) == 0, "part", "missed quorum", "", "")
	or label_replace(group by (cluster) (up{job="proxmox"}) unless on (cluster) present_over_time(up{job="proxmox"}[1m] offset 90s), "part", "starting", "", "")
	or label_replace(quorate:node_reset or quorate:node_without_pmxcfs_since_boot, "part", "reset", "", "")
	or label_replace(time() - timestamp(ALERTS_FOR_STATE{subject!=""}) > 90, "part", "stale", "", "")`

// addSight fills p.Sight from the results of sightQuery, and sets Topic and Stale in each alert. p.Alerts must be complete.
func addSight(p *cluster.AlertState, rows model.Vector) {
	topics := map[cluster.Code]string{}
	stale := map[cluster.FaultKey]bool{}

	for _, row := range rows {
		if topic := row.Metric["subject"]; topic != "" {
			topics[cluster.Code(row.Metric["alertname"])] = string(topic)
		}
		node := string(row.Metric["node"])
		switch row.Metric["part"] {
		case "answering":
			p.Sight.Answering = append(p.Sight.Answering, node)
		case "starting":
			p.Sight.Starting = true
		case "reset":
			p.Sight.Reset = append(p.Sight.Reset, node)
		case "missed node":
			p.Sight.MissedNodes = append(p.Sight.MissedNodes, node)
		case "missed ceph":
			p.Sight.MissedCeph = true
		case "missed quorum":
			p.Sight.MissedQuorum = true
		case "stale":
			stale[cluster.AlertOf(row.Metric).Key()] = true
		}
	}

	for i, a := range p.Alerts {
		p.Alerts[i].Topic = topics[a.Code]
		p.Alerts[i].Stale = stale[a.Key()]
	}
}
