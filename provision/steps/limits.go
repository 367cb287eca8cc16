package steps

import "time"

// How long a step waits for something.
const (
	quorumLimit = 90 * time.Second // quorum of a new cluster
	joinLimit   = 5 * time.Minute  // join of a node
	taskLimit   = 15 * time.Minute // one task, and placement groups to become active and clean
	cephLimit   = 10 * time.Minute // start of a Ceph daemon: on a busy node, a manager loads its Python modules slowly
	haLimit     = 5 * time.Minute  // start of the HA guests
	answerLimit = 2 * time.Minute  // a node to answer after a restart of its services

	dataLimit = 30 * 24 * time.Hour // only --timeout ends the wait while data moves
)
