package ceph

import "time"

// The maximum ages of answers that are reused.
//
// Each command makes an audit entry (Monitor::handle_command), and a command for the manager makes a second one
// (DaemonServer::_handle_command). Each monitor writes each entry to its database several times, whatever the log level is. To keep these
// writes low, scrapes reuse answers. An entry also causes a commit unless one is pending (PaxosService::should_propose). So an answer ends at
// a full interval of the clock, and all nodes ask again at the same moment.
const (
	// maxSharedAge is the usual scrape interval. So the Prometheus servers of several pagers share an answer, and each gets it once.
	maxSharedAge = 15 * time.Second
	// maxIdleAge is for answers that change seldom or slowly while `status` and `pg stat` stay the same.
	maxIdleAge = time.Minute
	// maxMapAge is for the maps, which are otherwise read only when an epoch changes. The epochs are not always enough: a monitor can
	// report a new election before it has stored the new metadata of the monitors.
	maxMapAge = 15 * time.Minute
)

// isCurrent reports whether the clock is still in the interval in which a command was sent. A clock that is set back does not prolong it.
func isCurrent(sentAt time.Time, interval time.Duration) bool {
	now := time.Now()
	return now.Sub(sentAt) < interval && now.Truncate(interval).Equal(sentAt.Truncate(interval))
}

// A recentAnswer is the last answer to a command, kept for reuse. The zero value has no answer.
type recentAnswer[T any] struct {
	sentAt time.Time
	answer *T
}

// get returns the last answer if it is current. Otherwise it sends the command, and returns nil if that fails.
func (a *recentAnswer[T]) get(r *reading, c Command, maxAge time.Duration) *T {
	if a.answer == nil || !isCurrent(a.sentAt, maxAge) {
		a.sentAt = time.Now()
		a.answer = get[T](r, c)
	}
	return a.answer
}

// A settlingAnswer is a recentAnswer for a command whose result changes quickly only in the first minute after a change of the cluster.
// For example, a new OSD reports its size some seconds after it is up. The owner must reset the settlingAnswer to its zero value at each
// change of the cluster.
type settlingAnswer[T any] struct {
	firstAt time.Time // the first call of get since the last reset
	last    recentAnswer[T]
}

// get returns the answer to the command. In about the first minute after a reset (maxIdleAge), it reuses an answer for up to
// maxSharedAge. After that, the cluster counts as settled, and an answer may be as old as maxIdleAge.
func (a *settlingAnswer[T]) get(r *reading, c Command) *T {
	if a.firstAt.IsZero() {
		a.firstAt = time.Now()
	}
	if time.Since(a.firstAt) < maxIdleAge {
		return a.last.get(r, c, maxSharedAge)
	}
	return a.last.get(r, c, maxIdleAge)
}
