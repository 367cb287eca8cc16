package watch

import (
	"cmp"
	"errors"
	"time"
)

// logRetry is the time between two failed reads of logs in the background.
const logRetry = 30 * time.Second

// errLogPending stands for a log whose read has neither ended nor failed. A later read of the tasks gets the result.
var errLogPending = errors.New("the log is not read yet")

// An unreadLog is a log that waits for its turn.
type unreadLog struct {
	task     NodeTask
	err      error // of the last read
	failures int   // in a row
	failedAt time.Time
}

// A logQueue decides which log of a node is read next. A log that has failed is tried again in turns of its own, so it holds up no other.
type logQueue struct {
	firstTryAt, retryAt time.Time // no such read begins earlier
}

// isDue reports whether a log may be read now.
func (q *logQueue) isDue(log *unreadLog, now time.Time) bool {
	if log.err != nil {
		return !now.Before(q.retryAt)
	}
	return !now.Before(q.firstTryAt)
}

// goesBefore orders the logs that are due: first those that have failed, the longest ago first, and then the others, the newest first.
func (log *unreadLog) goesBefore(other *unreadLog) bool {
	switch {
	case (log.err == nil) != (other.err == nil):
		return log.err != nil
	case log.err != nil:
		return log.failedAt.Before(other.failedAt)
	}
	return cmp.Or(later(log.task.Start, log.task.End).Compare(later(other.task.Start, other.task.End)), cmp.Compare(log.task.UPID, other.task.UPID)) > 0
}

// note records the result of a read.
func (q *logQueue) note(log *unreadLog, err error, now time.Time) {
	log.err = err
	if err == nil {
		log.failures = 0
		return
	}

	log.failures++
	log.failedAt = now
	q.retryAt = now.Add(logRetry)
	if log.failures == 1 { // the node may hang
		q.firstTryAt = q.retryAt
	}
}
