package history

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// addNetworkFaults adds events for networks without a working port, for nodes that were cut off from a Ceph network although no port was
// down, and for ports that a bond lost. Only a running node reports these faults, so they are never effects of a lost node.
func (b *builder) addNetworkFaults() error {
	add := func(s span, format string, args ...any) {
		b.add("network", s, format, args...)
		b.lastEvent().independent = true
	}

	down, err := b.readFault(fault{selector: metricname.NetworkFaultInfo, value: 1, by: "cluster, node, network, text"})
	if err != nil {
		return err
	}
	for _, group := range groupSpans(down, "network", accuracy) {
		s := mergeSpans(group)
		nodes := labelList(group, "node")
		why := labelList(group, "text")
		if hasSeveralNodes(group) {
			why += "; probably a switch had failed"
		}
		add(s, "the network %s of %s was down: %s", s.label("network"), nodes, why)
	}

	silent, err := b.read("quorate:ceph_network_down unless on (cluster, node, network) (quorate:network_up == 0)")
	if err != nil {
		return err
	}
	// The nodes at both ends of a broken path belong together, however long their probes take to fail.
	for _, group := range groupSpans(silent, "network", detectionDelay) {
		switch s := mergeSpans(group); {
		case s.length() <= 2*b.step:
			// No event: when a node is lost, the network probes fail shortly before its scrape does.
		case hasSeveralNodes(group):
			// The text blames no node, because one of them can be healthy.
			add(s, "%s did not reach each other on the network %s, although no port was known to be down", labelList(group, "node"), s.label("network"))
		default:
			add(s, "%s was cut off from the network %s, although no port was known to be down", s.label("node"), s.label("network"))
		}
	}

	lostPorts, err := b.readFault(fault{selector: metricname.NetworkPortUp + `{bond!=""}`, value: 0, by: "cluster, node, device, bond"})
	if err != nil || len(lostPorts) == 0 {
		return err
	}
	unanswered, err := b.readFault(fault{selector: metricname.NetworkPortLACPUp, value: 0, by: "cluster, node, device, bond"})
	if err != nil {
		return err
	}
	for _, s := range lostPorts {
		if slices.ContainsFunc(unanswered, func(lacp span) bool { return explainsLostPort(lacp, s, b.step) }) {
			add(s, "port %s of %s got no LACP answer from the switch", s.label("device"), s.label("node"))
			continue
		}
		add(s, "%s of %s had lost its port %s", s.label("bond"), s.label("node"), s.label("device"))
	}
	return nil
}

// explainsLostPort reports whether a port got no LACP answer for as long as it was lost, apart from one step at each
// end. A shorter time is no cause: it is normal after a cable was plugged in.
func explainsLostPort(lacp, lost span, step time.Duration) bool {
	isSamePort := sameNode(lacp, lost) && lacp.label("device") == lost.label("device")
	return isSamePort && lacp.from.Sub(lost.from).Abs() <= step && lacp.to.Sub(lost.to).Abs() <= step
}

func hasSeveralNodes(group []span) bool {
	return slices.ContainsFunc(group, func(s span) bool { return !sameNode(s, group[0]) })
}
