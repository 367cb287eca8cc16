// Package ceph reads the state of a Ceph cluster from its monitors and its active manager.
//
// A Client keeps one connection of librados. It sends commands and turns the JSON answers into a Snapshot. What could
// not be read is nil in the Snapshot.
//
// Ceph repeats old values in two cases, so the Client leaves them out:
//   - A monitor without quorum answers `status` with the last health that it knew. Its list of monitors in quorum is
//     then empty.
//   - If there is no manager or it hangs, the monitors repeat its last statistics: states of PGs, usage, rates and
//     latencies.
package ceph

import (
	"errors"
	"time"
)

// A Snapshot is the state of the cluster. Callers share it, so it must not be changed.
type Snapshot struct {
	HasMon bool // a monitor in quorum answered. If not, the rest is empty
	Mon    MonPart
	HasMgr bool // the active manager answered
	Mgr    MgrPart
}

// MonPart is what the monitors know.
type MonPart struct {
	Status  Status
	Cleared map[string]string // health checks that were raised since the start and are not now, with their severity
	MonMap  *MonMap
	MgrMap  *MgrMap
	OSDMap  *OSDMap
	FSMap   *FSMap

	incomplete error // why a part is nil
}

// MgrPart is what the manager knows.
type MgrPart struct {
	PGs         PGSummary
	Usage       *Usage
	Latencies   []OSDLatency
	OSDUsage    []OSDUsage
	PoolRates   []PoolRates
	PoolRepairs []PoolRepairs
	PoolPGs     map[int64]map[string]int // number of PGs by pool and by state, such as "active+clean"

	// Survivable is how many more OSDs, hosts or other failure domains can fail before a PG has fewer copies than
	// min_size. It is negative if a PG has fewer already.
	Survivable map[string]int
	// HostsNeeded has the hosts with OSDs that are up. It is true if a PG would have fewer copies than min_size without
	// the host.
	HostsNeeded map[string]bool
	// OldestInactive is the longest time that a PG has been inactive, 0 if none is. It is nil if too many are inactive.
	OldestInactive *time.Duration

	incomplete error // why a part is nil
}

// Read reads a cluster once, without a Client.
func Read(c Commander) (Snapshot, error) {
	mon, err := new(monReader).read(c)
	if err != nil {
		return Snapshot{}, err
	}
	mgr, err := new(mgrReader).read(c, mon)
	return newSnapshot(mon, mgr, err)
}

func newSnapshot(mon MonPart, mgr MgrPart, mgrErr error) (Snapshot, error) {
	return Snapshot{HasMon: true, Mon: mon, HasMgr: mgrErr == nil, Mgr: mgr}, errors.Join(mon.incomplete, mgr.incomplete, mgrErr)
}
