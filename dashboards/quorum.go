package dashboards

// quorum returns the page about corosync: its members, its links, and whether a node can still fail.
func quorum() Dashboard {
	return Dashboard{
		UID: uidQuorum, Title: "Quorum and links",
		Question: "Can all nodes reach each other, and which node or corosync link has a problem?",
		First:    "Quorum on each node",
		Variables: []Variable{
			nodeMenu(),
		},
		Rows: []Row{
			tileRow("Current state", voteTiles()...),
			{Title: "Offline nodes and guests", Panels: []Panel{offlineTable().size(14, 5), reportedOffTable().size(10, 5)}},
			{Title: "Membership", Panels: []Panel{
				timeline("Quorum on each node", "unknown: the node gave no data, for example because it was off.",
					quorumOfNodes, "{{node}}", append(quorumWords(), unknownWord())...).needsPackage(),
				nodeTimeline("Node states", "$node").runbooks("NodeCorosyncDown", "NodeClusterServiceDown", "NodeNotBack", "NodeServiceFlapping"),
				membershipMatrix().needsPackage(),
				graph("Lost tokens", "How often each node lost the token. A lost token can mean a slow network or an overloaded node.", "none",
					line(`max by (cluster, node) ((`+newEvents(`corosync_token_lost_total{CLUSTER}`, "$__interval")+`)`+onChosenNodes+`)`, "{{node}}")).
					bars().runbooks("CorosyncTokenLosses").needsPackage(),
			}},
			bootRow(),
			{Title: "Links", Panels: fromPackage(
				timeline("Links that were down", "A link has its own bar while most of the nodes with quorum do not reach the node on it.",
					linkStates, "{{peer}} {{link}}", upWords("up", "down", orange, "CorosyncLinkDown")...).size(24, 6).runbooks("CorosyncLinkFlapping"),
				graph("Round-trip time", "95% of the test packets to the node in 5 minutes were faster than this, measured from the node with the worst connection. An alert fires above the line.", "s",
					line(`max by (cluster, peer, link) ((
  histogram_quantile(0.95, rate(corosync_link_probe_rtt_seconds_bucket{CLUSTER, peer=~"$node"}[5m])) > 0
  or histogram_quantile(0.95, rate(corosync_link_probe_rtt_seconds{CLUSTER, peer=~"$node"}[5m])) > 0
) and corosync_link_connected == 1)`, "{{peer}} link {{link}}")).
					steps(from(0.005, orange, "CorosyncLinkSlow")).atMostPoints(fewPoints),
				graph("Packet loss", "Share of lost test packets to the node, measured from the node with the worst connection. An alert fires above the line.", "percentunit",
					line(`max by (cluster, peer, link) (rate(corosync_link_probe_lost_total{CLUSTER, peer=~"$node"}[$__rate_interval])
  / (rate(corosync_link_probe_sent_total[$__rate_interval]) > 0))`, "{{peer}} link {{link}}")).
					steps(from(0.01, orange, "CorosyncLinkLossy")).runbooks("QuorateLinksNotMeasured"),
			)},
			networkRow(),
		},
	}
}

// quorumOfNodes is 0 for a node that has lacked quorum in a step, 1 if it had quorum all the time, and -1 if it gave no data.
const quorumOfNodes = `0 * group by (cluster, node) (last_over_time(quorate_node_info{CLUSTER, node=~"$node"}[$__rate_interval])
  and on (cluster, instance) min_over_time(pve_cluster_quorum[$__rate_interval]) == 0)
or group by (cluster, node) (quorate_node_info{CLUSTER, node=~"$node"}
 ` + quorumInStep + `)
or -group by (cluster, node) (corosync_member_up{CLUSTER, node=~"$node"})`

// linkStates has 0 for each link of a node that was down, and 1 for a node without such a link.
const linkStates = `label_replace(0 * (avg by (cluster, peer, link) (min_over_time(corosync_link_connected{CLUSTER, peer=~"$node"}[$__rate_interval])
  unless corosync_link_enabled == 0` + withQuorum + `) < 0.5), "link", "link $1", "link", "(.+)")
or on (cluster, peer) group by (cluster, peer) (corosync_link_connected{CLUSTER, peer=~"$node"} == 1
 ` + quorumInStep + `)`

// offlineTable lists the nodes that have left the cluster, with what the other exporters have recorded about them.
func offlineTable() Panel {
	fact := func(expr string) string { return `max by (cluster, node) (` + expr + unlessOutvoted + `)` }
	const about = "Nodes that have left the cluster. A node that still answers on a network of Ceph can still run its guests. " +
		"Guests: those that ran there, also if HA has moved them since the failure. The details need the package."
	return table("Offline nodes", about, []Key{{Label: "node", Title: "Node", Link: uidGuests}},
		Column{
			Title: "How it left", Expr: fact(`(quorate_node_failed{CLUSTER} or (corosync_member_up{CLUSTER} or ` + nodeFromID(`pve_up{CLUSTER, id=~"node/.+"}`) + `) - 1 < 0)`), Plain: true,
			Words: []Word{{0, "shut down", blue, "NodeAway"}, {1, "failed", red, "NodeDown"}, unknownWord()},
		},
		Column{Title: "Last contact", Expr: fact(`1000 * quorate_node_absent_timestamp_seconds{CLUSTER}`), Unit: "dateTimeFromNow"},
		Column{Title: "Still answers", Expr: fact(`quorate_node_alive{CLUSTER}`), Words: []Word{{0, "no", grey, ""}, {1, "yes", orange, ""}}, Plain: true},
		Column{Title: "Guests", Expr: fact(`quorate_node_lost_guests{CLUSTER}`)},
	).shows(WhileNodeOffline)
}

func quorumTile() Panel {
	return tile("Quorum", "LOST: no node that answers has quorum. MIXED: several clusters have the same label cluster, or none, so all panels are unreliable.",
		`clamp_max(count by (cluster) (group by (cluster, id) (pve_up{CLUSTER, id=~"cluster/.+"})) > 1, 2)
or max by (cluster) (pve_cluster_quorum{CLUSTER}`+unlessDown+`)`).
		words(append(quorumWords(), Word{2, "MIXED", orange, "QuorateClustersMixed"})...)
}

// canLoseNode gives a cluster without a forecast the value of corosync_quorate: "unknown" with quorum, and "NO" without.
func canLoseNode() Panel {
	return tile("Can lose a node", "Shows whether the cluster continues to work if any one node fails now: quorum, data in Ceph, and HA guests. `quorate status` shows the reasons.",
		`2 * min by (cluster) (quorate_node_loss_tolerated{CLUSTER}`+withQuorum+`)
or max by (cluster) (corosync_quorate{CLUSTER}`+unlessDown+`)`).words(nodeLossWords()...).needsPackage()
}

func voteTiles() []Panel {
	const links = `corosync_link_connected{CLUSTER} unless corosync_link_enabled == 0` + unlessDown
	return []Panel{
		quorumTile().size(3, 4),
		canLoseNode(),
		nodesOnlineTile(),
		tile("Votes", "Votes of the largest group of connected nodes, and of the quorum device, if there is one.",
			`max by (cluster) (corosync_total_votes{CLUSTER}`+unlessDown+`)`).
			of(`max by (cluster) (corosync_configured_votes{CLUSTER}`+unlessDown+`)`).runbooks("ClusterQuorumAtRisk").size(3, 4).needsPackage(),
		// Each group of nodes has its own ring leader, so this counts the different leaders among the nodes with quorum.
		tile("Split brain", "YES means that two or more groups of nodes have quorum at the same time and do not see each other.",
			`count by (cluster) (count_values by (cluster) ("leader", corosync_ring_leader_node_id{CLUSTER}`+withQuorum+`))`).
			words(Word{1, "no", green, ""}, Word{2, "YES", red, "ClusterSplitView"}).steps(from(2, red, "ClusterSplitView")).size(3, 4).needsPackage(),
		tile("Links down", "Each node that answers counts its corosync links to each other node, also to an offline one.",
			`sum by (cluster) (1 - `+links+`)`).of(`count by (cluster) (`+links+`)`).steps(fromOne(orange, "CorosyncLinkDown")).size(3, 4).needsPackage(),
		tile("Quorum device", "NO VOTE means that at least one node does not get the vote of the quorum device (QDevice).",
			`min by (cluster) (corosync_qdevice_cast_vote{CLUSTER} and corosync_qdevice_configured == 1`+withQuorum+`)`).
			words(upWords("votes", "NO VOTE", orange, "CorosyncQdeviceLost")...).none("none reported").shows(WithQDevice).runbooks("CorosyncQdeviceFlapping").needsPackage(),
	}
}

// membershipMatrix shows which nodes each node sees as members, and so reveals a split brain. A matrix has no column for the cluster, so
// the name of each row includes it.
func membershipMatrix() Panel {
	return table("Nodes that see each other", "Each row shows which nodes one node can see. If the rows differ, the cluster is split.",
		[]Key{{Label: "observer", Title: "Seen from"}, {Label: "node", Title: "Node"}},
		Column{Title: "member", Words: upWords("yes", "NO", red, "NodeDown"), Expr: `max by (cluster, observer, node) (
  corosync_member_up{CLUSTER} * on (cluster, instance) group_left (observer)
  topk by (cluster, instance) (1, label_join(quorate_node_info{node=~"$node"}, "observer", " ", "node", "cluster"))
 ` + unlessDown + `
)`},
	).size(12, 8).runbooks("CorosyncConfigDiffers").matrix()
}
