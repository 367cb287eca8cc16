package relay

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// The Alertmanagers share one note for each group: the alerts of its last message. If two pagers see different alerts in a
// group, each finds its own missing in the note of the other, and sends them again at every group_interval. This would use up
// the quota of a service. So a relay sends the same message twice at once, and then with growing pauses. It never drops one,
// because it can correct a pager that has reported an end too early.
const (
	freeRepeats  = 2
	firstPause   = 5 * time.Minute
	longestPause = 2 * time.Hour
	forgetAfter  = 3 * time.Hour // less than each repeat_interval
)

// errRepeated makes Alertmanager try again with its next interval.
var errRepeated = errors.New("the same message was sent a short time ago, because the pagers see different alerts")

// repeats counts equal messages. It is safe for concurrent use.
type repeats struct {
	mu   sync.Mutex
	sent map[repeatKey]repeatCount
}

type repeatKey struct{ receiver, alerts string }

type repeatCount struct {
	times int
	last  time.Time
	pause time.Duration // after last
}

func newRepeatKey(receiver string, m Message) repeatKey {
	var alerts []string
	for _, a := range m.Alerts {
		alerts = append(alerts, a.Status+a.id())
	}
	slices.Sort(alerts)
	return repeatKey{receiver: receiver, alerts: strings.Join(alerts, "\n")}
}

// tooSoon reports whether the message must wait.
func (r *repeats) tooSoon(receiver string, m Message, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	count := r.sent[newRepeatKey(receiver, m)]
	return count.times >= freeRepeats && now.Sub(count.last) < count.pause
}

// add counts a message that was delivered.
func (r *repeats) add(receiver string, m Message, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sent == nil {
		r.sent = map[repeatKey]repeatCount{}
	}
	maps.DeleteFunc(r.sent, func(_ repeatKey, c repeatCount) bool { return now.Sub(c.last) > forgetAfter })
	key := newRepeatKey(receiver, m)
	count := r.sent[key]
	count.times++
	count.last = now
	if count.times >= freeRepeats {
		count.pause = min(max(2*count.pause, firstPause), longestPause)
	}
	r.sent[key] = count
}
