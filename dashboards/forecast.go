package dashboards

// forecastTable shows for each HA guest what happens if its node fails now. If the exporters differ, the worst known outcome is shown.
// "unknown" is shown only if all of them report that, or if none has a forecast.
func forecastTable() Panel {
	// orAllStarted supplies the started HA guests of a cluster without a forecast, with the value 1.
	const orAllStarted = `
  or on (cluster) pve_ha_state{CLUSTER, id=~"$guest", state="started"} == 1`

	// The metric is always 1, so the factors turn each outcome into its number in forecastWords. "group" gives 1, which is "unknown".
	const outcome = `max by (cluster, id) (
  0 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="starts"}` + withQuorum + `
  or 2 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="may-not-start"}
  or 3 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="stays-off"}
)
or group by (cluster, id) (quorate_guest_failover_info{CLUSTER, id=~"$guest"}` + orAllStarted + `)`

	// A reason that affects all guests of a node has no series of quorate_guest_failover_issue.
	const quorumReason = `label_replace(quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="stays-off"},
    "text", "quorum can be lost", "", "") and on (cluster) (corosync_quorum_at_risk or quorate_quorum_at_risk) == 1`
	const otherReasonOrTarget = `label_replace(label_replace(quorate_guest_failover_info{CLUSTER, id=~"$guest"},
    "text", "probably on $1", "target", "(.+)"),
    "text", "quorum, Ceph or HA: see the status page", "outcome", "may-not-start|stays-off")`

	const about = "Whether HA restarts each of its guests on another node if the guest's node fails now, and one reason if not. " +
		"A guest without HA is not listed, and stays off. " +
		"unknown: a fact that the start depends on was not read. The status page lists the risks."
	return table("If its node fails", about,
		[]Key{
			{Label: "id", Title: "HA guest", guest: true},
			{Label: "name", Title: "Name"},
			{Label: "node", Title: "Runs on"},
			{Label: "text", Title: "Where, or why not", isLast: true, example: "the device of the mapping gpu (hostpci0) has no IOMMU group on node20 (accepted)"},
		},
		Column{Title: "Forecast", Expr: outcome, Words: forecastWords()},
		Column{Expr: `topk by (cluster, id) (1, group by (cluster, id, node) (quorate_guest_failover_info{CLUSTER, id=~"$guest"}` + orAllStarted + `))` + named},
		// Show one reason for each guest. Skip an "unknown" that only means that one exporter cannot see a device on another node.
		Column{Expr: `topk by (cluster, id) (1, max by (cluster, id, text) (quorate_guest_failover_issue{CLUSTER, id=~"$guest"}
  unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed{reason="FailoverUnknown"}
  or on (cluster, id) ` + quorumReason + `
  or on (cluster, id) ` + otherReasonOrTarget + `
))`},
	).none("no HA guest runs, or no HA data").descending("Forecast").ascending("HA guest").runbooks("HAFailoverImpossible")
}

func forecastWords() []Word {
	return []Word{
		{0, "HA would restart it", green, ""},
		{1, "unknown", purple, ""},
		{2, "might not start", orange, "HAFailoverImpossible"},
		{3, "would stay off", orange, "HAFailoverImpossible"},
	}
}
