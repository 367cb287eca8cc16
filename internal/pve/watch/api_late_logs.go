package watch

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// logRetry is the time between two failed reads of logs in the background.
	logRetry = 30 * time.Second
	// lateLogLifetime is how long a log is kept or tried after the last read of the tasks has asked for it.
	lateLogLifetime = 5 * time.Minute
)

// lateLogs has the logs that a scrape could not read. They are tried again only in the background, because the guests of a node are not
// judged while the read of its tasks waits. It is safe for concurrent use.
type lateLogs struct {
	mu      sync.Mutex
	byTask  map[NodeTask]*lateLog // a task that has ended is another key, because its log has grown
	retryAt time.Time
}

type lateLog struct {
	text     string
	err      error // nil once it was read
	wantedAt time.Time
}

// add notes a log whose read has failed.
func (l *lateLogs) add(t NodeTask, err error, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byTask == nil {
		l.byTask = map[NodeTask]*lateLog{}
	}
	l.byTask[t] = &lateLog{err: err, wantedAt: now}
}

// take returns the last result for a log that is late. It forgets one that was read.
func (l *lateLogs) take(t NodeTask, now time.Time) (text string, isLate bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	log := l.byTask[t]
	if log == nil {
		return "", false, nil
	}

	log.wantedAt = now
	if log.err == nil {
		delete(l.byTask, t)
	}
	return log.text, true, log.err
}

// next returns the task with the newest unread log, if a read is due.
func (l *lateLogs) next(now time.Time) (newest NodeTask, isDue bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	maps.DeleteFunc(l.byTask, func(_ NodeTask, log *lateLog) bool { return now.Sub(log.wantedAt) > lateLogLifetime })
	for t, log := range l.byTask {
		if log.err != nil && t.Start.After(newest.Start) {
			newest = t
		}
	}
	return newest, newest.UPID != "" && !now.Before(l.retryAt)
}

// retry reads one of the logs. Only one call may run at a time.
func (l *lateLogs) retry(ctx context.Context, api pve.API, now time.Time) {
	t, isDue := l.next(now)
	if !isDue {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	text, err := pve.ReadTaskLog(ctx, api, t.Node, t.UPID)

	l.mu.Lock()
	defer l.mu.Unlock()
	l.byTask[t].text = text
	l.byTask[t].err = err
	if err != nil {
		l.retryAt = now.Add(logRetry)
	}
}

// firstError returns why a log is unread, or nil.
func (l *lateLogs) firstError() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, log := range l.byTask {
		err = cmp.Or(err, log.err)
	}
	return err
}
