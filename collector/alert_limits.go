package collector

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// PastFaults has the last value beyond its limit of each series whose rule delays its end. That rule reads this value, and cannot see that
// the user has raised the limit above it. The zero value is ready for use. It is safe for concurrent use, and is not saved.
type PastFaults struct {
	mu     sync.Mutex
	values map[string]pastFault // by the labels of the series
}

type pastFault struct {
	value float64
	at    time.Time
}

func (p *PastFaults) note(key string, f pastFault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.values == nil {
		p.values = map[string]pastFault{}
	}
	p.values[key] = f
}

func (p *PastFaults) lastValue(key string) (v float64, exists bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, exists := p.values[key]
	return f.value, exists
}

// forget drops the values that no rule reads any more.
func (p *PastFaults) forget(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.values, func(_ string, f pastFault) bool { return now.Sub(f.at).Abs() > labelsOutlastWarning })
}

// isBeyondLimit compares a value with the limit of a series.
func (a AlertScrape) isBeyondLimit(one alertSeries, v float64) bool {
	limit, _ := normal.LimitOf(one.alert)
	if limit.Unit == normal.DaysLeft { // the value is a time
		v -= float64(a.now.Unix())
	}
	return limit.IsPassed(v, one.limit)
}

// addFault adds the series of quorate_alert_fault for a measured value. A 0 ends its alert at once.
func (a AlertScrape) addFault(m *Metrics, key string, one alertSeries) {
	if a.isBeyondLimit(one, one.value) {
		m.add(alertFault, one.value, one.labels)
		a.past.note(key, pastFault{value: one.value, at: a.now})
		return
	}

	last, hadFault := a.past.lastValue(key)
	isNormalNow := math.IsInf(one.limit, 0) || hadFault && !a.isBeyondLimit(one, last)
	if isNormalNow || !one.delaysEnd {
		m.add(alertFault, 0, one.labels)
	}
}
