package ceph

import "time"

// Ceph writes a line into the audit log of each monitor for each command (Monitor::handle_command), and a second line for a
// command of the manager (DaemonServer::_handle_command). So scrapes share some answers. They never share `status` and
// `pg stat`: only an answer shows that the monitors have quorum and that the manager does not hang.
const (
	// shareTime is below the scrape interval of 15 s, so one pager never gets an answer twice. It is above two thirds of the
	// interval, so three pagers need one answer in each interval, whatever their phases.
	shareTime = 12 * time.Second
	// idleTime is for the numbers of recovery and repair, which seldom change without a change in `pg stat`.
	idleTime = 57 * time.Second
	// mapTime is for the maps. A monitor can report a new election before it has stored the new metadata of the monitors.
	mapTime = 15 * time.Minute
)

// A recent is the last answer to a command. The zero value has none.
type recent[T any] struct {
	sentAt time.Time
	answer *T
}

// get returns the last answer if it is younger than maxAge. Otherwise it sends the command, and returns nil if that fails.
func (a *recent[T]) get(r *reading, c Command, maxAge time.Duration) *T {
	if a.answer == nil || time.Since(a.sentAt) >= maxAge {
		a.sentAt = time.Now()
		a.answer = get[T](r, c)
	}
	return a.answer
}
