package relay

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

func TestALateMessageReachesTheSecondReceiverOfAKind(t *testing.T) {
	l := newResetLab(t)
	l.fails["phone"] = syscall.ENETUNREACH
	a := l.fire("ClusterSplitView", "active")
	l.pass(15 * time.Second)
	l.webhook(a, "firing")
	l.want("before the reset", "chat: CRITICAL home: ClusterSplitView")

	// Prometheus has scraped the time of that message, for the kind of service and for the receiver.
	l.results["max_over_time(quorate_pager_sent"] = samples(`"alertname":"ClusterSplitView"`, l.now.Unix())
	l.results[`to="1", `+startSent] = timeFor(a, l.now)
	l.pass(15 * time.Second)

	l.reset()
	clear(l.fails)
	l.pass(15 * time.Minute)
	l.want("after the reset", "phone: CRITICAL Earlier alert: home: ClusterSplitView")
}

// newLabWithUnsentLoss returns a lab whose node was reset before it could send a loss of quorum. The cluster has quorum again.
func newLabWithUnsentLoss(t *testing.T) *resetLab {
	l := newResetLab(t)
	l.cutOff()
	l.fire(pager.QuorumAlert, "active")
	l.pass(40 * time.Second)

	l.reset()
	clear(l.fails)
	l.results[quorumNow] = samples("", 1)
	return l
}

func TestAMessageAboutALostNodeCountsOnlyForItsReceiver(t *testing.T) {
	l := newLabWithUnsentLoss(t)
	l.results[`{to="1", status="firing"} >`] = samples(`"alertname":"NodeDown"`, l.now.Unix())

	l.pass(10 * time.Minute)
	l.want("after the reset", "phone: "+quorumLate)
}

func TestTheOtherPagersSeeALateMessageAsAStartAndAnEnd(t *testing.T) {
	l := newLabWithUnsentLoss(t)
	began := l.now
	l.pass(10 * time.Minute)

	var got []string
	for _, m := range l.relay.singleAlerts(l.relay.sentLog.list()) {
		got = append(got, fmt.Sprint(m.One.To, " ", m.One.Status, " ", m.At.Sub(began)))
	}
	if want := []string{"0 firing 45s", "0 resolved 45s", "1 firing 45s", "1 resolved 45s"}; !slices.Equal(got, want) {
		t.Errorf("the relay exports %q, want %q", got, want)
	}
}
