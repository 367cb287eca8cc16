package faults

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

const (
	// pgStuckTime is the time after which Ceph calls an inactive placement group stuck (mon_pg_stuck_threshold).
	pgStuckTime = time.Minute
	// longestPeering is the time without progress after which placement groups count as stuck, also if Ceph does not say so.
	longestPeering = 2 * time.Minute
	// inactivePerChange is how many inactive placement groups each one more or less explains: two that split or merge, and the next two.
	inactivePerChange = 4
)

// A PGWatch tells placement groups that hang from a sequence of different ones that each peer for some seconds, as in a split or a merge.
// One reading cannot show that: it has only their number, and Ceph raises PG_AVAILABILITY at once for an idle one that peers.
//
// The zero value is ready for use. It is not saved, and not safe for concurrent use.
type PGWatch struct {
	readAt       time.Time
	total        int
	progressAt   time.Time // of the last reading in which none was inactive, or a change of their total explained them
	stalledSince time.Time // of the first reading after that
	stuckAt      time.Time // of the last reading that came pgStuckTime after the progress, with the same total
}

// Observe takes a reading of Ceph that has placement groups, and returns whether they make progress.
func (w *PGWatch) Observe(now time.Time, c *cluster.Ceph) cluster.PGProgress {
	if now.Sub(w.readAt).Abs() > longestPeering { // what happened in between is unknown
		*w = PGWatch{total: c.PGs}
	}

	// Ceph goes on with a merge while other placement groups hang.
	change := max(c.PGs-w.total, w.total-c.PGs)
	switch {
	case c.Inactive+c.UnknownPGs <= inactivePerChange*change:
		w.progressAt = now
		w.stalledSince = time.Time{}
	case w.stalledSince.IsZero():
		w.stalledSince = now
	}
	if c.PGs != w.total {
		w.stuckAt = time.Time{}
	}
	w.readAt = now
	w.total = c.PGs

	// A short pause between two hangs is no progress.
	hangsAgain := !w.stalledSince.IsZero() && now.Sub(w.stuckAt).Abs() < longestPeering
	if now.Sub(w.progressAt).Abs() >= pgStuckTime-scrapeJitter {
		w.stuckAt = now
	} else if !hangsAgain {
		return cluster.PGsAdvance
	}

	if now.Sub(w.stalledSince) > longestPeering-scrapeJitter {
		return cluster.PGsStall
	}
	return cluster.PGProgressUnknown
}
