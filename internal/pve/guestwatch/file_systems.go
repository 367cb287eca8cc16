package guestwatch

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	listingInterval   = time.Hour
	nearLimitInterval = 10 * time.Minute // less than VMDiskNearFull waits, so a second read confirms its alert
	fullInterval      = 5 * time.Minute
	// For relapseTime after a file system has fallen below a limit, it is read each relapseInterval. So if it fills up again, its alert lasts.
	relapseInterval = time.Minute
	relapseTime     = 6 * time.Minute
	// nearLimit is the distance to a limit from which a file system is read more often.
	nearLimit = 0.05

	// After a failure, the pause begins with firstRetry, and doubles up to lastRetry.
	firstRetry = 10 * time.Minute
	lastRetry  = 8 * time.Hour

	// maxPostponement is the age at which values are dropped if the VM is not asked.
	maxPostponement = 3 * time.Hour
	// faultRetention is how long a file system above its limit is reported after its agent has ceased to list it.
	faultRetention = 24 * time.Hour
)

// A listing is the result of the requests for the file systems of a VM.
type listing struct {
	FileSystems []pve.FileSystem `json:"fileSystems,omitempty"`
	ReadAt      time.Time        `json:"readAt,omitzero"`
	Level       level            `json:"level,omitempty"` // of the fullest, at the last scrape

	before   []pve.FileSystem // of the read before
	fellAt   time.Time        // when Level last fell from above a limit
	triedAt  time.Time
	failure  pve.NotSeen // of the last request
	failures int         // in a row
}

// A level says how close a file system is to its limits. Its number is saved.
type level int

const (
	levelLow level = iota
	levelNear
	levelAboveLimit
	levelFull
)

// failureOf returns why the state of an agent gives no file systems, or "".
func failureOf(state pve.AgentState) pve.NotSeen {
	switch state {
	case pve.AgentWorks:
		return ""
	case pve.AgentNone:
		return pve.NotSeenNoAgent
	case pve.AgentSilent:
		return pve.NotSeenSilent
	case pve.AgentFrozen:
		return pve.NotSeenFrozen
	}
	return pve.NotSeenRefused
}

func (l *listing) note(all []pve.FileSystem, failure pve.NotSeen, now time.Time) {
	l.triedAt = now
	l.failure = failure
	if failure != "" {
		l.failures++
		return
	}

	l.failures = 0
	l.before = l.FileSystems
	l.FileSystems = all
	l.ReadAt = now
}

// retrySoon shortens the pause of a listing that has failed.
func (l *listing) retrySoon() { l.failures = min(l.failures, 1) }

// interval returns the time from one request to the next.
func (l *listing) interval() time.Duration {
	switch {
	case l.failure == pve.NotSeenNoAgent: // the option takes effect with a new process
		return lastRetry
	case l.failure != "":
		return min(firstRetry<<min(l.failures-1, 10), lastRetry)
	case l.triedAt.Sub(l.fellAt).Abs() < relapseTime:
		return relapseInterval
	case l.Level == levelFull:
		return fullInterval
	case l.Level >= levelNear:
		return nearLimitInterval
	}
	return listingInterval
}

// levelOf counts a file system as near its limit also if it passes that with one more step of its last growth.
func (l *listing) levelOf(f pve.FileSystem, nearlyFull, full float64) level {
	margin := nearLimit
	if i := slices.IndexFunc(l.before, func(old pve.FileSystem) bool { return old.MountPoint == f.MountPoint }); i >= 0 {
		margin = max(margin, f.Share()-l.before[i].Share())
	}

	switch share := f.Share(); {
	case share > full:
		return levelFull
	case share > nearlyFull:
		return levelAboveLimit
	case share+margin > min(nearlyFull, full):
		return levelNear
	}
	return levelLow
}

// insideOf returns the file systems of a VM, and notes their level. Of values that are not current, it returns only the faults.
func (w *Watch) insideOf(v *vm, g Guest, r Reading, now time.Time) pve.VMInside {
	l := &v.Listing
	age := now.Sub(l.ReadAt).Abs()
	why := w.mayAsk(g)
	if why != "" && why != pve.NotSeenYet || l.failure != "" && age > faultRetention {
		l.FileSystems = nil
	}

	var faults []pve.FileSystem
	before := l.Level
	l.Level = levelLow
	for _, f := range l.FileSystems {
		nearlyFull, full := r.Limits(g.Guest, f)
		one := l.levelOf(f, nearlyFull, full)
		l.Level = max(l.Level, one)
		if one >= levelAboveLimit {
			faults = append(faults, f)
		}
	}

	if l.Level < before && before >= levelAboveLimit {
		l.fellAt = now
	}

	n := r.Nodes[g.Node]
	switch {
	case why != "":
	case l.failure != "":
		why = l.failure
	case age < maxPostponement && l.FileSystems == nil:
		why = pve.NotSeenEmpty
	case age < maxPostponement:
	case n.IsSilent, w.nodes[g.Node].isBehind && now.Sub(w.nodes[g.Node].sentAt) > firstRetry:
		why = pve.NotSeenNodeFailed
	case !isFree(g), v.isFreezeDue(g, n, now):
		why = pve.NotSeenBusy
	case l.triedAt.IsZero(), l.ReadAt.IsZero():
		why = pve.NotSeenYet
	}

	if why != v.skipped && why != "" {
		w.log.Debug("the file systems of a VM are not seen", "guest", g.SID(), "reason", why.Sentence())
	}
	v.skipped = why
	if why != "" {
		return pve.VMInside{FileSystems: faults, ReadAt: l.ReadAt, NotSeen: why}
	}
	return pve.VMInside{FileSystems: l.FileSystems, ReadAt: l.ReadAt}
}
