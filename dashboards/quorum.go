package dashboards

// quorum returns the page about corosync: its members, its links, and whether a node can still fail.
func quorum() Dashboard {
	return Dashboard{
		UID: uidQuorum, Title: "Quorum and links",
		Question: "Can all nodes reach each other, and which node or corosync link has a problem?",
		First:    "Node states",
		Variables: []Variable{
			nodeMenu(),
		},
		Rows: []Row{
			tileRow("Current state", sized(4, 3, quorumTile(), canLoseNode(), nodesOnlineTile(), nodesDownTile(), votesTile(), quorumDeviceTile())...),
			{Title: "Nodes and offline guests", Panels: []Panel{memberTable().size(12, fiveRows), reportedOffTable().size(12, fiveRows)}},
			{Title: "Membership", Panels: []Panel{
				quorumTimeline().size(8, twentyBars),
				nodeTimeline("Node states", "$node").size(16, twentyBars).runbooks("NodeCorosyncDown", "NodeClusterServiceDown", "NodeNotBack", "NodeServiceFlapping"),
			}},
			bootRow(),
			Row{Title: "Links", Panels: []Panel{
				timeline("Links that were down", "A link has its own bar while most of the nodes with quorum do not reach the node on it.",
					linkStates, "{{peer}} {{link}}", upWords("up", "down", orange, "CorosyncLinkDown")...).size(24, twentyBars).runbooks("CorosyncLinkFlapping"),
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
			}}.needsPackage(),
			tileRow("Corosync", corosyncTiles()...).needsPackage(),
			Row{Title: "Membership on each node", Panels: []Panel{
				timeline("Quorum on each node", "unknown: the node gave no data, for example because it was off.",
					quorumOfNodes, "{{node}}", append(quorumWords(), unknownWord())...).size(16, twentyBars),
				watchdogTable().size(8, twentyBars),
				membershipMatrix(),
				graph("Lost tokens", "How often each node lost the token. A lost token can mean a slow network or an overloaded node.", "none",
					line(`max by (cluster, node) ((`+newEvents(`corosync_token_lost_total{CLUSTER}`, "$__interval")+`)`+onChosenNodes+`)`, "{{node}}")).
					bars().size(24, 8).runbooks("CorosyncTokenLosses"),
			}}.needsPackage(),
			networkRow(),
		},
	}
}

func quorumTimeline() Panel {
	const about = "LOST: each exporter that has answered since the previous point has reported a loss of quorum in that time. " +
		"A gap means that none has answered all the time."
	return timeline("Quorum of the cluster", about,
		`max by (cluster) (`+lowest(`pve_cluster_quorum{CLUSTER}`)+upInStep+`)`, "quorum {{cluster}}", quorumWords()...)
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

// memberTable lists the nodes, those that have left the cluster first.
func memberTable() Panel {
	const about = "Each node with its state. Guests: those that run, or that ran there when it failed. " +
		"Network: the corosync links to the node, which need the package. partly down: some of the other nodes do not reach it on one link. " +
		"An offline node that still answers on a network of Ceph can still run its guests."
	fact := func(expr string) string { return `max by (cluster, node) (` + expr + unlessOutvoted + `)` }

	// The network is a label, so that Grafana leaves out its column if no node has a value. The numbers are those of networkWords.
	// The average is the share of the other nodes that reach a node on one link.
	const network = `count_values by (cluster, node) ("network", 1 - max by (cluster, node) (quorate_node_alive{CLUSTER}` + unlessOutvoted + `)
or 2 + floor(2 * min by (cluster, node) (label_replace(avg by (cluster, peer, link) (
  corosync_link_connected{CLUSTER} unless corosync_link_enabled == 0` + unlessOutvoted + `
), "node", "$1", "peer", "(.+)"))))`

	return table("Nodes", about,
		[]Key{{Label: "node", Title: "Node", Link: uidGuests}, {Label: "network", Title: "Network", isLast: true, words: networkWords()}},
		Column{Title: "State", Expr: nodeStates(".+"), Words: nodeWords()},
		Column{
			Title: "Last contact", Unit: "dateTimeFromNow", Words: []Word{{0, "now", grey, ""}}, Plain: true,
			Expr: fact(`1000 * quorate_node_absent_timestamp_seconds{CLUSTER}`) + "\nor 0 * (" + nodeUp + ` == 1)`,
		},
		Column{Title: "Guests", Expr: fact(`quorate_node_lost_guests{CLUSTER}`) + "\nor " + runningGuests(`pve_guest_info{CLUSTER}`)},
		Column{Expr: network},
	).none("unknown").ascending("State").ascending("Network").ascending("Node").runbooks("NodeDown", "CorosyncLinkDown")
}

func networkWords() []Word {
	return []Word{
		{0, "still answers", orange, ""}, {1, "no answer", grey, ""},
		{2, "LINK DOWN", orange, "CorosyncLinkDown"}, {3, "link partly down", orange, "CorosyncLinkDown"}, {4, "all links up", green, ""},
	}
}

func quorumTile() Panel {
	const about = "LOST: no node that answers has quorum. MIXED: several clusters have the same label cluster, or none, so all panels are unreliable."
	// A node without corosync cannot see the others. So it is no witness while one of them does not answer Prometheus.
	const unlessBlind = `
  unless on (cluster, instance) (quorate_source_up{source="corosync"} == 0 and on (cluster) up{job="proxmox"} == 0)`

	return tile("Quorum", about,
		`clamp_max(count by (cluster) (group by (cluster, id) (pve_up{CLUSTER, id=~"cluster/.+"})) > 1, 2)
or max by (cluster) (pve_cluster_quorum{CLUSTER}`+unlessDown+unlessBlind+`)`).
		words(append(quorumWords(), Word{2, "MIXED", orange, "QuorateClustersMixed"})...)
}

// canLoseNode gives a cluster without a forecast the value of its quorum: "unknown" with it, and "NO" without. Each online node
// without a forecast is "unknown". A member that is offline in Proxmox VE gets no forecast, on the status page too.
func canLoseNode() Panel {
	const about = "Shows whether the cluster continues to work if any one node fails now: quorum, data in Ceph, and HA guests. " +
		"The status page and `quorate status` show the reasons."
	return tile("Can lose a node", about,
		`min by (cluster) (2 * quorate_node_loss_tolerated{CLUSTER}`+withQuorum+`
  or on (cluster, node) (corosync_member_up{CLUSTER} or quorate_remote_node_up{CLUSTER}) == 1`+withQuorum+`
    unless on (cluster, node) label_replace(pve_up == 0`+withQuorum+`, "node", "$1", "id", "node/(.+)"))
or max by (cluster) ((corosync_quorate{CLUSTER} or pve_cluster_quorum{CLUSTER} and quorate_remote_up)`+unlessDown+`)`).words(nodeLossWords()...)
}

// quorumDeviceTile cannot say "votes" with a token, because quorate_qdevice_lost is also 0 without a device.
func quorumDeviceTile() Panel {
	const about = "NO VOTE means that at least one node does not get the vote of the quorum device (QDevice). " +
		"With only a token, Quorate cannot tell a device that votes from a cluster without one, and shows 'OK or none'."
	return tile("Quorum device", about,
		`min by (cluster) (corosync_qdevice_cast_vote{CLUSTER} and corosync_qdevice_configured == 1`+withQuorum+`)
or 2 - 2 * max by (cluster) (quorate_qdevice_lost{CLUSTER} and quorate_remote_up`+withQuorum+`)
or 3 + max by (cluster) (corosync_qdevice_configured{CLUSTER}`+unlessDown+`) == 3`).
		words(append(upWords("votes", "NO VOTE", orange, "CorosyncQdeviceLost"), Word{2, "OK or none", transparent, ""}, Word{3, "none", transparent, ""})...).
		runbooks("CorosyncQdeviceFlapping")
}

func votesTile() Panel {
	return tile("Votes", "Votes of the largest group of connected nodes, and of the quorum device, if there is one. With only a token, it needs quorum.",
		`max by (cluster) ((corosync_total_votes{CLUSTER} or quorate_remote_votes{CLUSTER})`+unlessDown+`)`).
		of(`max by (cluster) ((corosync_configured_votes{CLUSTER} or quorate_remote_configured_votes{CLUSTER})` + unlessDown + `)`).
		runbooks("ClusterQuorumAtRisk")
}

func corosyncTiles() []Panel {
	const links = `corosync_link_connected{CLUSTER} unless corosync_link_enabled == 0` + unlessDown
	return sized(12, 3,
		// Each group of nodes has its own ring leader, so this counts the different leaders among the nodes with quorum.
		tile("Split brain", "YES means that two or more groups of nodes have quorum at the same time and do not see each other.",
			`count by (cluster) (count_values by (cluster) ("leader", corosync_ring_leader_node_id{CLUSTER}`+withQuorum+`))`).
			words(Word{1, "no", green, ""}, Word{2, "YES", red, "ClusterSplitView"}).steps(from(2, red, "ClusterSplitView")),
		tile("Links down", "Each node that answers counts its corosync links to each other node, also to an offline one.",
			`sum by (cluster) (1 - `+links+`)`).of(`count by (cluster) (`+links+`)`).steps(fromOne(orange, "CorosyncLinkDown")),
	)
}

// membershipMatrix shows which nodes each node sees as members, and so reveals a split brain. A matrix has no column for the cluster, so
// the name of each row includes it. Grafana keeps the order of the result, so a node that is not seen gets the first column.
func membershipMatrix() Panel {
	return table("Nodes that see each other", "Each row shows which nodes one node can see. If the rows differ, the cluster is split.",
		[]Key{{Label: "observer", Title: "Seen from", example: "node20 cluster1"}, {Label: "node", Title: "Node"}},
		Column{Title: "member", Words: upWords("yes", "NO", red, "NodeDown"), Expr: `sort(max by (cluster, observer, node) (
  corosync_member_up{CLUSTER} * on (cluster, instance) group_left (observer)
  topk by (cluster, instance) (1, label_join(quorate_node_info{node=~"$node"}, "observer", " ", "node", "cluster"))
 ` + unlessDown + `
))`},
	).size(24, 8).runbooks("CorosyncConfigDiffers").matrix()
}
