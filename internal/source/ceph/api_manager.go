package ceph

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A managerActivity finds signs that the manager works. The monitors repeat the last report of a manager that hangs, with its PGs. So
// only a change of that report shows that it is new. In a cluster without I/O, it stays the same.
type managerActivity struct {
	figures  [3]float64 // of the last status
	readAt   time.Time  // of the last status
	activeAt time.Time
}

// observe takes the report in a new status. It returns the latest time after which the manager is known to have reported, or the zero time.
func (a *managerActivity) observe(report pve.CephPGMap) time.Time {
	// An unknown number counts as 0, because NaN would differ from itself.
	figures := [...]float64{report.Used.V, report.ReadBytes.Or(0), report.WriteBytes.Or(0)}
	if figures != a.figures {
		a.activeAt = a.readAt
	}

	a.figures = figures
	a.readAt = time.Now()
	return a.activeAt
}
