package relay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/text/metricname"
)

// sharedLogInterval is how often the relay reads from Prometheus which messages the pagers have sent.
const sharedLogInterval = time.Minute

// A sharedKey identifies a message: the start or the end of one alert, sent to one receiver.
type sharedKey struct {
	name string
	collector.PagerAlert
}

func sharedKeyOf(to string, a Alert, status string) sharedKey {
	return sharedKey{a.Labels["alertname"], collector.PagerAlert{Fingerprint: a.fingerprint(), To: to, Status: status}}
}

// A sharedLog has the time at which any pager last sent the start or the end of each alert to each receiver. Each relay exports its whole
// sharedLog, so a pager that is new or was off also learns the messages of a pager that has since died. The log is not saved: after a
// restart, it is read from Prometheus again. It is safe for concurrent use.
type sharedLog struct {
	mu     sync.Mutex
	times  map[sharedKey]time.Time
	readAt time.Time
}

// unreadRange returns how far back a query must look to find the messages that the log does not have yet: to the last read, plus a margin.
func (l *sharedLog) unreadRange(now time.Time) model.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	sinceLastRead := min(now.Sub(l.readAt).Abs(), recordRetention)
	return model.Duration(sinceLastRead.Truncate(time.Second) + sharedLogInterval)
}

// merge adds times that were read from Prometheus, and removes the expired ones. It changes and keeps the given map, so the caller must not
// use that map afterwards.
func (l *sharedLog) merge(times map[sharedKey]time.Time, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, at := range l.times {
		isInFuture := at.Sub(now) > checkTimeout // the clock was set back, so the time is wrong
		if !isInFuture {
			times[key] = later(times[key], at)
		}
	}
	maps.DeleteFunc(times, func(_ sharedKey, at time.Time) bool { return now.Sub(at) > recordRetention })
	l.times = times
	l.readAt = now
}

// addStart records a start that the sentLog cannot hold, because that has the end of the same alert.
func (l *sharedLog) addStart(t receiver, a Alert, at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.times[sharedKeyOf(t.path, a, "firing")] = at
}

func (l *sharedLog) state(t receiver, a Alert) receiverState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return receiverState{start: l.times[sharedKeyOf(t.path, a, "firing")], end: l.times[sharedKeyOf(t.path, a, "resolved")]}
}

// listWith returns the records of the shared log and this relay's own records as one sorted list, with the later time for each message.
func (l *sharedLog) listWith(own []sentRecord) (all []collector.PagerMessage) {
	times := map[sharedKey]time.Time{}
	l.mu.Lock()
	maps.Copy(times, l.times)
	l.mu.Unlock()
	for _, record := range own {
		key := sharedKeyOf(record.To, record.Alert, record.Alert.Status)
		times[key] = later(times[key], record.At)
	}
	for key, at := range times {
		all = append(all, collector.PagerMessage{Alert: key.name, At: at, One: &key.PagerAlert})
	}
	slices.SortFunc(all, func(a, b collector.PagerMessage) int {
		return cmp.Or(
			cmp.Compare(a.One.Fingerprint, b.One.Fingerprint),
			cmp.Compare(a.One.To, b.One.To),
			cmp.Compare(a.One.Status, b.One.Status),
		)
	})
	return all
}

// readSharedLog updates the shared log with the messages that the pagers have exported since the last successful read.
func (r *Relay) readSharedLog(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	e := newEvidence(r)
	const sent = `max by (alertname, fingerprint, to, status) (max_over_time(` + metricname.PagerAlertSentTimestamp + `[%s]))`
	all, err := e.query(ctx, fmt.Sprintf(sent, e.unreadRange), e.now)
	if err != nil {
		return err
	}

	times := map[sharedKey]time.Time{}
	for _, s := range all {
		alert := collector.PagerAlert{
			Fingerprint: string(s.Metric["fingerprint"]),
			To:          string(s.Metric["to"]),
			Status:      string(s.Metric["status"]),
		}
		// Skip the times of a wrong clock, and the messages that went to a former address of the receiver.
		sentAt := timeOfSeconds(float64(s.Value))
		if !e.isInFuture(sentAt) && sentAt.After(r.sentLog.addressSince(alert.To)) {
			times[sharedKey{string(s.Metric["alertname"]), alert}] = sentAt
		}
	}
	r.sharedLog.merge(times, e.now)
	return nil
}
