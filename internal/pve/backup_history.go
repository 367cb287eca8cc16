package pve

import (
	"time"

	"github.com/quorate/quorate/internal/pve/calendar"
)

// A BackupHistory describes the backups of one guest on one storage after its jobs have run for a long time.
type BackupHistory struct {
	Gap  time.Duration // the longest time between two backups
	Made int           // so many backups are made in the next PlanningDays

	KeepsAll bool          // no job deletes a backup, so the other fields are 0
	Reach    time.Duration // from the oldest backup to the newest, on average
	Backups  int           // at least so many are kept
	Days     int           // at least so many days have one
}

// historyDays is the number of days on which HistoryOf looks at the backups. They cover each weekday and the end of a month.
const historyDays = 35

// PlanningDays is how far ahead a storage must have room for the backups that no job deletes. With whole weeks, the day of a weekly job
// makes no difference.
const PlanningDays = 91

// maxHistory limits the backups that HistoryOf follows for one option of a retention. Older ones are extrapolated.
const maxHistory = 1000

// HistoryOf plays the schedules of some jobs forward from now, which is in the time zone of the cluster. Each job applies its retention to
// the backups of all of them, so the strictest one decides.
func HistoryOf(schedules []calendar.Event, retentions []Retention, now time.Time) BackupHistory {
	runs := backupTimes{schedules: schedules, before: map[int64]time.Time{}}
	h := BackupHistory{KeepsAll: true, Gap: runs.longestGap(now)}
	end := now.AddDate(0, 0, PlanningDays)
	for t := runs.lastBefore(end); t.After(now) && h.Made < 10*maxHistory; t = runs.lastBefore(t) {
		h.Made++
	}

	for _, r := range retentions {
		if r.KeepsAll() {
			continue
		}

		var days float64 // the sum of the reaches; a Duration could overflow
		for day := range historyDays {
			k := runs.keptAt(now.AddDate(0, 0, day+1), r)
			days += k.reachInDays
			if h.KeepsAll && day == 0 {
				h.Backups = k.backups
				h.Days = k.days
			}
			h.Backups = min(h.Backups, k.backups)
			h.Days = min(h.Days, k.days)
		}

		const longest = 100 * 365
		reach := time.Duration(min(days/historyDays, longest) * float64(24*time.Hour))
		if h.KeepsAll || reach < h.Reach {
			h.Reach = reach
		}
		h.KeepsAll = false
	}
	return h
}

// Stored returns for how many backups a storage needs room.
func (h BackupHistory) Stored() int {
	if h.KeepsAll {
		return h.Made
	}
	return min(h.Backups, h.Made)
}

// IsRarerThan reports whether backups are made less often than in old. A change of summer time makes a gap an hour longer.
func (h BackupHistory) IsRarerThan(old BackupHistory) bool { return h.Gap > old.Gap+old.Gap/8 }

// IsShorterThan reports whether backups are deleted that old has kept. A rarer schedule alone makes fewer backups, but deletes none.
func (h BackupHistory) IsShorterThan(old BackupHistory) bool {
	switch {
	case h.KeepsAll:
		return false
	case old.KeepsAll:
		return true
	case h.Reach+max(h.Gap, old.Gap)+time.Hour < old.Reach: // other times of a schedule shift both ends by up to a gap
		return true
	}
	return !h.IsRarerThan(old) && (h.Backups < old.Backups || h.Days < old.Days)
}

// HasMostOf reports whether the history has at least three quarters of the reach and of the days of old.
func (h BackupHistory) HasMostOf(old BackupHistory) bool {
	return h.KeepsAll || !old.KeepsAll && h.Reach >= old.Reach/4*3 && 4*h.Days >= 3*old.Days
}

// backupTimes finds the times at which any of some schedules makes a backup.
type backupTimes struct {
	schedules []calendar.Event
	before    map[int64]time.Time // the results of lastBefore, by seconds since 1970
}

// lastBefore returns the time of the last backup before t, or the zero time.
func (b backupTimes) lastBefore(t time.Time) time.Time {
	last, isKnown := b.before[t.Unix()]
	if isKnown {
		return last
	}
	for _, s := range b.schedules {
		if at, found := s.Last(t.Add(-time.Second)); found && at.After(last) {
			last = at.In(t.Location())
		}
	}
	b.before[t.Unix()] = last
	return last
}

// longestGap returns the longest time without a backup around the start of an hour of the next historyDays days.
func (b backupTimes) longestGap(now time.Time) (gap time.Duration) {
	for t := now; t.Before(now.AddDate(0, 0, historyDays)); {
		var next time.Time
		for _, s := range b.schedules {
			if at, found := s.Next(t); found && (next.IsZero() || at.Before(next)) {
				next = at.In(now.Location())
			}
		}
		if next.IsZero() {
			break
		}
		if last := b.lastBefore(next); !last.IsZero() {
			gap = max(gap, next.Sub(last))
		}
		t = next.Add(time.Hour - time.Second).Truncate(time.Hour)
	}
	return gap
}

// keptBackups is what a retention leaves at one moment.
type keptBackups struct {
	reachInDays   float64
	backups, days int
}

// keptAt goes back from t through the backups that a retention keeps. Each option keeps the newest backup of so many periods, and skips
// the period in which the previous option has ended.
func (b backupTimes) keptAt(t time.Time, r Retention) (k keptBackups) {
	newest := b.lastBefore(t)
	var oldest time.Time
	for _, option := range retentionOptions() {
		wanted := numberOr(r[option], 0)
		start, startDays := oldest, k.days
		followed := 0
		for ; followed < min(wanted, maxHistory); followed++ {
			next := newest
			if !oldest.IsZero() {
				next = b.lastBefore(startOfPeriod(oldest, option))
			}
			if next.IsZero() {
				return k
			}
			if next.YearDay() != oldest.YearDay() || next.Year() != oldest.Year() {
				k.days++
			}
			if oldest.IsZero() {
				start = next
			} else {
				k.reachInDays += oldest.Sub(next).Hours() / 24
			}
			k.backups++
			oldest = next
		}

		if rest := wanted - followed; rest > 0 {
			k.backups += rest
			k.days += (k.days - startDays) * rest / followed
			k.reachInDays += start.Sub(oldest).Hours() / 24 * float64(rest) / float64(followed)
		}
	}
	return k
}

// startOfPeriod returns when the period of an option of a retention begins in which t is.
func startOfPeriod(t time.Time, option string) time.Time {
	year, month, day := t.Date()
	switch option {
	case "keep-last":
		return t
	case "keep-hourly":
		return t.Add(-time.Duration(t.Minute()*60+t.Second()) * time.Second)
	case "keep-weekly":
		day -= (int(t.Weekday()) + 6) % 7
	case "keep-monthly":
		day = 1
	case "keep-yearly":
		month = time.January
		day = 1
	}
	return time.Date(year, month, day, 0, 0, 0, 0, t.Location())
}
