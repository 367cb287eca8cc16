package cluster

import (
	"fmt"
	"slices"
)

// Limits for the used fraction of a thin pool's metadata, as in the alerts ThinPoolMetadataNearFull and ThinPoolMetadataFull.
const (
	thinNearFull = 0.8
	thinFull     = 0.95
)

// A LocalPool is a ZFS pool, an LVM thin pool or an md array of a node.
type LocalPool struct {
	Node, Name string
	NoSpace    bool // writes that need new space fail

	ZFSState     string // as in `zpool status`; "" for other pools
	DeviceErrors bool   // ZFS has counted read, write or checksum errors
	DataErrors   bool   // ZFS could not repair some data

	ThinMetadata float64 // used fraction of the metadata of a thin pool, 0 to 1
	ThinFailed   bool

	ArrayState string // as in the metric quorate_md_array_state; "" for other pools
}

func (p LocalPool) hasBadMetadata() bool { return p.ThinFailed || p.ThinMetadata > thinFull }

func (p LocalPool) isUnavailable() bool {
	return slices.Contains([]string{"suspended", "faulted", "unavail"}, p.ZFSState)
}

// isBroken reports whether guests cannot use their disks in the pool.
func (p LocalPool) isBroken() bool {
	return p.ThinFailed || p.ThinMetadata >= 1 || p.isUnavailable() || p.ArrayState == "failed"
}

// localPoolProblems returns the problems of the local pools. The state, the space and the errors of a pool each have their own.
func (s State) localPoolProblems() (all []Problem) {
	for _, pool := range s.LocalPools {
		if p, found := s.poolStateProblem(pool); found {
			all = append(all, p)
		}
		if pool.NoSpace {
			all = append(all, s.poolSpaceProblem(pool))
		}
		if p, found := pool.errorsProblem(); found {
			all = append(all, p)
		}
	}
	return all
}

func (s State) poolStateProblem(pool LocalPool) (Problem, bool) {
	p := Problem{Severity: Critical, Subject: pool.Node, object: pool.Name}
	p.Text = fmt.Sprintf("ZFS pool %s on %s is %s", pool.Name, pool.Node, pool.ZFSState)

	switch {
	case pool.hasBadMetadata():
		p.Code = ThinPoolMetadataFull
		p.Text = fmt.Sprintf("thin pool %s on %s has failed, or its metadata is full", pool.Name, pool.Node)
	case pool.isUnavailable():
		p.Code = ZFSPoolUnavailable
		p.otherAlerts = []Code{ZFSPoolDegraded}
	case pool.ZFSState != "" && pool.ZFSState != "online":
		p.Code = ZFSPoolDegraded
		p.Severity = Warning
	case pool.ArrayState == "failed":
		p.Code = RAIDArrayFailed
		p.Text = fmt.Sprintf("RAID array %s on %s has failed", pool.Name, pool.Node)
		p.otherAlerts = []Code{RAIDArrayDegraded}
	case pool.ArrayState == "degraded":
		p.Code = RAIDArrayDegraded
		p.Severity = Warning
		p.Text = fmt.Sprintf("RAID array %s on %s is degraded", pool.Name, pool.Node)
	default:
		return Problem{}, false
	}

	if pool.isBroken() {
		p.Guests = s.guestsInPool(pool)
	}
	return p, true
}

func (s State) poolSpaceProblem(pool LocalPool) Problem {
	return Problem{
		Code:     LocalPoolFull,
		Severity: Critical,
		Subject:  pool.Node,
		Text:     fmt.Sprintf("pool %s on %s has no space left", pool.Name, pool.Node),
		Guests:   s.guestsInPool(pool),
		object:   pool.Name,
	}
}

// errorsProblem returns the problem of a ZFS pool with errors. In a degraded pool, the errors of a device are no further problem.
func (p LocalPool) errorsProblem() (Problem, bool) {
	problem := Problem{Code: ZFSPoolErrors, Severity: Warning, Subject: p.Node}
	switch {
	case p.DataErrors:
		problem.Text = fmt.Sprintf("ZFS pool %s on %s has damaged data", p.Name, p.Node)
		problem.object = joinNames(p.Name, "data")
	case p.DeviceErrors && p.ZFSState == "online":
		problem.Text = fmt.Sprintf("ZFS pool %s on %s has read, write or checksum errors", p.Name, p.Node)
		problem.object = joinNames(p.Name, "device")
	default:
		return Problem{}, false
	}
	return problem, true
}
