package dashboards

// ha returns the page about the HA manager: what it would do if a node failed now, and what it has done.
func ha() Dashboard {
	return Dashboard{
		UID: uidHA, Title: "HA and failover",
		Question:     "Do all HA guests run, and does HA restart them on another node after a failure?",
		First:        "Guests",
		withoutRules: true,
		Variables: []Variable{
			guestMenu(`pve_ha_service_node_info{CLUSTER}`),
		},
		Rows: []Row{
			{Title: "Current state", Panels: haTiles()},
			{Title: "Selected time range", Panels: haRangeTiles()},
			{Title: "Offline guests", Panels: []Panel{reportedOffTile().size(4, 5), reportedOffTable().size(20, 5)}},
			{Title: "History", Panels: []Panel{
				timeline("Guests", "HA state of each guest. A gap means that the cluster had no quorum.",
					namedHAGuests(), "{{what}}", haWords()...).
					size(24, 8).withFewPoints().runbooks("HARecoveryStuck", "HAServiceFrozenOnDeadNode"),
				timeline("Nodes", "HA state of each node. The HA manager starts to fence a lost node after 60 s.",
					haNodes, "{{node}}", haNodeWords()...).size(24, 5).runbooks("HAMaintenanceLeftOn"),
			}},
			{Title: "HA guests", Panels: []Panel{haTable()}},
			{Title: "Forecast", Panels: []Panel{forecastTable()}},
			{Title: "Failovers", Collapsed: true, Panels: []Panel{
				graph("Duration of failovers", "Mean time from the loss of a node until its guests run on another node.", "s",
					coloured(blue, `max by (cluster) (increase(pve_ha_failover_duration_seconds_sum{CLUSTER}[$__rate_interval]) / (increase(pve_ha_failover_duration_seconds_count{CLUSTER}[$__rate_interval]) > 0))`, "mean {{cluster}}")).
					steps(from(240, orange, "HAFailoverSlow")).points().shows(AfterFailover),
				graph("Fenced nodes and failovers", "Fenced nodes, guests that HA restarted on another node, and failovers that failed.", "none",
					coloured(yellow, increasePerStep("pve_ha_fence_total"), "fenced nodes"),
					coloured(blue, increasePerStep("pve_ha_failover_total"), "failovers"),
					coloured(orange, increasePerStep("pve_ha_failover_failed_total"), "failed")).
					bars().runbooks("HAFenceNotConfirmed", "HAFailoverFailed"),
			}},
		},
	}
}

const (
	// haNodes has the HA state of each node, as a number that haNodeWords translates. The highest value wins. A node that is offline, but
	// "online" for HA, gets 2 (unknown). That happens if the HA master is lost: its last status stays until there is a new master.
	haNodes = `max by (cluster, node) ($witnessed_by_ha($with_label_node(
     0 * (pve_ha_state{CLUSTER, id=~"node/.+", state="online"} == 1)
  or 1 * (pve_ha_state{CLUSTER, id=~"node/.+", state="maintenance"} == 1)
  or 2 * (pve_ha_state{CLUSTER, id=~"node/.+", state="unknown"} == 1)
  or 3 * (pve_ha_state{CLUSTER, id=~"node/.+", state="fence"} == 1)
  or 4 * (pve_ha_state{CLUSTER, id=~"node/.+", state="gone"} == 1)
))
or 2 + (quorate:node_up{CLUSTER} == 0) and on (cluster, node) cluster_node_state:pve_ha_state:max{state="online"})`

	// reportedHAGuests is haGuests from the metrics of the exporters. The highest value wins. The last three branches are needed because
	// HA shows a guest as started for minutes after the loss of its node, and while QEMU has halted it.
	reportedHAGuests = `max by (cluster, id) $witnessed_by_ha((
     0 * (pve_ha_state{CLUSTER, state="started"} == 1)
  or 2 * (pve_ha_state{CLUSTER, state="stopped"} == 1) and on (cluster, job, instance, id) ` + haShouldRun + `
  or 1 * (pve_ha_state{CLUSTER, state="stopped"} == 1)
  or 2 * ` + haMoving + `
  or 3 * (pve_ha_state{CLUSTER, state="freeze"} == 1)
  or 4 * (pve_ha_state{CLUSTER, id!~"node/.+", state=~"fence|recovery"} == 1)
  or 6 * (pve_ha_state{CLUSTER, state="error"} == 1)
  or 5 * group by (cluster, job, instance, id) ` + haShouldRun + ` and on (cluster, id) (
    (` + reportedOff + ` or ` + reportedLost + `) unless on (cluster, id) (` + haRestartIsDue + ` or $witnessed_by_ha(` + haMoving + `))
    or ` + haltedVMs + `
  )
  or 4 * group by (cluster, job, instance, id) ` + haShouldRun + ` and on (cluster, id) ` + haRestartIsDue + `
  or 4 + 0 * pve_ha_failover_in_progress_seconds{CLUSTER}
))`

	haShouldRun    = `(pve_ha_requested_state{CLUSTER, state="started"} == 1)`
	haMoving       = `(pve_ha_state{CLUSTER, state=~"migrate|relocate"} == 1 or pve_ha_state{CLUSTER, state=~"request_.+"} == 1)`
	haRestartIsDue = `$witnessed(quorate_guest_expected_restart_timestamp_seconds{CLUSTER})`

	// zeroWithHAGuests is 0 if the state of an HA guest is known. Without data about HA, it has no value.
	zeroWithHAGuests = `0 * count($witnessed_by_ha(pve_ha_state{CLUSTER, id!~"node/.+"} == 1))`
)

// namedHAGuests has the state of each chosen guest, by the label "what". It does not use byGuest, which repeats its argument: the query
// would be too long for VictoriaMetrics.
func namedHAGuests() string {
	chosen := withGuestName(`group by (cluster, id) (pve_ha_service_node_info{CLUSTER, id=~"$guest"})`)
	return `max by (cluster, what) (` + namingGuests(reportedHAGuests+` * on (cluster, id) group_left (name) (`+chosen+`)`) + `)`
}

func haTiles() []Panel {
	return []Panel{
		tile("Worst guest", "The worst state of all HA guests. A guest that was stopped on purpose counts as OK.",
			`max(`+reportedHAGuests+` != 1) or `+zeroWithHAGuests).words(haWords()...).none("no HA data").unknownWhile(quorumIsLost),
		tile("HA armed", "HA restarts guests only while it is armed. The forecast below shows whether it can. NO means that HA is disarmed or has no active master.",
			`min(max by (cluster) $witnessed_by_ha(pve_ha_armed{CLUSTER}))`).
			words(upWords("yes", "NO", orange, "HADisarmed")...).runbooks("HAFailoverDisarmed").none("no HA data").unknownWhile(quorumIsLost),
		tile("HA master", "The node that is HA master, or was the last one.", `topk by (cluster) (1, quorate:ha_master{CLUSTER})`).
			name("{{node}}").runbooks("HANoMaster").none("no HA data"),
		tile("Guests in error", "Guests that the HA manager could not start, stop or move. It ignores them until you act.",
			`count(cluster_id_state:pve_ha_state:max{CLUSTER, state="error"}) or `+zeroWithHAGuests).
			steps(fromOne(red, "HAServiceError")).none("no HA data").unknownWhile(quorumIsLost),
		tile("Failovers now", "Guests of lost nodes that do not run on another node yet.",
			`count(group by (cluster, id) (
  $witnessed_by_ha(pve_ha_state{CLUSTER, id!~"node/.+", state=~"fence|recovery"} == 1) or quorate:ha_failover:seconds or `+haRestartIsDue+`
)) or `+zeroWithHAGuests).none("no HA data"),
		tile("Maintenance", "Nodes in HA maintenance mode.",
			`count(cluster_node_state:pve_ha_state:max{CLUSTER, state="maintenance"}) or 0 * count(cluster_node_state:pve_ha_state:max{CLUSTER})`).
			runbooks("HAMaintenanceLeftOn").none("no HA data"),
	}
}

// haRangeTiles count the events in the dashboard's time range. A past event is no current fault, so only a failed failover has a colour.
func haRangeTiles() []Panel {
	return sized(6, 3,
		tile("Fenced nodes", "How often HA fenced a node in the selected time range.", eventsInRange("pve_ha_fence_total")),
		tile("Failovers", "Guests that HA restarted on another node in the selected time range.", eventsInRange("pve_ha_failover_total")),
		tile("Failed failovers", "Guests that HA did not restart on another node in time, or at all, in the selected time range.", eventsInRange("pve_ha_failover_failed_total")).
			steps(fromOne(red, "HAFailoverFailed")).unknownWhile(quorumIsLost),
		tile("Mean failover time", "Mean duration of the failovers in the selected time range.",
			`max(max by (cluster) (increase(pve_ha_failover_duration_seconds_sum{CLUSTER}[$__range]) / (increase(pve_ha_failover_duration_seconds_count{CLUSTER}[$__range]) > 0)))`).
			unit("s").runbooks("HAFailoverSlow").none("none").shows(AfterFailover),
	)
}

// increasePerStep returns the increase of a counter at each point of a graph, summed over the label node. An event counts once, even if
// several exporters have counted it.
func increasePerStep(counter string) string {
	return `round(sum by (cluster) (max by (cluster, node) (increase(` + counter + `{CLUSTER}[$__rate_interval]))))`
}

func haTable() Panel {
	guest := func(metric string) string {
		return `max by (cluster, id) $witnessed_by_ha(` + metric + `{CLUSTER, id=~"$guest"})`
	}
	return table("HA guests", "State and settings of each HA guest.",
		[]Key{
			{Label: "id", Title: "Guest", Width: 100, guest: true}, {Label: "name", Title: "Name"},
			{Label: "node", Title: "Node", Link: uidGuests, Width: 90}, {Label: "state", Title: "Requested", Width: 90},
		},
		Column{Title: "State", Expr: reportedHAGuests + ` and on (cluster, id) pve_ha_service_node_info{id=~"$guest"}`, Words: haWords()},
		Column{Expr: withGuestName(`max by (cluster, id, node) (cluster_id_node:pve_ha_service_node_info:topk{CLUSTER, id=~"$guest"})`)},
		Column{Expr: `max by (cluster, id, state) $witnessed_by_ha(pve_ha_requested_state{CLUSTER, id=~"$guest"} == 1)`},
		Column{Title: "Failed starts", Expr: guest("pve_ha_service_failed_starts")},
		Column{Title: "Max. restarts", Expr: guest("pve_ha_service_max_restart")},
		Column{Title: "Max. relocations", Expr: guest("pve_ha_service_max_relocate")},
	).descending("State")
}
