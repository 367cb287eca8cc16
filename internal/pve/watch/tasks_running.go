package watch

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A RunningTask is one that can lock a guest.
type RunningTask struct {
	NodeTask
	// Usual is the longest duration of the last usualRuns successful tasks with the same type and guest. It is 0 if there was none.
	Usual time.Duration
}

const (
	usualRuns = 7 // so a job that is slower on one day of the week keeps that duration
	// maxRecentBackups limits the ended tasks in TaskCounts.RecentBackups.
	maxRecentBackups = 50
)

// addRunning sets what c says about the running tasks. ended is sorted by start.
func (c *TaskCounts) addRunning(running, ended []NodeTask) {
	slices.SortFunc(running, func(a, b NodeTask) int { return a.Start.Compare(b.Start) })
	c.Running = pve.LockingTasks{}
	c.RunningTasks = nil
	c.RecentBackups = nil

	for _, t := range slices.Backward(ended) {
		if t.Type.Effect() == pve.BacksUp && len(c.RecentBackups) < maxRecentBackups {
			c.RecentBackups = append(c.RecentBackups, t)
		}
	}
	for _, t := range running {
		c.Running.Add(t.Type)
		if t.Type.CanLockGuest() {
			c.RunningTasks = append(c.RunningTasks, RunningTask{NodeTask: t, Usual: usualDuration(t, ended)})
		}
		if t.Type.Effect() == pve.BacksUp {
			c.RecentBackups = append(c.RecentBackups, t)
		}
	}
}

func usualDuration(t NodeTask, ended []NodeTask) (longest time.Duration) {
	runs := 0
	for _, earlier := range slices.Backward(ended) {
		if earlier.Type == t.Type && earlier.ID == t.ID && earlier.OK() && runs < usualRuns {
			runs++
			longest = max(longest, earlier.End.Sub(earlier.Start), time.Second)
		}
	}
	return longest
}
