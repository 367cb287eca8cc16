package dashboards

// nodeUp is 0 for a node that corosync or Proxmox VE shows as offline, and else 1. Without quorum, it has no value. The majority of the
// exporters counts, because a node with a forced quorum takes all others for offline.
const nodeUp = `min by (cluster, node) (avg by (cluster, node, id) (
  (corosync_member_up{CLUSTER} or label_replace(pve_up{CLUSTER, id=~"node/.+"}, "node", "$1", "id", "node/(.+)"))
 ` + withQuorum + `
) > bool 0.5)`

// nodeCount is the total for a tile that reads nodeUp.
const nodeCount = `count by (cluster) (` + nodeUp + `)`

// offOnPurpose has the nodes that were shut down (0), or were switched off in maintenance mode while they had no guests (2).
const offOnPurpose = `max by (cluster, node) ((quorate_node_failed or 0 * quorate_spare_node_off)` + withQuorum + `
or 2 * label_replace(pve_ha_state{state="maintenance"} == 1, "node", "$1", "id", "node/(.+)")
and on (cluster, instance) corosync_quorate == 1 and on (cluster, node) quorate_node_down unless on (cluster, node) quorate_guest_lost_info) != 1`

// nodeStates has the state of each node that matches a regular expression, as a number that nodeWords translates. The first line that has
// the node wins. The last one is for a cluster without quorum.
func nodeStates(nodes string) string {
	members := `(corosync_member_up{CLUSTER, node=~"` + nodes + `"} or ` + nodeFromID(`pve_up{CLUSTER, id=~"node/`+nodes+`"}`) + `)`
	return `3 + max by (cluster, node) ((quorate_node_failed{CLUSTER, node=~"` + nodes + `"}
  or 0 * quorate_spare_node_off{CLUSTER, node=~"` + nodes + `"})` + withQuorum + `) == 3
or 4 * min by (cluster, node) (` + members + withQuorum + `)
or 1 + max by (cluster, node) (` + members + unlessDown + `)`
}

// nodeTimeline shows the worst value of nodeStates in each step.
func nodeTimeline(title, nodes string) Panel {
	members := lowest(`corosync_member_up{CLUSTER, node=~"` + nodes + `"}`)
	online := nodeFromID(lowest(`pve_up{CLUSTER, id=~"node/` + nodes + `"}`))
	failed := highest(`quorate_node_failed{CLUSTER, node=~"` + nodes + `"}`)

	// In a long step, each exporter can have had a gap, although the cluster had quorum.
	words := nodeWords()
	words[2].Text = "no quorum or no data"
	return timeline(title, "The state of each node, as the nodes with quorum report it.",
		`3 + max by (cluster, node) (`+failed+withQuorum+`) == 3
or 4 * min by (cluster, node) ((`+members+`
  or `+online+`)
 `+quorumInStep+`)
or 1 + max by (cluster, node) (`+members+`)`, "{{node}}", words...).size(12, twentyBars)
}

// nodesOnlineTile has no colour, because a node can be off on purpose. nodesDownTile, which has one, belongs beside it.
func nodesOnlineTile() Panel {
	return tile("Nodes online", "Nodes that are members of the cluster. Without quorum, the number is unknown.", `sum by (cluster) (`+nodeUp+`)`).
		of(nodeCount).runbooks("NodeDown", "StandaloneNodeDown", "NodeStatusUnknown")
}

// nodesDownTile counts the nodes that failed. It is -1 if none has, but some are off on purpose. Each of those subtracts a little from the
// sum, and each failed node adds more than all of them subtract, so that floor gives both results.
func nodesDownTile() Panel {
	return tile("Nodes down", "Nodes that failed or lost contact with the cluster. Blue if none has, but a node was shut down, or is off, empty and in maintenance.",
		`floor(sum by (cluster) (0 * (`+offOnPurpose+`) - 1e-5
or 1.01 * (1 - `+nodeUp+`)))`).
		of(nodeCount).steps(fromOne(red, "NodeDown")).words(Word{Value: -1, Text: "some shut down", Colour: blue})
}

// nodeLoad returns a metric of Proxmox VE for the nodes that match a regular expression, divided by the metric size unless that is empty.
// Lost nodes are left out, because Proxmox VE repeats their last values for 5 minutes.
func nodeLoad(nodes, metric, size string) string {
	expr := metric + `{CLUSTER, id=~"node/` + nodes + `"}`
	if size != "" {
		expr += ` / ` + size + `{id=~"node/.+"}`
	}
	return `max by (cluster, node) (` + nodeFromID(expr+` and pve_up{id=~"node/.+"} == 1`) + `)`
}

// runningGuests counts the guests that run on each online node, among those of a selector of pve_guest_info.
func runningGuests(guests string) string {
	return `sum by (cluster, node) (max by (cluster, node, id) (pve_up{CLUSTER}` + withGuestLabels + guests + onOnlineNodes + `))`
}

func nodeTable() Panel {
	return table("Nodes", "Each node with its load, and the number of its running guests.",
		[]Key{{Label: "node", Title: "Node", Link: uidGuests}},
		Column{Title: "State", Expr: nodeStates("$node"), Words: nodeWords()},
		Column{Title: "Guests up", Expr: runningGuests(chosenGuests)},
		Column{Title: "CPU", Expr: nodeLoad("$node", "pve_cpu_usage_ratio", ""), Unit: "percentunit", Bar: true},
		Column{Title: "CPUs", Expr: nodeLoad("$node", "pve_cpu_usage_limit", "")},
		Column{Title: "Memory", Expr: nodeLoad("$node", "pve_memory_usage_bytes", "pve_memory_size_bytes"), Unit: "percentunit", Bar: true, colour: memory},
		Column{Title: "RAM", Expr: nodeLoad("$node", "pve_memory_size_bytes", ""), Unit: "bytes"},
		Column{Title: "Root disk", Expr: nodeLoad("$node", "pve_disk_usage_bytes", "pve_disk_size_bytes"), Unit: "percentunit", Bar: true},
		Column{Title: "Uptime", Expr: nodeLoad("$node", "pve_uptime_seconds", ""), Unit: "s"},
	).size(24, 8).ascending("State").ascending("Node")
}

func nodeMenu() Variable {
	return Variable{Name: "node", Label: "Node", Query: `label_values(pve_node_info{CLUSTER}, name)`}
}
