package relay

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// A resetLab is a relay with a clock, a disk, and answers of Alertmanager, Prometheus and two receivers.
type resetLab struct {
	t     *testing.T
	now   time.Time
	disk  StateDir
	relay *Relay
	step  func(context.Context)

	alerts   []Alert           // of Alertmanager; Status is their state in its API
	peers    string            // of the Alertmanager "b", as JSON
	results  map[string]string // of queries, by a part of them
	fails    map[string]error  // by receiver
	messages []string          // receiver: title|body
}

// Parts of queries.
const (
	quorumNow      = "quorate:cluster_quorate"
	sentLostNode   = "NodeDown|NodeCorosyncDown"
	alertIsPending = "[90s])"
)

func newResetLab(t *testing.T) *resetLab {
	l := &resetLab{t: t, now: endNow(), disk: StateDir(t.TempDir()), results: map[string]string{}, fails: map[string]error{}}
	l.reset()
	return l
}

// reset starts a new relay and an empty Alertmanager.
func (l *resetLab) reset() {
	l.alerts = nil
	l.relay = New(Config{
		Notify:       notify.ParseInstalled("page generic://phone/?template=json\ngeneric://chat/?template=json\nday generic://desk/?template=json"),
		Now:          func() time.Time { return l.now },
		Log:          slog.New(slog.DiscardHandler),
		Client:       &http.Client{Transport: l},
		Prometheus:   "http://prometheus",
		Alertmanager: "http://alertmanager",
		Storage:      l.disk,
		Node:         "pve3",
	})
	l.step = l.relay.Stepper()
}

func (l *resetLab) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch host := req.URL.Host; {
	case host == "prometheus":
		result := "[]"
		for part, r := range l.results {
			if strings.Contains(req.FormValue("query"), part) {
				result = r
			}
		}
		fmt.Fprintf(w, `{"data":{"resultType":"vector","result":%s}}`, result)
	case req.URL.Path == "/api/v2/status":
		fmt.Fprintf(w, `{"cluster":{"name":"b","peers":%s}}`, cmp.Or(l.peers, "[]"))
	case host == "alertmanager":
		all := []map[string]any{}
		for _, a := range l.alerts {
			start := a.StartsAt.Truncate(time.Millisecond)
			all = append(all, map[string]any{"labels": a.Labels, "annotations": a.Annotations, "startsAt": start, "status": map[string]any{"state": a.Status}})
		}
		_ = json.NewEncoder(w).Encode(all)
	default:
		if err := l.fails[host]; err != nil {
			return nil, err
		}
		var n struct{ Title, Message string }
		if err := json.NewDecoder(req.Body).Decode(&n); err != nil {
			l.t.Error(err)
		}
		l.messages = append(l.messages, host+": "+n.Title+"|"+n.Message)
	}
	return w.Result(), nil
}

// fire gives Alertmanager a critical alert.
func (l *resetLab) fire(name, state string) Alert {
	a := Alert{
		Status:      state,
		Labels:      map[string]string{"alertname": name, "cluster": "home", "severity": "critical"},
		Annotations: map[string]string{"summary": name, "description": "Nodes that do not answer: pve1, pve2."},
		StartsAt:    l.now.Add(-123456 * time.Nanosecond),
	}
	l.alerts = append(l.alerts, a)
	return a
}

func (l *resetLab) webhook(a Alert, status string) {
	a.Status = status
	a.EndsAt = l.now
	body, err := json.Marshal(Message{Status: status, Alerts: []Alert{a}})
	if err != nil {
		l.t.Fatal(err)
	}
	for _, path := range []string{"/0", "/1"} {
		l.relay.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, strings.NewReader(string(body))))
	}
}

func (l *resetLab) pass(d time.Duration) {
	for end := l.now.Add(d); l.now.Before(end); l.now = l.now.Add(time.Second) {
		l.step(l.t.Context())
	}
}

func (l *resetLab) cutOff() {
	l.fails["phone"] = syscall.ENETUNREACH
	l.fails["chat"] = syscall.ENETUNREACH
}

// want compares the titles since its last call.
func (l *resetLab) want(when string, titles ...string) {
	l.t.Helper()
	var got []string
	for _, m := range l.messages {
		title, _, _ := strings.Cut(m, "|")
		got = append(got, title)
	}
	l.messages = nil
	if !slices.Equal(got, titles) {
		l.t.Errorf("%s: messages %q, want %q", when, got, titles)
	}
}

func toBoth(title string) []string { return []string{"phone: " + title, "chat: " + title} }

const (
	quorumStart = "CRITICAL home: ClusterQuorumLost"
	quorumLate  = "CRITICAL Quorum was lost on pve3, and the cluster has quorum now (home)"
)

func TestTheLossOfQuorumIsSentWithoutAWebhookAndOnlyOnce(t *testing.T) {
	l := newResetLab(t)
	a := l.fire(pager.QuorumAlert, "active")
	l.fire("CephMonitorsUnreachable", "active")
	l.pass(time.Second)
	l.want("at once", toBoth(quorumStart)...)
	l.pass(time.Minute)
	l.webhook(a, "firing")
	l.want("with the webhook")
	l.now = l.now.Add(4 * time.Hour)
	l.pass(time.Minute)
	l.webhook(a, "firing")
	l.want("with the repetition", toBoth(quorumStart)...)
	l.alerts = nil
	l.results[quorumNow] = samples("", 1)
	l.webhook(a, "resolved")
	l.pass(10 * time.Minute)
	l.want("at the end", toBoth("Solved: the cluster has quorum again (home)")...)

	b := l.fire(pager.QuorumAlert, "active")
	l.webhook(b, "firing")
	l.pass(time.Minute)
	l.want("in the next outage, whose webhook comes first", toBoth(quorumStart)...)
}

func TestASuppressedLossOfQuorumIsNotSent(t *testing.T) {
	l := newResetLab(t)
	l.fire(pager.QuorumAlert, "suppressed")
	l.pass(time.Minute)
	l.reset()
	l.pass(10 * time.Minute)
	l.want("after a reset")
}

func TestAServiceThatFailsGetsTheLossOfQuorumBeforeTheReset(t *testing.T) {
	l := newResetLab(t)
	l.fails["phone"] = syscall.ECONNREFUSED
	l.fire(pager.QuorumAlert, "active")
	l.pass(12 * time.Second)
	l.want("while one service fails", "chat: "+quorumStart)
	clear(l.fails)
	l.pass(5 * time.Second)
	l.want("afterwards", "phone: "+quorumStart)
}

func TestAnOutageIsReportedAfterTheReset(t *testing.T) {
	l := newResetLab(t)
	l.fails["phone"] = syscall.ENETUNREACH
	l.fire(pager.QuorumAlert, "active")
	l.pass(30 * time.Second)
	l.want("before the reset", "chat: "+quorumStart)
	l.reset()
	l.pass(3 * time.Minute)
	l.reset()
	clear(l.fails)
	l.results[quorumNow] = samples("", 1)
	l.results["quorate:node_up"] = samples(`"node":"pve2"`, 0)
	l.pass(time.Minute)
	want := []string{"phone: " + quorumLate + "|At 03:15, the cluster had no quorum, or pve3 was cut off from it. This message could not be sent then.\n" +
		"The cluster has quorum now.\nNot back yet: 1 node: pve2\nThe alert at that time: Nodes that do not answer: pve1, pve2.",
		"chat: Solved: the cluster has quorum again (home)|It was seen at 03:15, and ended within 8 min.\nNot back yet: 1 node: pve2"}
	l.reset()
	l.pass(10 * time.Minute)
	if !slices.Equal(l.messages, want) {
		t.Errorf("messages %q, want %q", l.messages, want)
	}
}

func TestWhatFollowsALossOfQuorumThatWasNotSent(t *testing.T) {
	var lost Alert
	sentAt := func(d time.Duration) string { return timeFor(lost, endNow().Add(d)) }
	for name, c := range map[string]struct {
		after func(*resetLab)
		want  []string
	}{
		"quorum is back":            {func(*resetLab) {}, toBoth(quorumLate)},
		"nothing is known":          {func(l *resetLab) { l.results[quorumNow] = "not JSON" }, toBoth("CRITICAL Quorum was lost on pve3 (home)")},
		"the alert fires again":     {func(l *resetLab) { l.fire(pager.QuorumAlert, "active") }, toBoth(quorumStart)},
		"the alert is silenced":     {func(l *resetLab) { l.fire(pager.QuorumAlert, "suppressed") }, nil},
		"another pager has sent it": {func(l *resetLab) { l.results[startSent] = sentAt(5 * time.Second) }, nil},
		"it has sent an older one":  {func(l *resetLab) { l.results[startSent] = sentAt(-time.Hour) }, toBoth(quorumLate)},
		"only this node was lost":   {func(l *resetLab) { l.results[sentLostNode] = sentAt(20 * time.Second) }, nil},
		"the alert fires from old values": {func(l *resetLab) {
			l.fire(pager.QuorumAlert, "active")
			l.pass(15 * time.Second)
			l.alerts = nil
		}, toBoth(quorumLate)},
	} {
		l := newResetLab(t)
		l.cutOff()
		lost = l.fire(pager.QuorumAlert, "active")
		l.pass(40 * time.Second)
		l.reset()
		clear(l.fails)
		l.results[quorumNow] = samples("", 1)
		c.after(l)
		l.pass(10 * time.Minute)
		l.want(name, c.want...)
	}
}

// Its alert ends some seconds after the network is back.
func TestANodeWhoseNetworkReturnsDoesNotSayThatTheClusterHasNoQuorum(t *testing.T) {
	l := newResetLab(t)
	l.cutOff()
	l.fire(pager.QuorumAlert, "active")
	l.pass(20 * time.Second)
	clear(l.fails)
	l.pass(20 * time.Second)
	l.want("while the alert fires")
	l.alerts = nil
	l.results[quorumNow] = samples("", 1)
	l.pass(10 * time.Minute)
	l.want("after its end", toBoth(quorumLate)...)
}

func TestAnotherCriticalAlertIsSentAfterAResetOnlyIfItWouldBeLost(t *testing.T) {
	const name = "ClusterSplitView"
	late := toBoth("CRITICAL Earlier alert: home: " + name)
	nothing := func(*resetLab, Alert) {}
	for what, c := range map[string]struct {
		before, after func(*resetLab, Alert)
		want          []string
	}{
		"it waited for the peers": {nothing, nothing, late},
		"this pager has sent it":  {func(l *resetLab, a Alert) { l.webhook(a, "firing") }, nothing, nil},
		"it has ended before":     {func(l *resetLab, _ Alert) { l.alerts = nil }, nothing, nil},
		"its cause has come":      {func(l *resetLab, _ Alert) { l.alerts[0].Status = "suppressed" }, nothing, nil},
		"each pager had its turn": {func(l *resetLab, _ Alert) { l.pass(2 * time.Minute) }, nothing, nil},
		"each attempt has failed": {func(l *resetLab, a Alert) {
			l.cutOff()
			l.webhook(a, "firing")
			l.pass(5 * time.Minute)
		}, nothing, late},
		"it fires again": {nothing, func(l *resetLab, _ Alert) { l.fire(name, "active") }, nil},
		"it is pending": {nothing, func(l *resetLab, _ Alert) {
			l.results[alertIsPending] = samples(`"alertname":"`+name+`","cluster":"home","severity":"critical"`, 1)
		}, nil},
		"another pager has sent it": {nothing, func(l *resetLab, a Alert) { l.results[startSent] = timeFor(a, endNow()) }, nil},
		"the pager before it sends it late": {nothing, func(l *resetLab, a Alert) {
			l.peers = `[{"name":"a"},{"name":"b"}]`
			l.pass(5*time.Minute + 20*time.Second)
			l.results[startSent] = timeFor(a, l.now)
			l.results[endSent] = timeFor(a, l.now)
		}, nil},
	} {
		l := newResetLab(t)
		a := l.fire(name, "active")
		l.pass(15 * time.Second)
		c.before(l, a)
		l.pass(15 * time.Second)
		l.reset()
		l.messages = nil
		clear(l.fails)
		c.after(l, a)
		l.pass(10 * time.Minute)
		l.want(what, c.want...)
	}
}

func TestABadOutboxDoesNotStopTheMessages(t *testing.T) {
	for _, text := range []string{"", "{", `{"version":2,"entries":7}`, `{"version":1,"entries":[{},{"owed":["9"]}]}`} {
		l := newResetLab(t)
		if err := os.WriteFile(l.disk.file(outboxName), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		l.reset()
		l.fire(pager.QuorumAlert, "active")
		l.pass(10 * time.Minute)
		l.want(text, toBoth(quorumStart)...)
	}
	l := newResetLab(t)
	l.disk += "/missing"
	l.reset()
	l.fire(pager.QuorumAlert, "active")
	l.pass(time.Second)
	l.want("without a directory", toBoth(quorumStart)...)
}

// Alertmanager waits for its peers with the alerts that it had before, so the end of an outage can come during the next one.
func TestTheEndOfAnEarlierOutageIsNotSentDuringTheNext(t *testing.T) {
	l := newResetLab(t)
	l.results[quorumNow] = samples("", 1)
	first := l.fire(pager.QuorumAlert, "active")
	l.pass(time.Minute)
	l.alerts = nil
	l.pass(30 * time.Second)
	second := l.fire(pager.QuorumAlert, "active")
	l.pass(20 * time.Second)
	l.want("at the starts", slices.Concat(toBoth(quorumStart), toBoth(quorumStart))...)
	l.webhook(first, "resolved")
	l.webhook(second, "firing")
	l.want("during the second outage")
	l.webhook(second, "resolved")
	l.want("at its end", toBoth("Solved: the cluster has quorum again (home)")...)
}

func TestTheLossOfQuorumIsSentSoonAfterTheRouterIsBack(t *testing.T) {
	l := newResetLab(t)
	l.cutOff()
	l.fire(pager.QuorumAlert, "active")
	l.pass(10 * time.Minute)
	clear(l.fails)
	l.pass(46 * time.Second)
	l.want("without a webhook", toBoth(quorumStart)...)
}
