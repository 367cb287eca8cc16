package prom

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// Problems returns what the pager reports about a cluster, for `quorate status` and the status page. The problems and their start come from
// Prometheus, and silences and inhibitions from Alertmanager. clusterName matters only if Prometheus monitors several clusters, and may be
// "".
func (p Client) Problems(ctx context.Context, clusterName string) (*cluster.AlertState, error) {
	rows, err := p.Query(ctx, problemsQuery(clusterName), time.Time{})
	if err != nil {
		return nil, fmt.Errorf("its Prometheus does not answer: %w", err)
	}

	out := &cluster.AlertState{}
	var managed []Alert
	if p.Alertmanager != "" {
		if managed, err = p.Alerts(ctx); err != nil {
			out.Broken = "Alertmanager does not answer: " + err.Error()
		}
	}
	out.Alerts = mergeAlerts(alertRowsOf(rows), managed)

	addNodes(out, rows)
	addGuests(out, rows)
	addNetworkStates(out, rows)
	addSight(out, rows)
	return out, nil
}

// alertRows are the results of problemsQuery that are about alerts.
type alertRows struct {
	problems map[cluster.FaultKey]*model.Sample // each value is the time since which the problem is seen
	firing   faultSet                           // the alerts that fire in Prometheus
	pending  map[cluster.FaultKey]time.Time     // when each alert became pending
	starts   map[cluster.FaultKey]time.Time     // when a node or the quorum was lost, if an exporter saw it happen
	events   map[cluster.FaultKey]time.Time     // see cluster.Alert.EventAt
	off      map[string]time.Time               // since when each guest is off, by its ID such as vm:100
}

func alertRowsOf(rows model.Vector) alertRows {
	found := alertRows{
		problems: map[cluster.FaultKey]*model.Sample{},
		firing:   faultSet{},
		pending:  map[cluster.FaultKey]time.Time{},
		events:   map[cluster.FaultKey]time.Time{},
		starts:   map[cluster.FaultKey]time.Time{},
		off:      map[string]time.Time{},
	}
	for _, row := range rows {
		a := cluster.AlertOf(row.Metric)
		switch row.Metric["part"] {
		case "problem":
			// After a restart of Prometheus, the problem of a guest can briefly have a second series, which lacks the guest's name.
			if found.problems[a.Key()] == nil || a.Guest.Name != "" {
				found.problems[a.Key()] = row
			}
		case "outage":
			addStart(found.starts, row, "ClusterQuorumLost", "ClusterUnreachable")
		case "lost":
			addStart(found.starts, row, "NodeDown", "NodeNotBack", "NodeCorosyncDown")
		case "event":
			found.events[a.Key()] = time.Unix(int64(row.Value), 0)
		case "guest":
			found.off[a.Guest.ID] = time.Unix(int64(row.Value), 0)
		case "firing":
			found.firing[a.Key()] = true
		case "pending":
			found.pending[a.Key()] = time.Unix(int64(row.Value), 0)
		}
	}
	return found
}

// seenSince returns the time since which Prometheus lists a problem, or zero if it does not list it.
func (r alertRows) seenSince(key cluster.FaultKey) time.Time {
	row := r.problems[key]
	switch {
	case row != nil:
		return time.Unix(int64(row.Value), 0)
	case key.Code == cluster.HAFailoverFailed: // it fires before it is listed, and will then have this time
		return r.off[key.Object]
	}
	return time.Time{}
}

// A faultSet has the keys of the problems that some alerts report.
type faultSet map[cluster.FaultKey]bool

// addNodes adds the results of problemsQuery about absent nodes, boots, the corosync ring and the last `quorate shutdown`.
func addNodes(out *cluster.AlertState, rows model.Vector) {
	for _, row := range rows {
		switch row.Metric["part"] {
		case "lost", "absent", "failed", "alive":
			out.Absences = withAbsence(out.Absences, row)
		case "ring":
			out.RingChanged = time.Unix(int64(row.Value), 0)
		case "boot":
			why := bootreason.SummaryOf(string(row.Metric["reason"]), string(row.Metric["before"]), string(row.Metric["journal"]))
			out.Boots = append(out.Boots, cluster.Boot{Node: string(row.Metric["node"]), At: time.Unix(int64(row.Value), 0), Why: why})
		case "shutdown":
			out.Shutdown = time.Unix(int64(row.Value), 0)
		}
	}
}

// addGuests adds the results of problemsQuery about guests that are off, ran on an absent node, or have failed.
func addGuests(out *cluster.AlertState, rows model.Vector) {
	for _, row := range rows {
		switch row.Metric["part"] {
		case "guest":
			if id, ok := pve.ParseGuestID(string(row.Metric["id"])); ok {
				out.Lost = append(out.Lost, cluster.LastSeen{VMID: id.VMID, Kind: id.Kind, Name: string(row.Metric["name"]), Ran: true})
			}
		case "ran":
			if id, ok := pve.ParseGuestID(string(row.Metric["id"])); ok {
				if o := forecast.Outcome(row.Metric["outcome"]); o == forecast.StaysOff || o == forecast.MayNotStart {
					out.MayStayOff = append(out.MayStayOff, id.String())
				}
				out.Ran = append(out.Ran, cluster.LastSeen{VMID: id.VMID, Name: string(row.Metric["name"]), Ran: true})
			}
		case "ended":
			if id, ok := pve.ParseGuestID(string(row.Metric["id"])); ok {
				out.Ended = append(out.Ended, cluster.GuestEnd{VMID: id.VMID, At: time.Unix(int64(row.Value), 0)})
			}
		case "failure":
			id := string(row.Metric["id"])
			node := string(row.Metric["node"])
			cause := string(row.Metric["cause"])
			out.Failures = append(out.Failures, cluster.NewGuestFailure(id, node, cause, time.Unix(int64(row.Value), 0)))
		}
	}
}

// addNetworkStates completes the alerts in out about a Ceph network that is down. It adds the likely cause, and marks an alert as
// repaired if its network works again.
func addNetworkStates(out *cluster.AlertState, rows model.Vector) {
	causes := networkCauses{}
	works := map[nodeNetwork]bool{} // a key without a node means that the network works on at least one node
	for _, row := range rows {
		switch row.Metric["part"] {
		case "works":
			network := string(row.Metric["network"])
			works[nodeNetwork{string(row.Metric["node"]), network}] = true
			works[nodeNetwork{network: network}] = true
		case "port fault":
			causes.add(row, string(row.Metric["text"]))
		case "small only":
			causes.add(row, cluster.FaultOfMTU)
		case "bad path":
			causes.add(row, cluster.FaultOfPath)
		}
	}

	for i, a := range out.Alerts {
		if a.Code == cluster.CephNetworkDown {
			out.Alerts[i].Reason = causes[nodeNetwork{a.Node, a.Network}].text
		}
		saysDown := a.Code == cluster.CephNetworkDown || a.Code == cluster.CephNetworkOutage
		if saysDown && works[nodeNetwork{a.Node, a.Network}] {
			out.Alerts[i].SetRepaired()
		}
	}
}

// problemsQuery returns one query for all that Problems needs, so that all results are from the same moment. The label "part" of a result
// says which subquery it is from.
//
// The parts "port fault", "small only" (a wrong MTU) and "bad path" are possible causes of a network fault. Their value is a rank, and the
// cause with the highest rank is shown. "* 0 + 2" and "* 0 + 1" set the ranks of the last two. A port fault has a timestamp as its value,
// so it ranks above both.
func problemsQuery(clusterName string) string {
	expr := `label_replace(quorate:problem:named, "part", "problem", "", "")
		or label_replace(ALERTS{alertstate="firing", severity=~"critical|warning"}, "part", "firing", "", "")
		or label_replace(ALERTS_FOR_STATE{severity=~"critical|warning"}, "part", "pending", "", "")
		or label_replace(quorate:guest_off, "part", "guest", "", "")
		or label_replace(quorate:guest_of_absent_node, "part", "ran", "", "")
		or label_replace(quorate_guest_off_timestamp_seconds{cause="ended"} > 0, "part", "ended", "", "")
		or label_replace(quorate:quorum_lost:start, "part", "outage", "", "")
		or label_replace(quorate:node_lost:start, "part", "lost", "", "")
		or label_replace(quorate:node_offline:since, "part", "absent", "", "")
		or label_replace(quorate:node_failed, "part", "failed", "", "")
		or label_replace(quorate:node_alive and present_over_time(quorate:node_alive[30s]), "part", "alive", "", "")
		or label_replace(max by (cluster) (quorate_ring_change_timestamp_seconds and corosync_quorate == 1), "part", "ring", "", "")
		or label_replace(quorate_boot_timestamp_seconds or on (cluster, node) last_over_time(quorate_boot_timestamp_seconds[1d]), "part", "boot", "", "")
		or label_replace(quorate:guest_failure:timestamp_seconds, "part", "failure", "", "")
		or label_replace(quorate_shutdown_timestamp_seconds{state="off"}, "part", "shutdown", "", "")
		or label_replace(quorate:ceph_network_works == 1, "part", "works", "", "")
		or label_replace(timestamp(quorate_network_fault_info), "part", "port fault", "", "")
		or label_replace(quorate:ceph_network_small_only * 0 + 2, "part", "small only", "", "")
		or label_replace(quorate:ceph_network_bad_path * 0 + 1, "part", "bad path", "", "")`

	return strings.Join(strings.Fields(OfCluster(expr+eventsQuery+sightQuery, clusterName)), " ")
}

// eventsQuery is the part of problemsQuery with the times of past events. Each result has the labels of its alert.
// The range is longer than the hour for which these alerts fire.
const eventsQuery = `
	or label_replace(
		label_replace(max by (cluster, node, boot) (last_over_time(quorate:boot_unexpected:timestamp_seconds[2h])),
			"alertname", "NodeRebootedUnexpectedly", "", "")
		or label_replace(max by (cluster, node) (last_over_time(quorate_watchdog_near_miss_timestamp_seconds[2h])),
			"alertname", "WatchdogNearlyExpired", "", "")
		or label_replace(max by (cluster, node, id) (last_over_time(quorate_guest_oom_kill_timestamp_seconds[2h])),
			"alertname", "GuestKilledForMemory", "", ""),
		"part", "event", "", "")`

// OfCluster returns an expression without the results of each other cluster that Prometheus monitors. clusterName is the name in Proxmox
// VE. If it is "", all results stay.
func OfCluster(expr, clusterName string) string {
	if clusterName == "" {
		return expr
	}

	// The inner "unless" selects the clusters with another name, so a result that belongs to no known cluster is kept.
	id := strconv.Quote("cluster/" + clusterName)
	return fmt.Sprintf(`(%s) unless on (cluster) (pve_cluster_info unless on (cluster) pve_cluster_info{id=%s})`, expr, id)
}

// addStart records the time in a row as the start of the fault for each of the named alerts. The start is not taken from quorate:problem,
// because Alertmanager can have these alerts before that series does.
func addStart(starts map[cluster.FaultKey]time.Time, row *model.Sample, alerts ...cluster.Code) {
	for _, code := range alerts {
		starts[cluster.FaultKey{Code: code, Node: string(row.Metric["node"])}] = time.Unix(int64(row.Value), 0)
	}
}

// withAbsence stores the fact in a row in the Absence of the row's node. If the list has no Absence for that node yet, it appends one.
func withAbsence(all []cluster.Absence, row *model.Sample) []cluster.Absence {
	node := string(row.Metric["node"])
	i := slices.IndexFunc(all, func(a cluster.Absence) bool { return a.Node == node })
	if i < 0 {
		i = len(all)
		all = append(all, cluster.Absence{Node: node})
	}

	switch part := row.Metric["part"]; {
	case part == "absent":
		all[i].Since = time.Unix(int64(row.Value), 0)
	case part == "lost":
		all[i].Start = time.Unix(int64(row.Value), 0)
	case part == "failed" && row.Value == 1:
		all[i].How = cluster.Failed
	case part == "failed":
		all[i].How = cluster.ShutDown
	case row.Value == 1: // the part is "alive", here and in the default case
		all[i].Life = cluster.Alive
	default:
		all[i].Life = cluster.Dead
	}
	return all
}

type nodeNetwork struct{ node, network string }

type rankedCause struct {
	rank model.SampleValue
	text string
}

// networkCauses has the cause with the highest rank for each network that is down on a node.
type networkCauses map[nodeNetwork]rankedCause

func (c networkCauses) add(row *model.Sample, text string) {
	key := nodeNetwork{string(row.Metric["node"]), string(row.Metric["network"])}
	if row.Value > c[key].rank {
		c[key] = rankedCause{row.Value, text}
	}
}

// mergeAlerts returns the alerts that Alertmanager has (managed), and the problems that only Prometheus has, sorted by their start. For the
// start, it takes the first known time in this order: an exporter saw the fault begin, the problem was first seen, the alert became
// pending, the alert fired.
func mergeAlerts(rows alertRows, managed []Alert) []cluster.Alert {
	all := []cluster.Alert{}
	inAlertmanager := faultSet{}
	for _, m := range managed {
		a := cluster.AlertOf(m.Labels)
		key := a.Key()
		a.Since = cmp.Or(rows.starts[key], rows.seenSince(key), rows.pending[key], m.StartsAt)
		a.OnlySeen = rows.starts[key].IsZero()
		a.EventAt = rows.events[key]
		a.Firing = true
		a.Silenced = len(m.Status.SilencedBy) > 0
		a.Inhibited = len(m.Status.InhibitedBy) > 0
		// Drop the name of the cluster from the summary: the status page and `quorate status` show only one cluster.
		a.Summary = strings.TrimSuffix(m.Annotations["summary"], " ("+m.Labels["cluster"]+")")
		if a.Summary == "" {
			a.Summary = meaningOf(a.Code)
		}
		inAlertmanager[key] = true
		all = append(all, a)
	}

	for key, row := range rows.problems {
		if inAlertmanager[key] {
			continue
		}

		a := newAlert(row.Metric)
		a.Since = cmp.Or(rows.starts[key], rows.seenSince(key))
		a.OnlySeen = rows.starts[key].IsZero()
		a.EventAt = rows.events[key]
		a.Firing = rows.firing[key]
		if !a.Firing {
			a.Network = "" // a pending alert is no evidence that its network is down and that guests hang
		}
		all = append(all, a)
	}

	all = slices.DeleteFunc(all, isNoProblem)
	slices.SortFunc(all, compareAlerts)
	return all
}

// compareAlerts orders alerts by their start. Those with the same start keep their order from one read to the next.
func compareAlerts(a, b cluster.Alert) int {
	return cmp.Or(
		a.Since.Compare(b.Since),
		cmp.Compare(a.Code, b.Code),
		cmp.Compare(a.Summary, b.Summary),
		cmp.Compare(a.Key().Object, b.Key().Object),
		cmp.Compare(a.Node, b.Node),
	)
}

// isNoProblem reports whether an alert describes no fault: a test, a notice about a planned shutdown or start, the copy of an alert for a
// team, or an alert that is neither critical nor a warning, such as the heartbeat.
func isNoProblem(a cluster.Alert) bool {
	switch a.Code {
	case pager.TestAlert, pager.ShutdownAlert, alerts.TeamsAlert:
		return true
	case pager.StartedAlert:
		return a.Severity != cluster.Critical
	}
	return a.Severity != cluster.Critical && a.Severity != cluster.Warning
}

// newAlert builds a cluster.Alert from the labels of an alert. Its summary is usually the first sentence of the alert's runbook.
func newAlert(labels model.Metric) cluster.Alert {
	a := cluster.AlertOf(labels)
	if a.Code == cluster.NodeServiceDown { // neither the runbook nor the label "what" names the service
		a.Summary = "Service " + a.Object + " does not run on node " + a.Node
		return a
	}

	if a.Code == cluster.GuestDown && a.Guest.ID != "" { // its runbook names no guest
		a.Summary = a.Guest.ID + " should run, but is reported as off"
		return a
	}

	a.Summary = meaningOf(a.Code)
	if what := labels["what"]; a.Guest.ID == "" && what != "" && what != "cluster" {
		a.Summary = string(what) + ": " + a.Summary
	}
	return a
}

// meaningOf returns the first sentence of an alert's runbook, or the name of the alert if it has no runbook.
func meaningOf(code cluster.Code) string {
	meaning := runbooks.PlainText(runbooks.Meaning(string(code)))
	return cmp.Or(strings.TrimSuffix(meaning, "."), string(code))
}
