package pve

import "time"

// ShutdownDelay is the longest time from the last task or HA status of a node that shuts down until it leaves the cluster.
const ShutdownDelay = 5 * time.Minute

// ShutdownSigns are what the last tasks of a node show about a shutdown of that node.
//
// Each shutdown begins with the task stopall (pve-manager, pve-guests.service). The HA agent stops or migrates the HA guests after it. But
// the bulk shutdown of the web interface is the same task, so the signs alone do not prove that the node went down.
type ShutdownSigns struct {
	// LastTask is the last time at which a task began or ended.
	LastTask time.Time
	// StoppedAll is the last time of stopall, or of a stop or migration that followed it. It is zero if guests were started since.
	StoppedAll time.Time
	// AskedToStop has the guests whose last start or stop is an attempt to stop them. It is nil if some tasks were not read.
	AskedToStop map[GuestID]bool
}

// StoppedAllBefore reports whether the node stopped all its guests shortly before a time.
func (s ShutdownSigns) StoppedAllBefore(at time.Time) bool {
	return !s.StoppedAll.IsZero() && at.Sub(s.StoppedAll) <= ShutdownDelay
}
