package dashboards

// quorum returns the page about corosync: its members, its links, and whether a node can still fail.
func quorum() Dashboard {
	return Dashboard{
		UID: uidQuorum, Title: "Quorum and links",
		Question:     "Can all nodes reach each other, and which node or corosync link has a problem?",
		First:        "Quorum on each node",
		withoutRules: true,
		Variables: []Variable{
			{Name: "node", Label: "Node", Query: `label_values(corosync_member_up{CLUSTER}, node)`},
		},
		Rows: []Row{
			{Title: "Current state", Panels: voteTiles()},
			{Title: "Offline nodes and guests", Panels: []Panel{offlineTable().size(13, 5), reportedOffTile().size(3, 5), reportedOffTable().size(8, 5)}},
			{Title: "Membership", Panels: []Panel{
				timeline("Quorum on each node", "Nodes that did not have quorum all the time. unknown: the node gave no data, for example because it was off.",
					quorumOfNodes(), "{{node}}", append(quorumWords(), unknownWord())...),
				timeline("Node states", "Nodes that were not online all the time, as reported by the nodes with quorum. maintenance/off: the node is in HA maintenance mode, or was shut down normally.",
					nodeHistory(withNodeLabel(targetsWithoutQuorum)+" or "+missedMembers), "{{node}}", nodeWords()...).
					runbooks("NodeCorosyncDown", "NodeClusterServiceDown", "NodeNotBack", "NodeServiceFlapping"),
				membershipMatrix(),
				graph("Lost tokens", "How often the token was lost in the last 15 minutes, on the node with the most losses. A lost token can mean a slow network or an overloaded node.", "none",
					coloured(orange, `quorate:token_lost:increase15m{CLUSTER}`, "tokens lost {{cluster}}")).runbooks("CorosyncTokenLosses"),
			}},
			bootRow(),
			{Title: "Links", Panels: []Panel{
				timeline("Links that were down", "Nodes that most of the other nodes did not reach on a link.",
					changedLinks, "{{node}} {{link}}",
					append(upWords("up", "down", orange, "CorosyncLinkDown"), Word{-1, "node offline", purple, ""})...).
					unknownWhile(quorumIsUnconfirmed).size(24, 6).runbooks("CorosyncLinkFlapping"),
				graph("Round-trip time", "95% of the test packets to the node were faster than this, measured from the node with the worst connection. An alert fires above the line.", "s",
					line(`max by (cluster, node, link) (quorate:link_rtt:p95{CLUSTER, node=~"$node"})`, "{{node}} link {{link}}")).
					steps(from(0.005, orange, "CorosyncLinkSlow")).withFewPoints(),
				graph("Packet loss", "Share of lost test packets to the node, measured from the node with the worst connection. An alert fires above the line.", "percentunit",
					line(`max by (cluster, node, link) (label_replace(
  rate(corosync_link_probe_lost_total{CLUSTER, peer=~"$node"}[$__rate_interval]) / (rate(corosync_link_probe_sent_total[$__rate_interval]) > 0),
  "node", "$1", "peer", "(.+)"
))`, "{{node}} link {{link}}")).
					steps(from(0.01, orange, "CorosyncLinkLossy")).runbooks("QuorateLinksNotMeasured"),
			}},
			networkRow(),
		},
	}
}

// quorumOfNodes has the quorum of each node that lacked quorum, or did not answer, at some point in the time range. The value is -1 while
// the node gives no data. If a cluster has no such node, it gets one series named "all nodes".
func quorumOfNodes() string {
	// The first branch is for a step in which the node lost quorum and was then reset.
	states := `min by (cluster, node) (` + onChosenNodes(`min_over_time(pve_cluster_quorum{CLUSTER}[$__interval]) == 0
  or pve_cluster_quorum{CLUSTER}`+unlessDown+`
  or 0 * up{CLUSTER, job="proxmox"} - 1`) + `)`
	return states + ` and on (cluster, node) (` + withNodeLabel(targetsWithoutQuorum) + `)
or on (cluster) label_replace(min by (cluster) (` + states + `), "node", "all nodes", "", "")`
}

const (
	// targetsWithoutQuorum has the exporters that lacked quorum, or did not answer, at some point in the time range. "[$__range] @ end()"
	// looks at the whole time range from each point of the graph, so a node gets its bar for all of the range.
	targetsWithoutQuorum = `min_over_time(pve_cluster_quorum{CLUSTER}[$__range] @ end()) == 0
  or min_over_time(up{CLUSTER, job="proxmox"}[$__range] @ end()) == 0`

	// missedMembers has the nodes that at least half of the exporters have missed in the time range. It includes nodes without an exporter.
	missedMembers = `avg by (cluster, node) (min_over_time(corosync_member_up{CLUSTER}[$__range] @ end())) <= 0.5`

	// offlineLinks has 1 for each link of a node that is not a member. The recording rules omit these links, so that a lost node does not
	// also cause alerts about its links.
	offlineLinks = `(group by (cluster, node, link) (label_replace(corosync_link_enabled{CLUSTER} == 1, "node", "$1", "peer", "(.+)"))
  and on (cluster, node) ` + offlineNodes + `)`

	// linkStates is 1 for a link that is up, 0 if most other nodes do not reach the node on it, and -1 if the node is offline.
	linkStates = `(-1 * ` + offlineLinks + ` or 1 - (max by (cluster, node, link) (quorate:link_down:share{CLUSTER}) > bool 0.5))`

	// changedLinks has the state of each link that is not up, or on which most other nodes have missed the node in the time range. The
	// comparison drops the value 1 of all other links. If a cluster has no bar then, it gets one named "all nodes".
	changedLinks = `min by (cluster, node, link) (label_replace(
  ` + linkStates + ` <= on (cluster, node, link) (avg by (cluster, node, link) (
    label_replace(min_over_time(corosync_link_connected{peer=~"$node"}[$__range] @ end()), "node", "$1", "peer", "(.+)")
  ) < bool 0.5),
  "link", "link $1", "link", "(.+)"
))
or on (cluster) label_replace(min by (cluster) (` + linkStates + `), "node", "all nodes", "", "")`
)

// offlineTable lists the nodes that have left the cluster, with what the other exporters have recorded about them.
func offlineTable() Panel {
	// fact returns a column with the value of expr for each offline node. A node without that value gets -1, "unknown".
	fact := func(title, expr, unit string, words ...Word) Column {
		return Column{
			Title: title, Unit: unit, Words: append(words, unknownWord()), Plain: true,
			Expr: `max by (cluster, node) (` + expr + `) and ` + offlineNodes + ` or -1 * ` + offlineNodes,
		}
	}
	const about = "Nodes that have left the cluster. A node that still answers Prometheus, another node or Ceph can still run its guests. " +
		"Guests: those that ran there, also if HA has moved them since the failure."
	return table("Offline nodes", about, []Key{{Label: "node", Title: "Node", Link: uidGuests, Width: 90}},
		fact("How it left", `quorate:node_failed{CLUSTER}`, "none", Word{0, "shut down", blue, "NodeAway"}, Word{1, "failed", red, "NodeDown"}),
		fact("Last contact", `quorate_node_absent_timestamp_seconds{CLUSTER} * 1000`, "dateTimeFromNow"),
		fact("Still answers", `quorate:node_alive{CLUSTER}`, "none", Word{0, "no", grey, ""}, Word{1, "yes", orange, ""}),
		fact("Guests", `quorate_node_lost_guests{CLUSTER}`, "none"),
	).shows(WhileNodeOffline)
}

func voteTiles() []Panel {
	return []Panel{
		tile("Quorum", "LOST means that no node of the cluster has quorum.", quorumNow).words(quorumWords()...),
		canLoseNode(),
		tile("Votes", "Votes of the largest group of connected nodes, and of the quorum device, if there is one. If you selected several clusters: the lowest number.",
			`min(max by (cluster) (corosync_total_votes{CLUSTER}`+unlessDown+`))`).runbooks("ClusterQuorumAtRisk"),
		// Each group of nodes has its own ring leader, so this counts the different leaders among the nodes with quorum.
		tile("Split brain", "YES means that two or more groups of nodes have quorum at the same time and do not see each other.",
			`max(count by (cluster) (count_values by (cluster) ("leader", corosync_ring_leader_node_id{CLUSTER} and (corosync_quorate == 1))))`).
			words(Word{1, "no", green, ""}, Word{2, "YES", red, "ClusterSplitView"}).steps(from(2, red, "ClusterSplitView")).unknownWhile(quorumIsLost),
		tile("Links down", "Corosync links on which a node cannot be reached, including those of offline nodes.",
			`count((quorate:link_down:share{CLUSTER} > 0) == on (cluster, link) group_left () max by (cluster, link) (quorate:link_down:share)
or on (cluster, node, link) `+offlineLinks+`) or 0 * count(quorate:link_down:share{CLUSTER})`).
			steps(fromOne(orange, "CorosyncLinkDown")).unknownWhile(quorumIsLost),
		tile("Quorum device", "NO VOTE means that at least one node does not get the vote of the quorum device (QDevice).",
			`min((corosync_qdevice_configured{CLUSTER} == 1) * corosync_qdevice_cast_vote and (corosync_quorate == 1))`).
			words(upWords("votes", "NO VOTE", orange, "CorosyncQdeviceLost")...).none("none reported").unknownWhile(quorumIsLost).shows(WithQDevice).runbooks("CorosyncQdeviceFlapping"),
	}
}

// membershipMatrix shows which nodes each node sees as members, and so reveals a split brain. A matrix has no column for the cluster. So if
// several clusters are shown, the name of each row includes its cluster.
func membershipMatrix() Panel {
	const nodes = `quorate:instance_node{CLUSTER, node=~"$node"}`
	// observers has the label observer for each exporter: the name of its node, followed by its cluster if several are shown.
	observers := `(label_replace(` + nodes + ifOneCluster(nodes) + `, "observer", "$1", "node", "(.+)")
  or on (cluster, instance) label_join(` + nodes + `, "observer", " ", "node", "cluster"))`
	return table("Nodes that see each other", "Each row shows which nodes one node can see. If the rows differ, the cluster is split. Only nodes that are not seen by all have their own column.",
		[]Key{{Label: "observer", Title: "Seen from"}, {Label: "node", Title: "Node"}},
		Column{Title: "member", Expr: `max by (cluster, observer, node) (
  corosync_member_up{CLUSTER} * on (cluster, instance) group_left (observer)
  ` + observers + `
) and on (cluster, node) (min by (cluster, node) (corosync_member_up{CLUSTER}) == 0)
or on (cluster)
label_replace(min by (cluster, observer) (
  corosync_member_up{CLUSTER} * on (cluster, instance) group_left (observer)
  ` + observers + `
), "node", "all nodes", "", "")`, Words: upWords("yes", "NO", red, "NodeDown")},
	).size(12, 8).runbooks("CorosyncConfigDiffers").matrix()
}

// onChosenNodes adds the label node to the series of an exporter, and keeps only the nodes that the user has chosen in the menu.
func onChosenNodes(expr string) string {
	return "(" + expr + `) * on (cluster, instance) group_left (node) quorate:instance_node{node=~"$node"}`
}
