package relay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
)

// allSent is a part of the query for the shared log.
const allSent = "(alertname, fingerprint, to, status)"

// hearStart lets another pager export for a short time that it has sent an alert to the phone.
func (l *resetLab) hearStart(a Alert, at time.Time) {
	labels := fmt.Sprintf(`"alertname":%q,"fingerprint":%q,"to":"0","status":"firing"`, a.Labels["alertname"], a.fingerprint())
	l.results[allSent] = samples(labels, at.Unix())
	l.pass(2 * sharedLogInterval)
	delete(l.results, allSent)
	l.pass(2 * sharedLogInterval)
}

func (l *resetLab) exportsRecordOf(a Alert) bool {
	var sent strings.Builder
	l.relay.writeSent(&sent)
	return strings.Contains(sent.String(), a.fingerprint()+`","to":"0"`)
}

func TestTheRecordOfADeadPagerIsPassedOnForADay(t *testing.T) {
	l := newResetLab(t)
	l.hearStart(monDown(), l.now)
	if !l.exportsRecordOf(monDown()) {
		t.Error("the record is not exported")
	}
	l.now = l.now.Add(recordRetention)
	l.hearStart(monDown(), endNow())
	if l.exportsRecordOf(monDown()) {
		t.Error("the record is still exported after a day")
	}
}

func TestTheRecordOfAWrongClockIsNotPassedOn(t *testing.T) {
	l := newResetLab(t)
	l.hearStart(monDown(), l.now.Add(time.Hour))
	if l.exportsRecordOf(monDown()) {
		t.Error("the record is exported")
	}
}

func TestTheStartOfADeadPagerGetsOneEnd(t *testing.T) {
	l := newResetLab(t)
	l.results[quorumNow] = samples("", 1)
	l.hearStart(l.fire("CephOSDFull", "active"), l.now)
	l.reset()
	l.pass(5 * time.Minute)
	l.want("while that pager can send it")
	l.pass(15 * time.Minute)
	l.want("afterwards", "phone: "+unsureEnd)
}

func TestTheRecordsOfAnOldAddressStopNoMessageToTheNewOne(t *testing.T) {
	for status, want := range map[string]string{"firing": "new: CRITICAL home: CephOSDFull", "resolved": "new: Solved: no OSD is full (home)"} {
		l, a := newLabWithOpenAlert(t, "CephOSDFull")
		config := l.relay.Config
		config.Notify = notify.ParseInstalled("page generic://new/?template=json")
		l.results[startSent] = timeFor(a, endNow())
		l.results[firesOnAPager] = timeFor(a, a.StartsAt)
		for range 2 {
			l.relay = New(config)
			l.step = l.relay.Stepper()
			l.hearStart(a, endNow())
		}
		l.webhook(a, status)
		l.want(status, want)
	}
}

func TestAPagerThatWasOffForDaysDoesNotEndTheStartOfAnother(t *testing.T) {
	l := newResetLab(t)
	l.results[quorumNow] = samples("", 1)
	l.hearStart(l.fire("CephOSDFull", "active"), l.now)
	l.now = l.now.Add(72 * time.Hour)
	l.reset()
	l.pass(10 * time.Minute)
	l.want("after its return")
}
