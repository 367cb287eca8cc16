package dashboards

// These joins choose the exporters whose values count. Append one to a selector, and aggregate the result, because several exporters report
// the same fact. Each reads up: if a target fails while Prometheus restarts, its last values stay for 5 minutes.
const (
	// unlessDown is for what an exporter reports about its own node.
	unlessDown = ` unless on (cluster, job, instance) up == 0`

	// withQuorum leaves out the old values of a node without quorum.
	withQuorum = ` and on (cluster, instance) pve_cluster_quorum * up == 1`

	// unlessOutvoted is withQuorum for lists, which cannot change while no node has quorum. Each node that answers counts then.
	unlessOutvoted = ` unless on (cluster, instance) (up{job="proxmox"} == 0 or pve_cluster_quorum == 0 and on (cluster) pve_cluster_quorum * up == 1)`

	// withCeph keeps the exporters that can read Ceph.
	withCeph = ` and on (cluster, instance) quorate_source_up{source="ceph"} * ignoring (source) up == 1`
)

// A point of a timeline is green only if an exporter has had its data since the previous point. These joins keep such exporters.
const (
	upInStep     = ` and on (cluster, job, instance) min_over_time(up[$__rate_interval]) == 1`
	quorumInStep = ` and on (cluster, instance) min_over_time(pve_cluster_quorum[$__rate_interval]) * min_over_time(up[$__rate_interval]) == 1`
	cephInStep   = ` and on (cluster, instance) min_over_time(quorate_source_up{source="ceph"}[$__rate_interval]) == 1` + upInStep
)

// onChosenNodes adds the label node to the series of an exporter, and keeps only the nodes that the user has chosen in the menu.
const onChosenNodes = ` * on (cluster, instance) group_left (node) topk by (cluster, instance) (1, quorate_node_info{node=~"$node"})`

// onChosenNodesOrAll also keeps the series of an exporter with only a token, which are about all nodes.
const onChosenNodesOrAll = ` * on (cluster, instance) group_left (node)
  topk by (cluster, instance) (1, quorate_node_info{node=~"$node"} or quorate_remote_up >= bool 0)`

// withWhere adds the label where to alerts. It has the labels that name their object, or "-". A mark cannot list these labels itself,
// because Grafana prints the name of one that is missing. An alert with the label hostname or instance also has the label node.
func withWhere(alerts string) string {
	return `label_replace(label_join(` + alerts + `,
  "where", " ", "name", "ceph_daemon", "pool", "storage", "device", "serial", "daemon", "link", "source", "node"
), "where", "-", "where", " +")`
}

// lowest returns the lowest value of a selector since the previous point of a graph, so that a long time range hides no short fault.
func lowest(selector string) string { return `min_over_time(` + selector + `[$__rate_interval])` }

// highest is lowest for a metric whose fault is a high value.
func highest(selector string) string { return `max_over_time(` + selector + `[$__rate_interval])` }

// nodeFromID adds the label node="pve1" to series with the label id="node/pve1".
func nodeFromID(expr string) string {
	return `label_replace(` + expr + `, "node", "$1", "id", "node/(.+)")`
}
