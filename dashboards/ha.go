package dashboards

import "github.com/quorate/quorate/internal/pve"

// ha returns the page about the HA manager: what it would do if a node failed now, and what it has done.
func ha() Dashboard {
	return Dashboard{
		UID: uidHA, Title: "HA and failover",
		Question: "Do all HA guests run, and does HA restart them on another node after a failure?",
		First:    "Guests",
		Variables: []Variable{
			guestMenu(`pve_ha_service_node_info{CLUSTER}`),
			haBarsVariable(),
		},
		Rows: []Row{
			tileRow("Current state", sized(4, 3, haTiles()...)...),
			{Title: "Nodes and offline guests", Panels: []Panel{
				timeline("Nodes", "HA state of each node. The HA manager starts to fence an offline node after 60 s.",
					haNodes, "{{node}}", haNodeWords()...).size(5, twentyBars).runbooks("HAMaintenanceLeftOn"),
				haGuestTimeline().size(7, twentyBars),
				reportedOffTable().size(12, twentyBars),
			}},
			{Title: "Forecast", Panels: []Panel{forecastTable().size(24, 8)}},
			tileRow("Selected time range", haRangeTiles()...),
			{Title: "HA guests", Panels: []Panel{haTable().size(24, 9)}},
			{Title: "History", Collapsed: true, Panels: []Panel{
				graph("Fenced nodes and failovers", "Fenced nodes, guests that HA restarted on another node, and failovers that failed.", "none",
					coloured(yellow, haEventsPerStep("pve_ha_fence_total"), "fenced nodes {{cluster}}"),
					coloured(blue, haEventsPerStep("pve_ha_failover_total"), "failovers {{cluster}}"),
					coloured(orange, haEventsPerStep("pve_ha_failover_failed_total"), "failed {{cluster}}")).
					bars().size(24, 8).runbooks("HAFenceNotConfirmed", "HAFailoverFailed"),
			}},
			failoverTimeRow(),
		},
	}
}

// haNodes has the HA state of each node, as a number that haNodeWords translates. The highest value wins. An offline node is "unknown" at
// once, because the last status of a lost HA master stays until there is a new master.
const haNodes = `max by (cluster, node) (label_replace((
  3 * (max_over_time(pve_ha_state{CLUSTER, id=~"node/.+", state="fence"}[$__rate_interval]) > 0)
  or 2 * (max_over_time(pve_ha_state{CLUSTER, id=~"node/.+", state=~"unknown|gone"}[$__rate_interval]) > 0)
  or 2 - 2 * pve_up{CLUSTER, id=~"node/.+"} and ignoring (state) pve_ha_state{state="online"} == 1
  or max_over_time(pve_ha_state{CLUSTER, state="maintenance"}[$__rate_interval]) > 0
)` + quorumInStep + `, "node", "$1", "id", "node/(.+)"))`

// haPaused has the level "down" for each HA guest that a migration has left paused. One exporter alone cannot know that.
func haPaused(guests string) string {
	return `clamp_max(quorate_guest_outage_level{` + guests + `, kind="paused"}, 5) unless on (cluster, id) ` + pausedBefore + `
    and on (cluster, id) pve_ha_requested_state{` + guests + `, state="started"} == 1`
}

// onOfflineNodes keeps the guests whose node is offline. HA itself notices the loss of its master only after two minutes.
const onOfflineNodes = ` and on (cluster, instance, node) label_replace(pve_up{CLUSTER, id=~"node/.+"} == 0, "node", "$1", "id", "node/(.+)")`

// haBarsVariable has the chosen HA guests if there are at most twenty. Otherwise it has at most twenty with a fault: first those that have
// one now, and then those that were off for longest in the time range. For the past, it reads only metrics that exist around a fault. They
// stay at 0 for a short one. The guests of the last hour count, because no exporter lists any while the cluster has no quorum.
func haBarsVariable() Variable {
	const chosen = `CLUSTER, id=~"$guest"`
	const listed = `pve_ha_service_node_info{` + chosen + `}`
	const haGuests = `group by (cluster, id) (last_over_time(` + listed + `[1h]) or ` + listed + ` offset $__range
  or pve_ha_requested_state{` + chosen + `, state="started"})`

	const conditions = `quorate_ha_condition_seconds{` + chosen + `, id!=""}`
	const outages = `quorate_guest_outage_info{` + chosen + `}`
	const down = `quorate_guest_down{` + chosen + `}`
	const now = `group by (cluster, id) (pve_ha_state{` + chosen + `, state=~"error|freeze"} > 0
    or ` + conditions + ` > 0 or ` + outages + ` or ` + down + ` > 0)`
	const scrapesWithFault = `count_over_time(` + conditions + `[$__range])
    or sum_over_time(` + outages + `[$__range]) or sum_over_time(` + down + `[$__range])`

	return preselection(haBars, `topk(20, `+haGuests+` * sum by (cluster, id) (label_replace(1e9 * `+now+`, "when", "now", "", "")
  or max by (cluster, id) (`+scrapesWithFault+`)))
or `+haGuests+` and on (cluster) count by (cluster) (`+haGuests+`) <= 20`)
}

// haHistory has the worst state of each guest of haBarsVariable in a step. It lists the guests that exist at the start or near the end of the
// time range, so that their names are read only once. The last known name keeps the bar of a guest whose node is lost.
func haHistory() string {
	guests := preselected(haBars)
	names := `group by (cluster, id, name) (topk by (cluster, id) (1,
  3 * last_over_time(pve_guest_info{` + guests + `, name!=""}[1h:1m] @ end()) or 2 * pve_guest_info{` + guests + `} @ end()
  or pve_guest_info{` + guests + `} @ start()))`

	return `max by (cluster, id) ((` + highest(`quorate_ha_guest_level{`+guests+`}`) + `
  or ` + haPaused(guests) + `
)` + quorumInStep + `)
* on (cluster, id) group_left (name) ` + names
}

func haGuestTimeline() Panel {
	const about = "HA state of each guest. A gap means that the cluster had no quorum. " +
		"With more than 20 HA guests, it has at most 20 with a fault: now, or for longest in the time range. Choose others in the menu."
	return timeline("Guests", about, haHistory(), guestLegend, haWords()...).
		none("no guest with a fault, or no HA data").atMostPoints(guestPoints).runbooks("HARecoveryStuck", "HAServiceFrozenOnDeadNode")
}

func worstHAGuestTile(title string) Panel {
	const about = "The worst state of all HA guests. A guest that was stopped on purpose counts as OK. " +
		"unknown: a guest has no status, or the exporter of its node does not answer or is too old."
	// A stopped guest counts as 0, so its number is free for those without a witness.
	const levels = `quorate_ha_guest_level{CLUSTER}`
	const unread = `pve_ha_requested_state{CLUSTER, state="started"} == 1
    unless on (cluster, id) (quorate_ha_guest_level{witness="true"}` + withQuorum + `)`
	words := haWords()
	words[1] = Word{1, "unknown", purple, ""}

	return tile(title, about, `max by (cluster) ((`+levels+` > 1 or 0 * `+levels+`
  or `+haPaused("CLUSTER")+`
  or `+unread+`
)`+withQuorum+`)`).words(words...).none("no HA data")
}

func haTiles() []Panel {
	const guests = `count by (cluster) (group by (cluster, id) (pve_ha_service_node_info{CLUSTER}` + withQuorum + `))`
	// count counts the guests for which expr is 1. A scrape can lack the series that are 0, so the list of guests supplies them.
	count := func(expr string) string {
		return `sum by (cluster) (max by (cluster, id) ((` + expr + ` or 0 * pve_ha_service_node_info{CLUSTER})` + withQuorum + `))`
	}

	return []Panel{
		worstHAGuestTile("Worst guest"),
		tile("HA armed", "HA restarts guests only while it is armed. The forecast below shows whether it can. NO means that HA is disarmed or has no active master.",
			`max by (cluster) (pve_ha_armed{CLUSTER}`+withQuorum+`)`).
			words(upWords("yes", "NO", orange, "HADisarmed")...).runbooks("HAFailoverDisarmed").none("no HA data"),
		// A tile that shows a name is blank without data, so the query supplies that text.
		tile("HA master", "The node that is HA master, or was the last one.",
			`topk by (cluster) (1, group by (cluster, node) (pve_ha_manager_info{CLUSTER}`+withQuorum+`))
or on (cluster) label_replace(group by (cluster) (up{CLUSTER}), "node", "no HA data", "", "")`).
			name("{{node}}").runbooks("HANoMaster").none("no HA data"),
		tile("Guests in error", "Guests that the HA manager could not start, stop or move. It ignores them until you act.",
			count(`pve_ha_state{CLUSTER, state="error"}`)).of(guests).steps(fromOne(red, "HAServiceError")).none("no HA data"),
		tile("Failovers now", "HA guests of offline nodes that do not run on another node yet.",
			count(`pve_ha_failover_in_progress_seconds{CLUSTER} > bool 0
  or pve_ha_service_node_info`+onOfflineNodes+`
    and on (cluster, instance, id) pve_ha_state{state=~"started|fence|recovery"} == 1`)).none("no HA data"),
		tile("Maintenance", "Nodes in HA maintenance mode.",
			`sum by (cluster) (max by (cluster, id) (pve_ha_state{CLUSTER, state="maintenance"}`+withQuorum+`))`).
			runbooks("HAMaintenanceLeftOn").none("no HA data"),
	}
}

// haRangeTiles count the events in the dashboard's time range. A past event is no current fault, so only a failed failover has a colour.
func haRangeTiles() []Panel {
	return sized(8, 3,
		tile("Fenced nodes", "How often HA fenced a node in the selected time range. The events of each node come from the one exporter that has seen the most.", haEventsInRange("pve_ha_fence_total")),
		tile("Failovers", "Guests that HA restarted on another node in the selected time range.", haEventsInRange("pve_ha_failover_total")),
		tile("Failed failovers", "Guests that HA did not restart on another node in time, or at all, in the selected time range.",
			haEventsInRange("pve_ha_failover_failed_total")+` > 0
or 0 * group by (cluster) (pve_ha_quorate{CLUSTER}`+withQuorum+`)`).steps(fromOne(red, "HAFailoverFailed")),
	)
}

// failoverTimeRow is collapsed, because it is empty unless the time range has a failover.
func failoverTimeRow() Row {
	row := tileRow("Failovers",
		tile("Mean failover time", "Mean duration of the failovers in the selected time range, from the exporter that has seen the most.",
			`max by (cluster) (increase(pve_ha_failover_duration_seconds_sum{CLUSTER}[$__range]) / (increase(pve_ha_failover_duration_seconds_count[$__range]) > 0)
 `+ofBestWitness("pve_ha_failover_duration_seconds_count")+`)`).
			unit("s").runbooks("HAFailoverSlow").none("none measured").size(6, 8).shows(AfterFailover),
		graph("Duration of failovers", "Mean time from the loss of a node until its guests run on another node.", "s",
			coloured(blue, `max by (cluster) (
  (pve_ha_failover_duration_seconds_sum{CLUSTER} - pve_ha_failover_duration_seconds_sum offset $__interval > 0)
  / (pve_ha_failover_duration_seconds_count - pve_ha_failover_duration_seconds_count offset $__interval > 0)
 `+ofBestWitness("pve_ha_failover_duration_seconds_count")+`
)`, "mean {{cluster}}")).
			steps(from(240, orange, "HAFailoverSlow")).points().size(18, 8).shows(AfterFailover),
	)
	row.Collapsed = true
	return row
}

func haTable() Panel {
	const longestState = string(pve.HAServiceRequestStartBalance)
	guest := func(metric string) string {
		return `max by (cluster, id) (` + metric + `{CLUSTER, id=~"$guest"}` + withQuorum + `)`
	}
	return table("HA guests", "State and settings of each guest, as the HA manager has them. It shows the guest of an offline node as started until the node is fenced.",
		guestKeys(
			Key{Label: "state", Title: "State", values: []string{longestState}, Colours: map[string]string{"error": red, "fence": orange, "recovery": orange}},
			Key{Label: "node", Title: "Node", Link: uidGuests}, Key{Label: "requested", Title: "Requested"},
		),
		Column{Expr: `topk by (cluster, id) (1, group by (cluster, id, state) (pve_ha_state{CLUSTER, id=~"$guest", id!~"node/.+"} == 1` + withQuorum + `))`},
		Column{Expr: `topk by (cluster, id) (1, group by (cluster, id, node) (pve_ha_service_node_info{CLUSTER, id=~"$guest"}` + withQuorum + `))`},
		Column{Expr: guest("pve_ha_service_node_info") + named},
		Column{Expr: `group by (cluster, id, requested) (label_join(pve_ha_requested_state{CLUSTER, id=~"$guest"} == 1, "requested", "", "state")` + withQuorum + `)`},
		Column{Title: "Failed starts", Expr: guest("pve_ha_service_failed_starts")},
		Column{Title: "Max. restarts", Expr: guest("pve_ha_service_max_restart")},
		Column{Title: "Max. relocations", Expr: guest("pve_ha_service_max_relocate")},
	).none("no HA data").ascending("State").descending("Failed starts").ascending("Guest")
}
