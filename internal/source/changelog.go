package source

import (
	"log/slog"
	"sync"
	"time"
)

// A ChangeLog logs a repeated operation only when its state changes: it begins to fail, fails for another reason, or works again.
type ChangeLog struct {
	log          *slog.Logger
	fails, works string // the log messages for a failure and for the recovery

	mu     sync.Mutex
	reason string    // the Reason of the last logged error; "" while the operation works
	at     time.Time // when the last line was logged
}

// NewChangeLog returns a ChangeLog that logs the message fails for a failure, and the message works for a recovery.
func NewChangeLog(log *slog.Logger, fails, works string) *ChangeLog {
	return &ChangeLog{log: log, fails: fails, works: works}
}

// Report takes the result of each attempt. The start and the end of a failure are logged at once. A change from one error to another is
// logged at most once a minute.
func (c *ChangeLog) Report(err error) {
	reason := ""
	if err != nil {
		reason = Reason(err)
	}
	if reason == "stuck" { // a stuck call was first reported as a timeout, so this is the same failure
		reason = "timeout"
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	stillFails := reason != "" && c.reason != ""
	isRateLimited := stillFails && time.Since(c.at) < time.Minute
	if reason == c.reason || isRateLimited {
		return
	}

	c.reason, c.at = reason, time.Now()
	if err == nil {
		c.log.Info(c.works)
	} else {
		c.log.Warn(c.fails, "reason", reason, "err", err)
	}
}
