package relay

import (
	"testing"
	"time"
)

const nodeStart = "CRITICAL home: NodeDown"

func (l *resetLab) loseNodeWithGuests(state string) Alert {
	a := l.fire("NodeDown", state)
	a.Labels["node"] = "pve1"
	a.Labels["guests"] = "off"
	return a
}

func TestASecondLossOfANodeDoesNotWaitForItsWebhook(t *testing.T) {
	for name, c := range map[string]struct {
		state, peers        string
		endAgo              time.Duration
		atOnce, withWebhook []string
	}{
		"the first pager":  {"active", "", 10 * time.Minute, toBoth(nodeStart), nil},
		"the second pager": {"active", `[{"name":"a"}]`, 10 * time.Minute, nil, toBoth(nodeStart)},
		"it is silenced":   {"suppressed", "", 10 * time.Minute, nil, toBoth(nodeStart)},
		"the group is new": {"active", "", time.Hour, nil, toBoth(nodeStart)},
	} {
		l := newResetLab(t)
		l.now = l.now.Add(2 * time.Hour)
		l.peers = c.peers
		a := l.loseNodeWithGuests(c.state)
		l.results[endSent] = timeFor(a, l.now.Add(-c.endAgo))
		l.pass(15 * time.Second)
		l.want(name, c.atOnce...)
		l.webhook(a, "firing")
		l.pass(time.Minute)
		l.want(name+", with the webhook", c.withWebhook...)
	}
}

func TestANodeIsNotCalledBackAfterAFurtherFault(t *testing.T) {
	const want = "Ended: the alert about node pve1 has ended, but the state of the node is unknown"
	for name, change := range map[string]func(*endLab){
		"it is lost again": func(l *endLab) { l.nodesNow = samples(`"node":"pve1"`, 0) },
		"quorum is lost":   func(l *endLab) { l.results[quorumNow] = samples("", 0) },
	} {
		l := newEndLab(t)
		l.results["quorate:node_up"] = samples(`"node":"pve1"`, 1)
		l.send("firing NodeDown pve1")
		change(l)
		if got := l.send("resolved NodeDown pve1"); got != want {
			t.Errorf("%s: title %q", name, got)
		}
	}
}
