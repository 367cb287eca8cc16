package relay

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

func TestAClockThatGoesBackDoesNotEndAnOutage(t *testing.T) {
	l, _ := newLabWithOpenAlert(t, pager.QuorumAlert)
	delete(l.results, quorumNow)
	l.now = l.now.Add(-time.Hour)
	l.reset()
	l.pass(10 * time.Minute)
	l.want("without quorum")
}

func TestAnEndFromBeforeAClockStepDoesNotCloseALaterStart(t *testing.T) {
	l := newResetLab(t)
	a := l.fire("CephOSDFull", "active")
	l.results[endSent] = timeFor(a, l.now.Add(time.Hour))
	l.webhook(a, "firing")
	l.want("at the start", toBoth("CRITICAL home: CephOSDFull")...)
	l.now = l.now.Add(2 * time.Hour)
	l.webhook(a, "resolved")
	l.want("at the end", toBoth("Solved: no OSD is full (home)")...)
}

func TestTheSharedLogDropsItsFutureAfterAClockStep(t *testing.T) {
	l := newResetLab(t)
	l.hearStart(monDown(), l.now)
	l.relay.sharedLog.merge(map[sharedKey]time.Time{}, l.now.Add(-time.Hour))
	if l.exportsRecordOf(monDown()) {
		t.Error("the record is exported")
	}
}
