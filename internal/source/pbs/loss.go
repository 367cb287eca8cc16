package pbs

import "time"

const (
	// A history counts as lost if its length shrinks to this part or less, and either its number of backups does too, or minLostOld old
	// backups have gone. An ordinary prune job keeps the length if it thins out hourly backups, and expires one old backup at a time.
	lostHistoryPart = 4
	minLostOld      = 3
	// minLostHistory is longer than what collects between two runs of a weekly prune job that keeps few backups.
	minLostHistory = 14 * 24 * time.Hour
	lossLasts      = 24 * time.Hour
)

// A history says how far the backups of a guest go back.
type history struct {
	start time.Time // of the oldest backup that is not protected, because a protected one outlives any retention
	old   int       // the backups that are at least minLostHistory older than the newest
}

func newHistory(all []snapshot, newest time.Time) history {
	h := history{start: newest}
	for _, s := range all {
		at := time.Unix(s.Time, 0)
		if !s.IsProtected && at.Before(h.start) {
			h.start = at
		}
		if newest.Sub(at) >= minLostHistory {
			h.old++
		}
	}
	return h
}

// noteLoss sets Lost by the reading before, which must be of the same guest and location.
func (r *Reading) noteLoss(before Reading) {
	length, lengthBefore := r.Newest.Sub(r.history.start), before.Newest.Sub(before.history.start)
	lostOld := before.history.old - r.history.old
	isShorter := lengthBefore >= minLostHistory && length*lostHistoryPart <= lengthBefore
	hasFewer := r.Count*lostHistoryPart <= before.Count || lostOld >= minLostOld
	isEmptied := r.Count == 0 && before.Count > 1 // no prune job removes the newest backup
	isRestored := r.Count > 0 && !r.history.start.After(before.lostFrom)

	switch {
	case isShorter && hasFewer, isEmptied:
		r.Lost = max(before.Count-r.Count, lostOld)
		r.lostAt = r.at
		r.lostFrom = before.history.start
	case r.at.Sub(before.lostAt) < lossLasts && !isRestored:
		r.Lost = before.Lost
		r.lostAt = before.lostAt
		r.lostFrom = before.lostFrom
	}
}
