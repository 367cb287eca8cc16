package relay

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// forcedVotes is a part of a query.
const forcedVotes = "corosync_expected_votes"

func TestAnAlertThatOutlastsAResetOfAllPagersIsSentAgain(t *testing.T) {
	for _, name := range []string{pager.QuorumAlert, "NodeDown", "CephOSDFull"} {
		l, a := newLabWithOpenAlert(t, name)
		l.reset()
		l.now = l.now.Add(2 * time.Minute)

		a.StartsAt = l.now
		l.webhook(a, "firing")
		l.want(name, toBoth("CRITICAL home: "+name)...)
	}
}

func TestAHaltedVMIsNotSentAgainAfterTheLossOfItsNode(t *testing.T) {
	for nodeLost, want := range map[string][]string{"[]": toBoth("CRITICAL home: VMStoppedByError"), samples("", 1): nil} {
		l := newResetLab(t)
		a := l.fire("VMStoppedByError", "active")
		a.Labels["vmid"] = "105"
		l.webhook(a, "firing")
		l.messages = nil

		l.reset()
		l.now = l.now.Add(10 * time.Minute)
		l.results[`quorate:guest_node_lost{cluster="home", id="qemu/105"}`] = nodeLost
		a.StartsAt = l.now
		l.webhook(a, "firing")
		l.want(nodeLost, want...)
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
		"another pager had it open all the time": {
			func(l *resetLab, a Alert) {
				l.results[startSent] = timeFor(a, a.StartsAt.Add(-time.Hour))
				l.results[endSent] = timeFor(a, l.now)
			},
			nil,
		},
		"another pager sent the alert before its own reset": {
			func(l *resetLab, a Alert) { l.results[startSent] = timeFor(a, a.StartsAt) },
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
	for ago, want := range map[time.Duration]relevance{time.Second: alertNew, 2 * time.Minute: alertDeferred, 20 * time.Minute: alertNew} {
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

func TestAnAlertThatWasEndedWhileThePagerWasOffNeedsNewData(t *testing.T) {
	start := toBoth("CRITICAL home: CephOSDFull")
	nothing := func(*resetLab, Alert) {}
	dispute := func(l *resetLab, a Alert) { l.results["unless on (instance, fingerprint)"] = timeFor(a, l.now) }
	for name, c := range map[string]struct {
		after  time.Duration
		change func(*resetLab, Alert)
		want   []string
	}{
		"the pager has just started":   {20 * time.Second, nothing, nil},
		"it has seen the end":          {20 * time.Second, func(l *resetLab, _ Alert) { l.results["(up[1m])"] = samples("", 1) }, start},
		"new data has ended the alert": {time.Minute, func(l *resetLab, _ Alert) { l.alerts = nil }, nil},
		"the alert goes on":            {time.Minute, nothing, start},
		"another pager lacks it":       {time.Minute, dispute, nil},
		"it lacks it for a long time":  {RetryInterval, dispute, start},
	} {
		l := newResetLab(t)
		a := l.fire("CephOSDFull", "active")
		l.results[endSent] = timeFor(a, l.now.Add(-time.Hour))
		c.change(l, a)
		l.pass(c.after)
		l.webhook(a, "firing")
		l.want(name, c.want...)
	}
}

func TestAPagerThatWasOffSendsNoFaultOfHardwareThatItHasNotSeenSince(t *testing.T) {
	start := toBoth("CRITICAL home: ZFSPoolUnavailable")
	for name, c := range map[string]struct {
		subject        string
		after          time.Duration
		answers, ranOn bool
		want           []string
	}{
		"the node is silent":              {subject: "hardware", after: 3 * time.Minute},
		"it stays silent":                 {subject: "hardware", after: refireWindow, want: start},
		"it has answered":                 {subject: "hardware", after: 3 * time.Minute, answers: true, want: start},
		"only the relay was restarted":    {subject: "hardware", after: 3 * time.Minute, ranOn: true, want: start},
		"other nodes can see such faults": {subject: "quorum", after: 3 * time.Minute, want: start},
	} {
		l := newResetLab(t)
		a := l.fire("ZFSPoolUnavailable", "active")
		a.Labels["subject"] = c.subject
		if !c.answers {
			l.results["quorate:instance_node"] = samples("", 1)
		}
		if c.ranOn {
			l.results["(up[1m])"] = samples("", 1)
		}
		l.pass(c.after)
		l.webhook(a, "firing")
		l.want(name, c.want...)
	}
}

func TestAWarningIsNotRepeatedAsOftenAsACriticalAlert(t *testing.T) {
	for after, want := range map[time.Duration]relevance{5 * time.Hour: alertKnown, 24 * time.Hour: alertNew} {
		a := Alert{Labels: map[string]string{"severity": "warning"}}
		if got := newEvidence(newResetLab(t).relay).classifyRepetition(t.Context(), a, after); got != want {
			t.Errorf("after %s: relevance %d, want %d", after, got, want)
		}
	}
}

func TestANearMissIsSentAfterAResetOnlyIfItIsNew(t *testing.T) {
	checkOnlyANewEventIsSent(t, "WatchdogNearlyExpired")
}

func TestAKillIsSentAfterAResetOnlyIfItIsNew(t *testing.T) {
	checkOnlyANewEventIsSent(t, "GuestKilledForMemory")
}

func checkOnlyANewEventIsSent(t *testing.T, alert string) {
	for isOld, want := range map[string][]string{samples("", 1): nil, "[]": toBoth("CRITICAL home: " + alert)} {
		l := newResetLab(t)
		a := l.fire(alert, "active")
		a.Labels["subject"] = EventSubject
		l.webhook(a, "firing")
		l.messages = nil
		l.now = l.now.Add(5 * time.Minute)
		l.reset()
		l.results[fmt.Sprintf("[1h])) < %d", endNow().Unix())] = isOld
		a.StartsAt = l.now
		l.webhook(a, "firing")
		l.want(isOld, want...)
	}
}

func TestANewPagerLeavesWarningsToAnOlderOne(t *testing.T) {
	const olderPeer, youngerPeer = `[{"name":"a"}]`, `[{"name":"c"}]`
	for name, c := range map[string]struct {
		alert, severity, peers string
		runsFor                time.Duration
		want                   []string
	}{
		"it reaches an older one":   {"CephSlowOps", "warning", olderPeer, time.Minute, nil},
		"it is the oldest":          {"CephSlowOps", "warning", youngerPeer, time.Minute, toBoth("home: CephSlowOps")},
		"it has run for 20 minutes": {"CephSlowOps", "warning", olderPeer, refireWindow, toBoth("home: CephSlowOps")},
		"a critical alert":          {"CephOSDFull", "critical", olderPeer, time.Minute, toBoth("CRITICAL home: CephOSDFull")},
		"a notice of a start":       {pager.StartedAlert, "warning", olderPeer, time.Minute, toBoth("home: " + pager.StartedAlert)},
	} {
		l := newResetLab(t)
		l.peers = c.peers
		l.now = l.now.Add(c.runsFor)

		a := l.fire(c.alert, "active")
		a.Labels["severity"] = c.severity
		l.webhook(a, "firing")
		l.want(name, c.want...)
	}
}

func TestTheOnlySurvivorEndsAnOutageSoonAfterItsReset(t *testing.T) {
	for senders, want := range map[int64][]string{1: toBoth("Solved: the cluster has quorum again (home)"), 2: nil} {
		l, a := newLabWithOpenAlert(t, pager.QuorumAlert)
		l.results["count by (fingerprint)"] = samples(fmt.Sprintf(`"fingerprint":%q`, a.fingerprint()), senders)
		l.peers = `[{"name":"a"}]`
		l.reset()
		l.pass(time.Minute)
		l.want(fmt.Sprint(senders, " senders"), want...)
	}
}

func TestANewPagerSendsWarningsAboutItself(t *testing.T) {
	for name, subject := range map[string]string{pager.UndeliveredAlert: "", "PagerRulesFail": "pager"} {
		l := newResetLab(t)
		l.peers = `[{"name":"a"}]`

		a := l.fireWarning(name)
		a.Labels["subject"] = subject
		l.webhook(a, "firing")
		l.want(name, toBoth("home: "+name)...)
	}
}
