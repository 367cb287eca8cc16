package relay

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// Parts of queries.
const (
	sameFault   = `unless min_over_time(up`
	forcedVotes = "corosync_expected_votes"
)

func TestAnAlertIsRepeatedAfterAResetOnlyIfItCanBeANewFault(t *testing.T) {
	for _, name := range []string{pager.QuorumAlert, "NodeDown", "CephOSDFull"} {
		again := toBoth("CRITICAL home: " + name)
		for answer, want := range map[string][]string{samples("", 1): nil, "[]": again, "not JSON": again} {
			l, a := newLabWithOpenAlert(t, name)
			l.reset()
			l.results = map[string]string{sameFault: answer}
			l.now = l.now.Add(2 * time.Minute)
			a.StartsAt = l.now
			l.webhook(a, "firing")
			l.want(name+" with "+answer, want...)
		}
	}
}

func TestAForcedQuorumDoesNotEndAnOutageAfterAReset(t *testing.T) {
	l, _ := newLabWithOpenAlert(t, pager.QuorumAlert)
	l.results[forcedVotes] = samples("", 1)
	l.reset()
	l.pass(10 * time.Minute)
	l.want("while it is forced")
	delete(l.results, forcedVotes)
	l.pass(4 * time.Minute)
	l.want("afterwards", toBoth("Solved: the cluster has quorum again (home)")...)
}

func TestALateMessageAboutQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*resetLab, Alert)
		want   []string
	}{
		"quorum is forced": {
			func(l *resetLab, _ Alert) { l.results[forcedVotes] = samples("", 1) },
			toBoth("CRITICAL Quorum was lost on pve3 (home)"),
		},
		"another pager sent the alert before its own reset": {
			func(l *resetLab, a Alert) { l.results[startExported] = timeFor(a, a.StartsAt) },
			nil,
		},
	} {
		l := newResetLab(t)
		l.cutOff()
		a := l.fire(pager.QuorumAlert, "active")
		l.pass(time.Minute)
		l.reset()
		clear(l.fails)
		l.results[quorumNow] = samples("", 1)
		c.change(l, a)
		l.pass(5 * time.Minute)
		l.want(name, c.want...)
	}
}

func TestAnEndWaitsForAPagerThatStillHasTheAlert(t *testing.T) {
	l, a := newLabWithOpenAlert(t, "CephOSDFull")
	l.results[firesOnAPager] = timeFor(a, a.StartsAt)
	a.Status = "resolved"
	for ago, want := range map[time.Duration]relevance{time.Second: isNews, 2 * time.Minute: mustWait, 20 * time.Minute: isNews} {
		a.EndsAt = l.now
		e := newEvidence(l.relay)
		e.now = l.now.Add(ago)
		if _, got := e.classify(t.Context(), receiversOf(l.relay.Notify)[0], a); got != want {
			t.Errorf("%s after the end: relevance %d, want %d", ago, got, want)
		}
	}
}

func TestAnAlertThatWasSentRightBeforeAResetGetsItsEnd(t *testing.T) {
	l := newResetLab(t)
	l.results[quorumNow] = samples("", 1)
	l.webhook(l.fire("CephOSDFull", "active"), "firing")
	l.messages = nil
	l.reset()
	l.pass(10 * time.Minute)
	l.want("after the reset", toBoth(unsureEnd)...)
}
