package collector

import (
	"time"

	"github.com/quorate/quorate/internal/pve/hawatch"
)

// maxFailoverTime is the time after which a failover has failed. One normally takes 2 to 3 minutes, or one more if the HA master
// was lost.
const maxFailoverTime = 330 * time.Second

var failoverFailed = NewGauge("quorate_ha_failover_failed",
	"1 for an HA guest that has not run since the loss of this node, if 330 s have passed or it has the state error. Else absent.", "id", "node")

// A failover is that of an HA guest which has not run since the loss of a node.
type failover struct {
	from      string
	lasted    time.Duration // 1 s while its time does not run, as for a node that was lost while HA was disarmed
	isGivenUp bool          // the guest has the state error
}

func (f failover) hasFailed() bool { return f.isGivenUp || f.lasted >= maxFailoverTime }

// explainsOutage reports whether the failover has failed, or will count as failed soon unless its guest starts. offFor limits the wait,
// because the time of a failover can begin again and again.
func (f failover) explainsOutage(offFor time.Duration) bool {
	return f.hasFailed() || f.lasted > time.Second && offFor < 2*maxFailoverTime
}

// failovers returns the failovers by the ID of their guest.
func (f MetricSet) failovers() map[string]failover {
	givenUp := map[string]bool{}
	for c, seconds := range f.Each(haCondition.Name) {
		if c.Label("condition") == string(hawatch.KindError) && seconds > 0 {
			givenUp[c.Label("id")] = true
		}
	}

	all := map[string]failover{}
	for c, seconds := range f.Each(haCondition.Name) {
		if id := c.Label("id"); c.Label("condition") == string(hawatch.KindLost) && seconds > 0 {
			all[id] = failover{from: c.Label("node"), lasted: time.Duration(seconds) * time.Second, isGivenUp: givenUp[id]}
		}
	}
	return all
}

func (m *Metrics) addFailedFailovers(f MetricSet) {
	for id, one := range f.failovers() {
		if one.hasFailed() {
			m.Add(failoverFailed, 1, id, one.from)
		}
	}
}
