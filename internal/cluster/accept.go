package cluster

import "slices"

// The values of the flag --accept, each of which lets an operation continue despite one kind of problem. A Ceph health check is accepted by
// its code.
const (
	AcceptNodes    = "nodes"    // another node is offline, in maintenance, or not online for the HA manager
	AcceptMemory   = "memory"   // the guests may use more memory than the other nodes have free
	AcceptRecovery = "recovery" // some placement groups are not active and clean
	AcceptHA       = "ha"       // the HA manager does not start the guests on other nodes
	AcceptFailover = "failover" // the forecast cannot confirm that each HA guest starts on another node
)

// Accept returns a copy of the state in which the Ceph health checks with these codes count as muted.
func (s State) Accept(codes []string) State {
	if s.Ceph == nil {
		return s
	}
	ceph := *s.Ceph
	ceph.Checks = slices.Clone(ceph.Checks)
	for i, k := range ceph.Checks {
		ceph.Checks[i].Muted = k.Muted || slices.Contains(codes, k.Code)
	}
	s.Ceph = &ceph
	return s
}

// IsAccepted reports whether users have accepted a risk.
func (s State) IsAccepted(code Code, subject string) bool {
	return s.Failover != nil && s.Failover.Accepted.Covers(string(code), subject)
}

// AcceptableRisks returns the codes of the risks that users can accept. The other risks are defects, and have alerts of their own.
func AcceptableRisks() []Code {
	return []Code{
		NoAllowedNode, LocalDisk, ReplicaMissing, LocalPath, StorageMissing, FileMissing, BridgeMissing, DeviceMissing, CPUMissing, QEMUTooOld,
		OtherArchitecture,
		NotEnoughMemory, FailoverUnknown, ReplicaOld, QuorumWouldBeLost, MonitorQuorumWouldBeLost, PGsWouldGoOffline,
		HAWouldNotRestart, CephRebuildImpossible, CopiesShareHost, PoolHasFewCopies, GuestsWithoutHA, StorageGrowth,
	}
}
