package dashboards

// forecastTable shows for each HA guest what happens if its node fails now. If the exporters differ, the worst known outcome is shown.
// "unknown" is shown only if all of them report that.
func forecastTable() Panel {
	// The metric is always 1, so the factors turn each outcome into its number in forecastWords. "group" gives 1, which is "unknown".
	const outcome = `max by (cluster, id) (
  0 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="starts"}` + withQuorum + `
  or 2 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="may-not-start"}
  or 3 * quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="stays-off"}
)
or group by (cluster, id) (quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="unknown"})`

	// A reason that affects all guests of a node has no series of quorate_guest_failover_issue.
	const quorumReason = `label_replace(quorate_guest_failover_info{CLUSTER, id=~"$guest", outcome="stays-off"},
    "text", "the cluster can lose quorum with the next node", "", "") and on (cluster) corosync_quorum_at_risk == 1`
	const otherReason = `label_replace(quorate_guest_failover_info{CLUSTER, id=~"$guest"},
    "text", "Ceph or HA itself: see quorate what-if", "outcome", "may-not-start|stays-off")`

	return table("If its node fails", "Whether each HA guest starts on another node, and one reason if not. `quorate what-if` shows all reasons.",
		[]Key{
			{Label: "id", Title: "Guest", Width: 100, guest: true}, {Label: "name", Title: "Name", Width: 150},
			{Label: "target", Title: "HA chooses", Width: 110}, {Label: "text", Title: "Reason"},
		},
		Column{Title: "Forecast", Expr: outcome, Words: forecastWords()},
		Column{Expr: `topk by (cluster, id) (1, group by (cluster, id, target) (quorate_guest_failover_info{CLUSTER, id=~"$guest"}))` + named},
		// Show one reason for each guest. Skip an "unknown" that only means that one exporter cannot see a device on another node.
		Column{Expr: `topk by (cluster, id) (1, max by (cluster, id, text) (quorate_guest_failover_issue{CLUSTER, id=~"$guest"}
  unless on (cluster, instance, id, reason) quorate_guest_failover_targets_needed{reason="FailoverUnknown"}
  or on (cluster, id) ` + quorumReason + `
  or on (cluster, id) ` + otherReason + `
))`},
	).runbooks("HAFailoverImpossible")
}

func forecastWords() []Word {
	return []Word{
		{0, "starts", green, ""},
		{1, "unknown", purple, ""},
		{2, "may not start", orange, "HAFailoverImpossible"},
		{3, "stays off", orange, "HAFailoverImpossible"},
	}
}
