package source

import (
	"log/slog"
	"sync"
	"time"
)

// A ChangeLog logs when something begins to fail, fails for another reason, or works again.
type ChangeLog struct {
	log          *slog.Logger
	fails, works string // messages

	mu     sync.Mutex
	reason string // of the last logged error, "" if it works
	at     time.Time
}

func NewChangeLog(log *slog.Logger, fails, works string) *ChangeLog {
	return &ChangeLog{log: log, fails: fails, works: works}
}

// Report gets the result of each attempt. If the reason changes all the time, it logs one line a minute.
func (c *ChangeLog) Report(err error) {
	reason := ""
	if err != nil {
		reason = Reason(err)
	}
	if reason == "stuck" { // it began with a timeout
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
