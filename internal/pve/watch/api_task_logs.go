package watch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	// logWait is the time from the start of a read of the tasks in which it waits for logs. It leaves half of nodeWait for the rest.
	logWait = nodeWait / 2
	// maxLogPending is the time after which a task is evaluated without its log, if that has not had its turn.
	maxLogPending = time.Minute
	// taskLogLifetime is how long a log is kept or tried after the last read of the tasks has asked for it.
	taskLogLifetime = 5 * time.Minute
)

var errLogIsLate = errors.New("the log was not read in time")

// taskLogs reads the logs of the migrations and the failed starts of a node. The guests of a node are not judged while the read of its
// tasks waits, so the background reads what does not arrive at once. It is safe for concurrent use.
type taskLogs struct {
	api    pve.API
	now    func() time.Time
	flight *source.Flight[struct{}] // of the reads that get begins

	mu    sync.Mutex
	byKey map[taskLogKey]*taskLog
	queue logQueue
}

// A taskLogKey identifies a log. That of a task that has ended is another one, because it has grown.
type taskLogKey struct {
	upid     string
	hasEnded bool
}

type taskLog struct {
	unreadLog
	text                    string
	isReading, isRead       bool
	firstWanted, lastWanted time.Time
}

func newTaskLogs(api pve.API, now func() time.Time) *taskLogs {
	return &taskLogs{api: api, now: now, flight: source.NewFlight[struct{}](source.NewStats("task_logs", now), 0), byKey: map[taskLogKey]*taskLog{}}
}

// get returns the log of a task, and forgets it. It waits for a new log until the deadline, and returns errLogPending after that.
func (l *taskLogs) get(t NodeTask, deadline time.Time) (string, error) {
	key := taskLogKey{upid: t.UPID, hasEnded: !t.End.IsZero()}
	log, isNew := l.want(key, t)

	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	if isNew && ctx.Err() == nil {
		_, _ = l.flight.Do(ctx, func() (struct{}, error) { return struct{}{}, l.read(context.Background(), log) }) // log has the result
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case log.isRead:
		delete(l.byKey, key)
		return log.text, nil
	case log.err != nil:
		return "", log.err
	case l.now().Sub(log.firstWanted) >= maxLogPending:
		return "", errLogIsLate
	}
	return "", errLogPending
}

// want notes that a log is needed.
func (l *taskLogs) want(key taskLogKey, t NodeTask) (log *taskLog, isNew bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	log, isKnown := l.byKey[key]
	if !isKnown {
		log = &taskLog{unreadLog: unreadLog{task: t}, firstWanted: l.now()}
		l.byKey[key] = log
	}
	log.lastWanted = l.now()
	return log, !isKnown
}

// readDue reads the logs that are due, until one fails.
func (l *taskLogs) readDue(ctx context.Context) {
	for log := l.next(); log != nil; log = l.next() {
		if l.read(ctx, log) != nil {
			return
		}
	}
}

// next returns the log whose turn it is, or nil.
func (l *taskLogs) next() (first *taskLog) {
	l.mu.Lock()
	defer l.mu.Unlock()

	now := l.now()
	maps.DeleteFunc(l.byKey, func(_ taskLogKey, log *taskLog) bool { return now.Sub(log.lastWanted) > taskLogLifetime })
	for _, log := range l.byKey {
		if log.isRead || log.isReading || !l.queue.isDue(&log.unreadLog, now) {
			continue
		}
		if first == nil || log.goesBefore(&first.unreadLog) {
			first = log
		}
	}
	return first
}

// read reads a log, unless another call has begun that.
func (l *taskLogs) read(ctx context.Context, log *taskLog) error {
	l.mu.Lock()
	if log.isReading || log.isRead {
		l.mu.Unlock()
		return nil
	}
	log.isReading = true
	l.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	text, err := pve.ReadTaskLog(ctx, l.api, log.task.Node, log.task.UPID)

	l.mu.Lock()
	defer l.mu.Unlock()
	log.text = text
	log.isReading = false
	log.isRead = err == nil
	l.queue.note(&log.unreadLog, err, l.now())
	return err
}

// firstError returns why a log is unread, or nil.
func (l *taskLogs) firstError() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, log := range l.byKey {
		err = cmp.Or(err, log.err)
	}
	return err
}
