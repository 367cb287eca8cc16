package dashboards

// cephNetworkStates is 0 for a network of Ceph in which a node has had no working port, or has reached none of the nodes that its corosync
// reaches. It is 3 if the node reaches the others only with small packets. A node without such a network has 1.
const cephNetworkStates = `min by (cluster, node, network) (min_over_time(quorate_network_up{CLUSTER, node=~"$node", network=~"ceph-.+"}[$__rate_interval]) == 0)
or avg by (cluster, node, network) (min_over_time(quorate_ceph_network_peer_state{CLUSTER, node=~"$node"}[$__rate_interval])
  and on (cluster, instance, peer) corosync_link_connected == 1) == 0
or min by (cluster, node, network) (quorate_ceph_network_peer_state{CLUSTER, node=~"$node"} > 0) == 3
or on (cluster, node) group by (cluster, node) (quorate_network_info{CLUSTER, node=~"$node", network=~"ceph-.+"}` + upInStep + `)`

// portStates has 0 for each port that was down, and 1 for a node without such a port.
const portStates = `min by (cluster, node, device) (min_over_time(quorate_network_port_up{CLUSTER, node=~"$node"}[$__rate_interval]) == 0)
or on (cluster, node) min by (cluster, node) (quorate_network_port_up{CLUSTER, node=~"$node"}` + upInStep + `)`

// networkRow shows the ports of the nodes, and the networks of Ceph.
func networkRow() Row {
	// onPorts adds the label node to a node_network_* series, and keeps only the ports of the chosen nodes.
	const onPorts = ` * ignoring (node) group_right () (quorate_network_port_up{node=~"$node"} >= bool 0)`

	return Row{Title: "Ports and the networks of Ceph", Panels: []Panel{
		timeline("Networks of Ceph", "Nodes that had no working port in a network of Ceph, or reached no other node there.",
			cephNetworkStates, "{{node}} {{network}}",
			append(upWords("up", "DOWN", red, "CephNetworkDown"), Word{3, "only small packets", orange, "CephNetworkMTUWrong"})...).
			size(12, twentyBars).none("no Ceph data").runbooks("CephNetworkOutage", "CephNetworkPartial", "CorosyncLinkSharesFault"),
		timeline("Ports that were down", "Physical ports below the addresses of corosync, Ceph and migrations that had no carrier, or that their bond could not use.",
			portStates, "{{node}} {{device}}", upWords("up", "down", orange, "NetworkPortDown")...).size(12, twentyBars).runbooks("NetworkPortMissing"),
		graph("Loss on the networks of Ceph", "Share of the full-size test packets of a node that were lost. An alert fires if it stays above the line.", "percentunit",
			line(`max by (cluster, node, network) (rate(quorate_ceph_network_probes_lost_total{CLUSTER, node=~"$node"}[$__rate_interval])
  / (rate(quorate_ceph_network_probes_sent_total[$__rate_interval]) > 0))`, "{{node}} {{network}}")).
			steps(from(0.01, orange, "CephNetworkLossy")),
		graph("CRC errors", "Packets per second that a port received with a wrong checksum. A good cable has none.", "pps",
			line(`max by (cluster, node, device) (rate(node_network_receive_crc_errors_total{CLUSTER}[$__rate_interval])`+onPorts+`)`, "{{node}} {{device}}")).
			runbooks("NetworkPortErrors", "NetworkPortFlapping"),
		table("Ports", "The physical ports below the addresses of corosync, Ceph and migrations. Ports of Open vSwitch and of a mesh with a routing daemon are unknown.",
			[]Key{{Label: "node", Title: "Node"}, {Label: "device", Title: "Port"}},
			Column{Title: "Carrier", Words: upWords("yes", "no", orange, "NetworkPortDown"), Expr: `max by (cluster, node, device) (node_network_carrier{CLUSTER}` + onPorts + `)`},
			Column{Title: "Speed", Unit: "bps", Expr: `max by (cluster, node, device) (8 * node_network_speed_bytes{CLUSTER}` + onPorts + `)`},
			Column{Title: "MTU", Unit: "none", Expr: `max by (cluster, node, device) (node_network_mtu_bytes{CLUSTER}` + onPorts + `)`},
			Column{Title: "Carrier changes", Unit: "none", Expr: `max by (cluster, node, device) (round(increase(node_network_carrier_changes_total{CLUSTER}[$__range]))` + onPorts + `)`},
			Column{Title: "Errors", Unit: "none", Expr: `max by (cluster, node, device) (
round(increase(node_network_receive_errs_total{CLUSTER}[$__range]) + increase(node_network_transmit_errs_total[$__range]))` + onPorts + `)`},
		).ascending("Carrier").descending("Errors").ascending("Node").runbooks("NetworkPortSlow", "NetworkPortMTUWrong", "CephNetworkMTUWrong"),
	}}.needsPackage()
}
