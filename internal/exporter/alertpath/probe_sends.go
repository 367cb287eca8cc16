package alertpath

import (
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// resendTime is how long Prometheus can take to send a firing alert again: its delay of a minute, and one interval of the rule.
const resendTime = 135 * time.Second

// A sendTracker follows the attempts of Prometheus to send alerts. It makes none while no alert fires.
type sendTracker struct {
	counts map[string]prom.SendCounts // by Alertmanager; nil before the first reading
	readAt time.Time

	// sentAt has, for each Alertmanager whose last attempt has worked, when that was seen. Prometheus counts the failure of another one
	// only after its timeout, so a reading can have the failure without the success.
	sentAt map[string]time.Time

	failedAt     time.Time // when the last attempt was seen to fail, or zero
	hasSucceeded bool      // the last attempt has reached an Alertmanager
}

// judge compares the counters with the last ones. A fault that was reported ends only with a success, or with a restart of Prometheus.
func (s *sendTracker) judge(now time.Time, counts map[string]prom.SendCounts, isReported bool) finding {
	var hasFailed, hasEverFailed bool
	sentAt := map[string]time.Time{}
	for address, after := range counts {
		before, isKnown := s.counts[address]
		hasEverFailed = hasEverFailed || after.Failed > 0
		switch {
		case !isKnown:
		case after.Failed > before.Failed:
			hasFailed = true
		case after.Failed == before.Failed && after.Sent > before.Sent:
			sentAt[address] = now
		case now.Sub(s.sentAt[address]) < resendTime:
			sentAt[address] = s.sentAt[address]
		}
	}
	hasSent := len(sentAt) > 0
	s.sentAt = sentAt
	age := now.Sub(s.readAt)
	s.counts = counts
	s.readAt = now

	switch {
	case hasSent, !hasEverFailed:
		s.failedAt = time.Time{}
		s.hasSucceeded = hasSent
	case hasFailed:
		s.failedAt = now
		s.hasSucceeded = false
		return finding{code: SendsFail, age: min(age, idleInterval)}
	case isReported && !s.hasSucceeded, now.Sub(s.failedAt) < resendTime:
		return finding{code: SendsFail, isHeld: true}
	}
	return finding{}
}
