package watch

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// backupLogs reads the logs of the backups of a node, only in the background and each line once. All its times are from the clock of the
// node, as they are for an exporter on that node. It is safe for concurrent use, but only one call of read may run at a time.
type backupLogs struct {
	api pve.API
	now func() time.Time

	mu       sync.Mutex
	byUPID   map[string]*backupLog // nil until the tasks are known
	ended    []*backupLog          // by their end
	replaced map[string]time.Time  // as in TaskCounts.Replaced; it is replaced, and never changed
	queue    logQueue
}

type backupLog struct {
	unreadLog
	part     partialLog
	run      *BackupRun // nil until the task has ended, and its whole log is read
	isWanted bool       // it can show who has shut a VM down
}

// isUrgent reports whether a log can show a failed backup, its repair, or the reason for a shutdown. failedAt is the start of the first
// failed backup of the cluster, or zero.
func (log *backupLog) isUrgent(failedAt time.Time) bool {
	return log.isWanted || !failedAt.IsZero() && !log.task.End.Before(failedAt)
}

// follow takes all tasks of the node.
func (l *backupLogs) follow(tasks []NodeTask) {
	l.mu.Lock()
	defer l.mu.Unlock()

	known := l.byUPID
	l.byUPID = make(map[string]*backupLog, len(known))
	l.ended = nil
	l.replaced = map[string]time.Time{}
	for _, t := range tasks {
		if t.replacesGuest() {
			id := guestOfTask(t).Label()
			l.replaced[id] = later(l.replaced[id], onNodeClock(t).End)
		}
		if t.Type.Effect() != pve.BacksUp {
			continue
		}

		log := cmp.Or(known[t.UPID], &backupLog{})
		log.task = onNodeClock(t)
		l.byUPID[t.UPID] = log
		if !t.End.IsZero() {
			l.ended = append(l.ended, log)
		}
	}
	slices.SortStableFunc(l.ended, func(a, b *backupLog) int { return a.task.End.Compare(b.task.End) })
}

// get returns the lines of a log that show which VMs the backup has shut down. Until it is read to its end, the error is errLogPending.
func (l *backupLogs) get(upid string) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	log := l.byUPID[upid]
	switch {
	case log == nil:
		return "", errLogPending
	case log.run == nil:
		log.isWanted = true
		return log.part.kept, errLogPending
	}
	return log.part.kept, nil
}

// read reads the urgent logs, and only one other, because a node can have a thousand. It calls add for each log that it has read to its
// end, before that counts as read.
func (l *backupLogs) read(ctx context.Context, failedAt time.Time, add func(NodeTask, string)) {
	isUrgent := func(log *backupLog) bool { return log.isUrgent(failedAt) }
	hasEnded := func(log *backupLog) bool { return !log.task.End.IsZero() }

	for log := l.next(isUrgent); log != nil; log = l.next(isUrgent) {
		if !l.continueLog(ctx, log, add) {
			return
		}
	}
	if log := l.next(hasEnded); log != nil {
		l.continueLog(ctx, log, add)
	}
}

// next returns the unread log whose turn it is among the candidates, or nil.
func (l *backupLogs) next(isCandidate func(*backupLog) bool) (first *backupLog) {
	l.mu.Lock()
	defer l.mu.Unlock()

	now := l.now()
	for _, log := range l.byUPID {
		if log.run != nil || !isCandidate(log) || !l.queue.isDue(&log.unreadLog, now) {
			continue
		}
		if first == nil || log.goesBefore(&first.unreadLog) {
			first = log
		}
	}
	return first
}

// continueLog reads the next lines of a log, and reports whether it has reached the last one.
func (l *backupLogs) continueLog(ctx context.Context, log *backupLog, add func(NodeTask, string)) bool {
	l.mu.Lock()
	task, before := log.task, log.part
	l.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	part, err := before.continued(ctx, l.api, task.Node, task.UPID)

	var run *BackupRun
	if err == nil && !task.End.IsZero() {
		add(task, part.kept)
		run = new(newBackupRun(task, part.kept))
		if !strings.Contains(part.kept, stopModeLine) {
			part.kept = "" // run has the rest
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	log.part = part
	log.run = run
	log.isWanted = log.isWanted && err != nil
	if part.lines > before.lines { // the next round reads the rest
		l.queue.note(&log.unreadLog, nil, l.now())
	} else {
		l.queue.note(&log.unreadLog, err, l.now())
	}
	return err == nil
}

// replacedGuests returns when each guest was last destroyed or created. It is nil until the tasks are known.
func (l *backupLogs) replacedGuests() map[string]time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.replaced
}

// runsSince returns the backups that have ended at a time or later.
func (l *backupLogs) runsSince(since time.Time) (runs []BackupRun) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, log := range l.ended {
		switch {
		case log.task.End.Before(since):
		case log.run == nil:
			runs = append(runs, unreadBackupRun(log.task))
		default:
			runs = append(runs, *log.run)
		}
	}
	return runs
}

// firstFailure returns the start of the first failed backup that has ended after a time. It is zero if there is none.
func (l *backupLogs) firstFailure(after time.Time) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, log := range l.ended {
		if log.task.End.After(after) && !log.task.OK() {
			return log.task.Start
		}
	}
	return time.Time{}
}

// A backupBacklog describes the unread logs of the backups that have ended.
type backupBacklog struct {
	newest  time.Time // the end of the newest; zero if there is none
	isStuck bool      // one has failed more than once
}

func (l *backupLogs) backlog() (b backupBacklog) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, log := range l.ended {
		if log.run == nil {
			b.newest = log.task.End
			b.isStuck = b.isStuck || log.failures > 1
		}
	}
	return b
}

// firstError returns why a log is unread, or nil.
func (l *backupLogs) firstError() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, log := range l.byUPID {
		err = cmp.Or(err, log.err)
	}
	return err
}
