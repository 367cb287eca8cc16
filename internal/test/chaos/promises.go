package chaos

import (
	"slices"
	"time"
)

// needsNoMessage returns whether the product promises no message about a trouble, however long it lasts.
func (s *sequence) needsNoMessage(t *trouble) bool {
	w := s.world
	switch t.kind {
	case nodeLost:
		// A node in maintenance mode on which no guest runs may be switched off in any way.
		tookGuest := func(o *trouble) bool { return o.kind == guestLost && o.node == t.node && o.since >= t.since }
		return t.node.haState == "maintenance" && !slices.ContainsFunc(s.truth.all, tookGuest)

	case guestLost:
		// A guest that has run for less than 30 s was not yet seen running. The message about its node has its own limit.
		return t.node.reachableAt-t.guest.startedAt < 30*time.Second

	case guestOff:
		// A guest without HA that does not start at boot may be shut down from inside. Only a kill in the journal shows a crash.
		// On a single node, a failure looks like a reboot, after which such a guest stays off.
		mayBeShutDown := t.how == "was started by hand" && t.guest.killedAt < t.since-tick
		return mayBeShutDown || (w.standalone() && t.how == "since the loss of its node")

	case storageAway:
		// A storage is critical only for guests that run on it.
		return !slices.ContainsFunc(w.guests, func(g *guest) bool { return g.running && w.writes(g.node) })

	case migrationFailed:
		return s.exporterHasMissed(t, t.node)

	case migrationPaused:
		return slices.ContainsFunc(w.members(), func(n *node) bool { return s.exporterHasMissed(t, n) })
	}
	return false
}

// exporterHasMissed returns whether the exporter of a node has not run during a migration. It counts only those that it has seen.
func (s *sequence) exporterHasMissed(t *trouble, n *node) bool {
	return s.truth.lacked(subject{kind: exporterRuns, node: n}, span{t.since - time.Minute, s.world.now})
}
