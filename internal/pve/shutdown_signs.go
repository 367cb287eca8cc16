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
	// IsStopping is true while a stop or migration runs that has followed stopall.
	IsStopping bool
	// StopAllBegan is the start of the last stopall.
	StopAllBegan time.Time
	// Stops has the last time of each task that has tried to stop a guest, or has moved it away, unless a start has followed. It is nil if
	// the list of tasks was too short for the stops of a shutdown.
	Stops map[GuestID]time.Time
}

// AskedToStop reports whether a guest was stopped or moved away as part of a shutdown that has ended at a time. An older stop does not
// count: it can have failed, and a backup starts its guest again without a task.
func (s ShutdownSigns) AskedToStop(id GuestID, at time.Time) bool {
	stop, exists := s.Stops[id]
	followsStopAll := s.StoppedAllBefore(at) && !stop.Before(s.StopAllBegan)
	return exists && (followsStopAll || at.Sub(stop) <= ShutdownDelay)
}

// StoppedAllBefore reports whether the node stopped all its guests shortly before a time.
func (s ShutdownSigns) StoppedAllBefore(at time.Time) bool {
	return !s.StoppedAll.IsZero() && at.Sub(s.StoppedAll) <= ShutdownDelay
}

// ShowShutdownAt reports whether the node seems to be in its shutdown at a time. One migration can take longer than ShutdownDelay.
func (s ShutdownSigns) ShowShutdownAt(at time.Time) bool {
	return s.StoppedAllBefore(at) || s.IsStopping && !s.StoppedAll.IsZero()
}
