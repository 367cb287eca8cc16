package dashboards

// networkRow shows the ports of the nodes, and the networks of Ceph.
func networkRow() Row {
	// onPorts adds the label node to a node_network_* series, and keeps only the ports of the chosen nodes.
	const onPorts = ` * on (cluster, job, instance, device) group_left (node)
group by (cluster, job, instance, device, node) (quorate_network_port_up{CLUSTER, node=~"$node"})`

	return Row{Title: "Ports and the networks of Ceph", Panels: []Panel{
		timeline("Networks of Ceph", "Nodes that had no working port in a network of Ceph, or reached no other node there.",
			orAllNodes(`(0 * max by (cluster, node, network) (quorate:ceph_network_down{CLUSTER, node=~"$node"}) or min by (cluster, node, network) (quorate:ceph_network_member{CLUSTER, node=~"$node"}))
and on (cluster, node, network) max_over_time(quorate:ceph_network_down[$__range] @ end())`, `quorate:ceph_network_member{CLUSTER}`), "{{node}} {{network}}",
			append(upWords("up", "DOWN", red, "CephNetworkDown"), unknownWord())...).none("no Ceph data").runbooks("CephNetworkOutage", "CephNetworkPartial", "CorosyncLinkSharesFault"),
		timeline("Ports that were down", "Physical ports below the addresses of corosync, Ceph and migrations that had no carrier, or that their bond could not use.",
			orAllNodes(`min by (cluster, node, device) (quorate:port_up{CLUSTER, node=~"$node"})
and on (cluster, node, device) (min_over_time(quorate:port_up[$__range] @ end()) == 0)`, `quorate:port_up{CLUSTER}`), "{{node}} {{device}}",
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
		).runbooks("NetworkPortSlow", "CephNetworkMTUWrong"),
	}}
}
