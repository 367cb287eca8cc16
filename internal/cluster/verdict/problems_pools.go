package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
)

func poolObject(p cluster.LocalPool) normal.Object { return normal.Object{Node: p.Node, Pool: p.Name} }

// hasBadMetadata is false if the user has excused that, so that the warning still shows the pool.
func hasBadMetadata(s cluster.State, p cluster.LocalPool) bool {
	used := p.ThinMetadata
	if p.ThinFailed {
		used = 1
	}
	return s.IsAboveLimit(cluster.ThinPoolMetadataFull, poolObject(p), used)
}

func isPoolUnavailable(p cluster.LocalPool) bool { return cluster.IsZFSUnavailable(p.ZFSState) }

// isPoolBroken reports whether guests cannot use their disks in the pool.
func isPoolBroken(p cluster.LocalPool) bool {
	return p.ThinFailed || p.ThinMetadata >= 1 || isPoolUnavailable(p) || p.ArrayState == "failed"
}

// localPoolProblems returns the problems of the local pools. The state, the space and the errors of a pool each have their own.
func localPoolProblems(s cluster.State) (all []cluster.Problem) {
	for _, pool := range s.LocalPools {
		if p, found := poolStateProblem(s, pool); found {
			all = append(all, p)
		}
		if pool.NoSpace {
			all = append(all, poolSpaceProblem(s, pool))
		}
		if p, found := poolErrorsProblem(pool); found {
			all = append(all, p)
		}
	}
	return all
}

func poolStateProblem(s cluster.State, pool cluster.LocalPool) (cluster.Problem, bool) {
	p := cluster.Problem{Severity: cluster.Critical, Subject: pool.Node, Object: pool.Name}
	p.Text = fmt.Sprintf("ZFS pool %s on %s is %s", pool.Name, pool.Node, pool.ZFSState)

	switch {
	case hasBadMetadata(s, pool):
		p.Code = cluster.ThinPoolMetadataFull
		p.Text = fmt.Sprintf("thin pool %s on %s has failed, or its metadata is full", pool.Name, pool.Node)
	case isPoolUnavailable(pool) && !s.Excuses(cluster.ZFSPoolUnavailable, poolObject(pool)):
		p.Code = cluster.ZFSPoolUnavailable
		p.OtherAlerts = []cluster.Code{cluster.ZFSPoolDegraded}
	case pool.ZFSState != "" && pool.ZFSState != "online":
		p.Code = cluster.ZFSPoolDegraded
		p.Severity = cluster.Warning
	case pool.ArrayState == "failed":
		p.Code = cluster.RAIDArrayFailed
		p.Text = fmt.Sprintf("RAID array %s on %s has failed", pool.Name, pool.Node)
		p.OtherAlerts = []cluster.Code{cluster.RAIDArrayDegraded}
	case pool.ArrayState == "degraded":
		p.Code = cluster.RAIDArrayDegraded
		p.Severity = cluster.Warning
		p.Text = fmt.Sprintf("RAID array %s on %s is degraded", pool.Name, pool.Node)
	default:
		return cluster.Problem{}, false
	}

	if isPoolBroken(pool) {
		p.Guests = guestsInPool(s, pool)
	}
	return p, true
}

func poolSpaceProblem(s cluster.State, pool cluster.LocalPool) cluster.Problem {
	return cluster.Problem{
		Code:     cluster.LocalPoolFull,
		Severity: cluster.Critical,
		Subject:  pool.Node,
		Text:     fmt.Sprintf("pool %s on %s has no space left", pool.Name, pool.Node),
		Guests:   guestsInPool(s, pool),
		Object:   pool.Name,
	}
}

// poolErrorsProblem returns the problem of a ZFS pool with errors. In a degraded pool, the errors of a device are no further problem.
func poolErrorsProblem(p cluster.LocalPool) (cluster.Problem, bool) {
	problem := cluster.Problem{Code: cluster.ZFSPoolErrors, Severity: cluster.Warning, Subject: p.Node}
	switch {
	case p.DataErrors:
		problem.Text = fmt.Sprintf("ZFS pool %s on %s has damaged data", p.Name, p.Node)
		problem.Object = cluster.JoinObject(p.Name, "data")
	case p.DeviceErrors && p.ZFSState == "online":
		problem.Text = fmt.Sprintf("ZFS pool %s on %s has read, write or checksum errors", p.Name, p.Node)
		problem.Object = cluster.JoinObject(p.Name, "device")
	default:
		return cluster.Problem{}, false
	}
	return problem, true
}
