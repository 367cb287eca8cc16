package chaos

import (
	"testing"
	"time"
)

func TestADeadManagerIsATroubleUntilAMasterWorks(t *testing.T) {
	w := newWorld(shape{nodes: 3, guestsPerNode: 3, links: 1, ha: true, bootTime: time.Minute}, 1)
	truth := newTruth(w)
	isDeadAt := func(at time.Duration) bool {
		for w.now < at {
			w.now += tick
			w.step()
			truth.observe()
		}
		return truth.has(0, managerDead)
	}
	w.holdCondition(subject{kind: managerDead}, 30*time.Second)
	w.cutPower(w.master, time.Hour)
	if !isDeadAt(time.Minute) {
		t.Error("the trouble has ended before the lock of the old master has expired")
	}
	if isDeadAt(3 * time.Minute) {
		t.Error("the trouble continues with a new master")
	}
}
