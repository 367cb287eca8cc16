package op

import "time"

// How long a step waits for something.
const (
	QuorumLimit = 90 * time.Second // quorum of a new cluster
	JoinLimit   = 5 * time.Minute  // join of a node
	TaskLimit   = 15 * time.Minute // one task of Proxmox VE; also the wait for active and clean placement groups
	CephLimit   = 10 * time.Minute // start of a Ceph daemon: on a busy node, a manager loads its Python modules slowly
	HALimit     = 5 * time.Minute  // start of the HA guests
	AnswerLimit = 2 * time.Minute  // first answer of a node after a restart of its services

	DataLimit = 30 * 24 * time.Hour // migration of data: in effect no limit, so only --timeout ends this wait
)
