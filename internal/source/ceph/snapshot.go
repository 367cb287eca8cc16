package ceph

import (
	"errors"
	"time"
)

// A Snapshot is the state of the cluster. Callers share it, so it must not be changed.
type Snapshot struct {
	HasMon bool // a monitor in quorum answered; if not, all other fields are empty
	Mon    MonPart
	HasMgr bool // the active manager answered
	Mgr    MgrPart
	// ReadAt is when a Client has asked the monitors. That can be 15 s before the call that returns the Snapshot.
	ReadAt time.Time
}

// MonPart is the part of a Snapshot that is read from the monitors. A map that could not be read is nil.
type MonPart struct {
	Status  Status
	Cleared map[string]string // the last severity of each health check that was raised earlier and has ended
	MonMap  *MonMap
	MgrMap  *MgrMap
	OSDMap  *OSDMap
	FSMap   *FSMap

	readAt     time.Time // zero without a Client
	incomplete error     // the errors of the commands that failed; nil if all fields were read
}

// MgrPart is the part of a Snapshot that is read from the active manager. A field that could not be read is nil.
type MgrPart struct {
	PGs         PGSummary
	ClientIO    *ClientIO
	Usage       *Usage
	Latencies   []OSDLatency
	OSDUsage    []OSDUsage
	PoolRates   []PoolRates
	PoolRepairs []PoolRepairs
	PoolPGs     map[int64]map[string]int // number of PGs by pool and by state, such as "active+clean"

	// Survivable has, for each type of failure domain such as "osd" or "host", how many more of them can fail while each PG keeps
	// min_size copies. The number is negative if a PG already has fewer.
	Survivable map[string]int
	// HostsNeeded has an entry for each host with an OSD that is up. The entry is true if a PG would have fewer copies than min_size
	// without this host.
	HostsNeeded map[string]bool
	// OldestInactive is the longest time for which any PG has been inactive, or 0 if all are active. It is nil if the time is unknown, for
	// example because too many PGs are inactive to list them.
	OldestInactive *time.Duration

	incomplete error // the errors of the commands that failed; nil if all fields were read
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
	s := Snapshot{HasMon: true, Mon: mon, HasMgr: mgrErr == nil, Mgr: mgr, ReadAt: mon.readAt}
	return s, errors.Join(mon.incomplete, mgr.incomplete, mgrErr)
}
