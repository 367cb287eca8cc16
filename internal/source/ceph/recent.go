package ceph

import "time"

// Ceph writes a line into the audit log of each monitor for each command (Monitor::handle_command), and a second line for a
// command of the manager (DaemonServer::_handle_command). So scrapes share some answers. They never share `status` and
// `pg stat`: only an answer shows that the monitors have quorum and that the manager does not hang.
const (
	// maxSharedAge is below the scrape interval of 15 s, so one pager never gets an answer twice. It is above two thirds of the
	// interval, so three pagers need one answer in each interval, whatever their phases.
	maxSharedAge = 12 * time.Second
	// maxIdleAge is for answers that change seldom or slowly while `status` and `pg stat` stay the same.
	maxIdleAge = 57 * time.Second
	// maxMapAge is for the maps. A monitor can report a new election before it has stored the new metadata of the monitors.
	maxMapAge = 15 * time.Minute
)

// A recentAnswer is the last answer to a command. The zero value has none.
type recentAnswer[T any] struct {
	sentAt time.Time
	answer *T
}

// get returns the last answer if it is younger than maxAge. Otherwise it sends the command, and returns nil if that fails.
func (a *recentAnswer[T]) get(r *reading, c Command, maxAge time.Duration) *T {
	if a.answer == nil || time.Since(a.sentAt) >= maxAge {
		a.sentAt = time.Now()
		a.answer = get[T](r, c)
	}
	return a.answer
}

// A settlingAnswer is the last answer to a command whose result changes quickly only after a change of the cluster: a new OSD, for
// example, reports its size some seconds after it is up. Its owner resets it at each such change.
type settlingAnswer[T any] struct {
	firstAt time.Time
	last    recentAnswer[T]
}

// get shares an answer for maxSharedAge at first, and for maxIdleAge after the cluster has not changed for that long.
func (a *settlingAnswer[T]) get(r *reading, c Command) *T {
	if a.firstAt.IsZero() {
		a.firstAt = time.Now()
	}
	if time.Since(a.firstAt) < maxIdleAge {
		return a.last.get(r, c, maxSharedAge)
	}
	return a.last.get(r, c, maxIdleAge)
}
