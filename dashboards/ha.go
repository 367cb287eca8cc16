package dashboards

// ha returns the page about the HA manager: what it would do if a node failed now, and what it has done.
func ha() Dashboard {
	return Dashboard{
		UID: uidHA, Title: "HA and failover",
		Question: "Do all HA guests run, and does HA restart them on another node after a failure?",
		First:    "Guests",
		Variables: []Variable{
			guestMenu(`pve_ha_service_node_info{CLUSTER}`),
		},
		Rows: []Row{
			{Title: "Current state", Panels: haTiles()},
			{Title: "Selected time range", Panels: haRangeTiles()},
			{Title: "History", Panels: []Panel{
				timeline("Guests", "HA state of each guest. A gap means that the cluster had no quorum.",
					byGuest(`(`+haGuests+`) and on (cluster, id) pve_ha_service_node_info{id=~"$guest"}`), "{{what}}", haWords()...).
					size(24, 8).runbooks("HARecoveryStuck", "HAServiceFrozenOnDeadNode"),
				timeline("Nodes", "HA state of each node. The HA manager starts to fence a lost node after 60 s.",
					haNodes(), "{{node}}", haNodeWords()...).size(24, 5).runbooks("HAMaintenanceLeftOn"),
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

// haNodes has the HA state of each node, as a number that haNodeWords translates. A node that is offline, but "online" for HA, gets 2
// (unknown). That happens if the HA master is lost: its last status shows it as online, and stays until there is a new master.
func haNodes() string {
	return `2 * ` + offlineNodes + ` and on (cluster, node) cluster_node_state:pve_ha_state:max{state="online"}
or ` + stateCodes("cluster_node_state:pve_ha_state:max", "node", `state="online"`, `state="maintenance"`, `state="unknown"`, `state="fence"`, `state="gone"`)
}

func haTiles() []Panel {
	return []Panel{
		tile("HA guests", "The worst state of all HA guests.", haNow).words(haWords()...).none("no HA data").unknownWhile(quorumIsLost),
		tile("HA armed", "HA restarts guests only while it is armed. The forecast below shows whether it can. NO means that HA is disarmed or has no active master.",
			`min(max by (cluster) (pve_ha_armed{CLUSTER} and on (cluster, job, instance) (pve_ha_quorate == 1)))`).
			words(upWords("yes", "NO", orange, "HADisarmed")...).runbooks("HAFailoverDisarmed").none("no HA data").unknownWhile(quorumIsLost),
		tile("HA master", "The node that is HA master, or was the last one.",
			`topk by (cluster) (1, max by (cluster, node) (pve_ha_manager_info{CLUSTER} and on (cluster, job, instance) (pve_ha_quorate == 1)))`).
			name("{{node}}").runbooks("HANoMaster").none("no HA data"),
		tile("Guests in error", "Guests that the HA manager could not start, stop or move. It ignores them until you act.", haCount(`state="error"`)).
			steps(fromOne(red, "HAServiceError")).none("no HA data").unknownWhile(quorumIsLost),
		tile("Failovers now", "Guests of lost nodes that do not run on another node yet.",
			`count(group by (cluster, id) (cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state=~"fence|recovery"} or `+haGuests+` == 4))
or 0 * count(cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+"})`).none("no HA data"),
		tile("Maintenance", "Nodes in HA maintenance mode.",
			`count(cluster_node_state:pve_ha_state:max{CLUSTER, state="maintenance"}) or 0 * count(cluster_node_state:pve_ha_state:max{CLUSTER})`).
			runbooks("HAMaintenanceLeftOn").none("no HA data"),
	}
}

// haRangeTiles count the events in the dashboard's time range. They have no colours, because a past event is no current fault.
func haRangeTiles() []Panel {
	return sized(6, 3,
		tile("Fenced nodes", "How often HA fenced a node in the selected time range.", eventsInRange("pve_ha_fence_total")),
		tile("Failovers", "Guests that HA restarted on another node in the selected time range.", eventsInRange("pve_ha_failover_total")),
		tile("Failed failovers", "Guests that HA did not restart on another node in time, or at all, in the selected time range.", eventsInRange("pve_ha_failover_failed_total")).
			runbooks("HAFailoverFailed"),
		tile("Mean failover time", "Mean duration of the failovers in the selected time range.",
			`max(max by (cluster) (increase(pve_ha_failover_duration_seconds_sum{CLUSTER}[$__range]) / (increase(pve_ha_failover_duration_seconds_count{CLUSTER}[$__range]) > 0)))`).
			unit("s").runbooks("HAFailoverSlow").none("none").shows(AfterFailover),
	)
}

// haCount returns the number of HA guests in a state, which is given as a label matcher. "or 0 * count(…)" gives 0 if there are HA guests,
// but none in that state. Without data about HA, the result has no value.
func haCount(state string) string {
	const guests = `cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+"`
	return `count(` + guests + `, ` + state + `}) or 0 * count(` + guests + `})`
}

// increasePerStep returns the increase of a counter at each point of a graph, summed over the label node. An event counts once, even if
// several exporters have counted it.
func increasePerStep(counter string) string {
	return `round(sum by (cluster) (max by (cluster, node) (increase(` + counter + `{CLUSTER}[$__rate_interval]))))`
}

func haTable() Panel {
	guest := func(metric string) string {
		return `max by (cluster, id) (` + metric + `{CLUSTER, id=~"$guest"} and on (cluster, job, instance) (pve_ha_quorate == 1))`
	}
	return table("HA guests", "State and settings of each HA guest.",
		[]Key{
			{Label: "id", Title: "Guest", Width: 100, guest: true}, {Label: "name", Title: "Name"},
			{Label: "node", Title: "Node", Link: uidGuests, Width: 90}, {Label: "state", Title: "Requested", Width: 90},
		},
		Column{Title: "State", Expr: `(` + haGuests + `) and on (cluster, id) pve_ha_service_node_info{id=~"$guest"}`, Words: haWords()},
		Column{Expr: withGuestName(`max by (cluster, id, node) (cluster_id_node:pve_ha_service_node_info:topk{CLUSTER, id=~"$guest"})`)},
		Column{Expr: `max by (cluster, id, state) ((pve_ha_requested_state{CLUSTER, id=~"$guest"} == 1) and on (cluster, job, instance) (pve_ha_quorate == 1))`},
		Column{Title: "Failed starts", Expr: guest("pve_ha_service_failed_starts")},
		Column{Title: "Max. restarts", Expr: guest("pve_ha_service_max_restart")},
		Column{Title: "Max. relocations", Expr: guest("pve_ha_service_max_relocate")},
	).descending("State")
}
