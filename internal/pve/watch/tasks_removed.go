package watch

import (
	"context"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// guestListInterval is the time between two reads of the guests of the cluster.
const guestListInterval = 5 * time.Minute

// clusterGuests are the guests that the cluster had at one time.
type clusterGuests struct {
	ids map[string]bool // such as qemu/100
	at  time.Time
}

// WatchGuests reads the guests of the cluster regularly until ctx ends, so that the TaskWatch forgets those that no longer exist. The
// tasks of this node do not show that another node has destroyed a guest. If read hangs, the tasks are still read.
func (w *TaskWatch) WatchGuests(ctx context.Context, read func() (map[int]pve.PlacedGuest, error)) {
	flight := source.NewFlight[map[int]pve.PlacedGuest](source.NewStats("pmxcfs", nil), 0)
	for wait.Sleep(ctx, guestListInterval) == nil {
		w.listGuests(func() (map[int]pve.PlacedGuest, error) { return flight.Do(ctx, read) })
	}
}

// listGuests stores the guests of the cluster for the next read of the tasks. After an error, no guest counts as removed.
func (w *TaskWatch) listGuests(read func() (map[int]pve.PlacedGuest, error)) {
	list := &clusterGuests{ids: map[string]bool{}, at: w.now()}
	guests, err := read()
	if err != nil {
		w.guests.Store(nil)
		return
	}

	for _, g := range guests {
		list.ids[g.ID] = true
	}
	w.guests.Store(list)
}

// forgetRemoved removes the guests that the cluster no longer has from c. guests is nil if they are unknown.
func (c *TaskCounts) forgetRemoved(guests *clusterGuests, tasks []NodeTask) {
	if guests == nil {
		return
	}

	// A task that is newer than the list can belong to a new guest.
	isRemoved := func(id string, end time.Time) bool { return !guests.ids[id] && guests.at.Sub(end) > clockTolerance }
	maps.DeleteFunc(c.Started, isRemoved)
	maps.DeleteFunc(c.Stopped, isRemoved)
	maps.DeleteFunc(c.LastStop, func(id string, t pve.GuestTask) bool { return isRemoved(id, t.End) })

	// The log of a backup is read only once. So a backup stays as long as its task is listed, in case the guest's configuration returns.
	oldest := guests.at
	for _, t := range tasks {
		if t.Type == pve.TaskBackup && t.Start.Before(oldest) {
			oldest = t.Start
		}
	}
	maps.DeleteFunc(c.Backups, func(id string, b Backups) bool { return isRemoved(id, b.Last) && b.Last.Before(oldest) })
	maps.DeleteFunc(c.Stored, func(g StoredGuest, at time.Time) bool { return isRemoved(g.ID, at) && at.Before(oldest) })
	maps.DeleteFunc(c.WithoutDisks, func(g StoredGuest, at time.Time) bool { return isRemoved(g.ID, at) && at.Before(oldest) })
}
