package dashboards

const (
	// cephNetworkStates is 0 for a node that has no working port in a network of Ceph, or reaches none of the nodes there that its
	// corosync reaches. It is 3 if the node reaches the others only with small packets, and else 1.
	cephNetworkStates = `min by (cluster, node, network) (quorate_network_up{CLUSTER, node=~"$node", network=~"ceph-.+"}) == 0
or max by (cluster, node, network) (
  quorate_ceph_network_peer_state{CLUSTER, node=~"$node"}
  and on (cluster, instance, peer) corosync_link_connected == 1
) == 0
or min by (cluster, node, network) (max_over_time(quorate_ceph_network_peer_state{CLUSTER, node=~"$node"}[$__rate_interval]) > 0) == 3
or group by (cluster, node, network) (quorate_network_info{CLUSTER, node=~"$node", network=~"ceph-.+"}` + unlessDown + `)`

	// changedCephNetworks keeps the networks of a node that had no port, or has missed each other node, in the time range.
	changedCephNetworks = `and on (cluster, node, network) (
  min_over_time(quorate_network_up[$__range] @ end()) == 0
  or max by (cluster, node, network) (min_over_time(quorate_ceph_network_peer_state[$__range] @ end())) == 0
)`
)

// networkRow shows the ports of the nodes, and the networks of Ceph.
func networkRow() Row {
	// onPorts adds the label node to a node_network_* series, and keeps only the ports of the chosen nodes.
	const onPorts = ` * on (cluster, job, instance, device) group_left (node)
group by (cluster, job, instance, device, node) (quorate_network_port_up{CLUSTER, node=~"$node"})`

	return Row{Title: "Ports and the networks of Ceph", Panels: []Panel{
		timeline("Networks of Ceph", "Nodes that had no working port in a network of Ceph, or reached no other node there.",
			orAllNodes(cephNetworkStates, changedCephNetworks), "{{node}} {{network}}",
			append(upWords("up", "DOWN", red, "CephNetworkDown"), Word{3, "only small packets", orange, "CephNetworkMTUWrong"}, unknownWord())...).
			none("no Ceph data").runbooks("CephNetworkOutage", "CephNetworkPartial", "CorosyncLinkSharesFault"),
		timeline("Ports that were down", "Physical ports below the addresses of corosync, Ceph and migrations that had no carrier, or that their bond could not use.",
			orAllNodes(`quorate:port_up{CLUSTER, node=~"$node"}`,
				`and on (cluster, node, device) min_over_time(quorate_network_port_up[$__range] @ end()) == 0`), "{{node}} {{device}}",
			append(upWords("up", "down", orange, "NetworkPortDown"), unknownWord())...).runbooks("NetworkPortMissing"),
		graph("Loss on the networks of Ceph", "Share of the full-size test packets of a node that were lost in 10 minutes. An alert fires above the line.", "percentunit",
			line(`max by (cluster, node, network) (quorate:ceph_network_loss:ratio{CLUSTER, node=~"$node"})`, "{{node}} {{network}}")).
			steps(from(0.01, orange, "CephNetworkLossy")),
		graph("CRC errors", "Packets per second that a port received with a wrong checksum. A good cable has none.", "pps",
			line(`max by (cluster, node, device) (rate(node_network_receive_crc_errors_total{CLUSTER}[$__rate_interval])`+onPorts+`)`, "{{node}} {{device}}")).
			runbooks("NetworkPortErrors", "NetworkPortFlapping"),
		table("Ports", "The physical ports below the addresses of corosync, Ceph and migrations. Ports of Open vSwitch and of a mesh with a routing daemon are unknown.",
			[]Key{{Label: "node", Title: "Node"}, {Label: "device", Title: "Port"}},
			Column{Title: "Carrier", Words: upWords("yes", "no", orange, "NetworkPortDown"), Expr: `max by (cluster, node, device) (node_network_carrier{CLUSTER}` + onPorts + `)`},
			Column{Title: "Speed", Unit: "bps", Expr: `max by (cluster, node, device) (quorate:port_speed{CLUSTER, node=~"$node"})`},
			Column{Title: "MTU", Unit: "none", Expr: `max by (cluster, node, device) (node_network_mtu_bytes{CLUSTER}` + onPorts + `)`},
			Column{Title: "Carrier changes", Unit: "none", Expr: `max by (cluster, node, device) (round(increase(node_network_carrier_changes_total{CLUSTER}[$__range]))` + onPorts + `)`},
			Column{Title: "Errors", Unit: "none", Expr: `max by (cluster, node, device) (
round(increase(node_network_receive_errs_total{CLUSTER}[$__range]) + increase(node_network_transmit_errs_total[$__range]))` + onPorts + `)`},
		).runbooks("NetworkPortSlow", "NetworkPortMTUWrong", "CephNetworkMTUWrong"),
	}}
}
