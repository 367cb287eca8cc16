package chaos

import (
	"slices"
	"time"
)

func networkExemptions() []exemption {
	reports := func(s *sequence, n *node) bool {
		return s.watches(n) && n.reachable() && s.world.now-max(n.joinedAt, n.exporterStartedAt) >= 30*time.Second
	}
	return []exemption{
		{
			reason: "Only a node itself reports its ports, and only while it is in the cluster.",
			limit:  causeLimit,
			causes: missingNodes(),
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(cephNetworkDown, bondDegraded, wrongMTU, badPath) && !reports(s, t.node)
			},
		},
		{
			reason: "A port with a carrier is blamed only if a node that reports, and has a carrier, does not answer it.",
			limit:  causeLimit,
			causes: missingNodes(cephNetworkDown, cephSwitchDown, monsLost),
			hides: func(s *sequence, t *trouble) bool {
				w := s.world
				return t.kind == cephNetworkDown && !t.node.cablesPulled && !slices.ContainsFunc(w.members(), func(n *node) bool {
					return n != t.node && n.id <= w.shape.nodes && reports(s, n) && w.hasCarrier(n)
				})
			},
		},
		{
			reason: "The switch is named if most nodes report that their ports have failed together. Else each node has its alert.",
			limit:  causeLimit,
			causes: missingNodes(cephNetworkDown, monsLost),
			hides: func(s *sequence, t *trouble) bool {
				w := s.world
				failed := where(w.ring(), func(n *node) bool { return reports(s, n) && !n.cablesPulled && !n.driverHangs })
				return t.kind == cephSwitchDown && (len(failed) < 2 || 2*len(failed) <= len(w.ring()))
			},
		},
		{
			reason: "A bond without any port is reported as its network.",
			limit:  causeLimit,
			causes: []kind{cephNetworkDown, cephSwitchDown},
			hides:  func(s *sequence, t *trouble) bool { return t.kind == bondDegraded && !s.world.hasCarrier(t.node) },
		},
		{
			reason: "A new wrong MTU can take the monitor of its node out of quorum, so for 15 minutes its message is the only one.",
			limit:  16 * time.Minute,
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == monDown && slices.ContainsFunc(s.truth.open, func(mtu *trouble) bool {
					return mtu.kind == wrongMTU && mtu.node == t.node && s.world.now-mtu.seenSince < 16*time.Minute
				})
			},
		},
		{
			reason: "A broken path shows only between two nodes that both reach a third one.",
			limit:  causeLimit,
			causes: missingNodes(cephNetworkDown, cephSwitchDown),
			hides: func(s *sequence, t *trouble) bool {
				w := s.world
				return t.kind == badPath && slices.ContainsFunc(w.nodes[:w.shape.nodes], func(n *node) bool { return !reports(s, n) || !w.onCephNetwork(n) })
			},
		},
	}
}
