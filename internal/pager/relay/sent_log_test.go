package relay

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// Parts of the queries for what the pagers export.
const (
	startSent     = `status="firing"}[`
	endSent       = `status="resolved"}[`
	firesOnAPager = "min by (fingerprint) (quorate_pager_alert_start"
	unreadPager   = "quorate:instance_node"
)

const unsureEnd = "Ended: Prometheus no longer reports this, and it may not be solved: home: CephOSDFull"

func timeFor(a Alert, at time.Time) string {
	return samples(fmt.Sprintf(`"fingerprint":%q`, a.fingerprint()), at.Unix())
}

// newLabWithOpenAlert returns a lab whose receivers have got the start of an alert a minute ago.
func newLabWithOpenAlert(t *testing.T, name string) (*resetLab, Alert) {
	l := newResetLab(t)
	l.results[quorumNow] = samples("", 1)
	a := l.fire(name, "active")
	a.Labels["node"] = "pve1"
	l.webhook(a, "firing")
	l.pass(time.Minute)
	l.want("at the start", toBoth("CRITICAL home: "+name)...)
	return l, a
}

func TestAnAlertThatEndsDuringAResetGetsOneEnd(t *testing.T) {
	for name, title := range map[string]string{
		pager.QuorumAlert: "Solved: the cluster has quorum again (home)",
		"NodeDown":        "Solved: node pve1 is back (home)",
		"CephOSDFull":     unsureEnd,
	} {
		l, _ := newLabWithOpenAlert(t, name)
		l.results[`quorate:node_up{cluster="home"}`] = samples(`"node":"pve1"`, 1)
		l.reset()
		l.pass(150 * time.Second)
		l.want("while Alertmanager can send it")
		l.pass(time.Minute)
		l.want(name, toBoth(title)...)
		l.reset()
		l.pass(10 * time.Minute)
		l.want("after the next reset")
	}
}

func TestAMissingEndWaitsForEvidence(t *testing.T) {
	for name, change := range map[string]func(*resetLab, Alert){
		"the alert is suppressed": func(l *resetLab, a Alert) {
			a.Status = "suppressed"
			l.alerts = []Alert{a}
		},
		"it is pending": func(l *resetLab, _ Alert) {
			l.results[alertIsPending] = samples(`"alertname":"NodeDown","cluster":"home","severity":"critical","node":"pve1"`, 1)
		},
		"it may be pending":          func(l *resetLab, _ Alert) { l.results[alertIsPending] = "not JSON" },
		"another pager has it":       func(l *resetLab, a Alert) { l.results[firesOnAPager] = timeFor(a, a.StartsAt) },
		"quorum was forced":          func(l *resetLab, _ Alert) { l.results["ClusterSplitView"] = samples("", 1) },
		"no node has quorum":         func(l *resetLab, _ Alert) { delete(l.results, quorumNow) },
		"the node is offline":        func(l *resetLab, _ Alert) { l.results["quorate:node_up"] = samples(`"node":"pve1"`, 0) },
		"Prometheus does not answer": func(l *resetLab, _ Alert) { l.results[endSent] = "not JSON" },
		"no message can leave":       func(l *resetLab, _ Alert) { l.cutOff() },
	} {
		l, a := newLabWithOpenAlert(t, "NodeDown")
		repair := func() {
			l.alerts = nil
			clear(l.fails)
			l.results = map[string]string{quorumNow: samples("", 1), "quorate:node_up": samples(`"node":"pve1"`, 1)}
		}
		repair()
		change(l, a)
		l.pass(10 * time.Minute)
		l.want(name)
		repair()
		l.pass(4 * time.Minute)
		l.want("after: "+name, toBoth("Solved: node pve1 is back (home)")...)
	}
}

func TestAnEndThatAnotherPagerHasSentIsNotRepeated(t *testing.T) {
	l, a := newLabWithOpenAlert(t, "CephOSDFull")
	l.alerts = nil
	l.results[endSent] = timeFor(a, l.now)
	l.webhook(a, "resolved")
	l.pass(time.Minute)
	delete(l.results, endSent)
	l.pass(10 * time.Minute)
	l.want("also when that pager has forgotten it")
}

func TestAStartAfterItsEndIsSentOnlyIfTheAlertGoesOn(t *testing.T) {
	l := newResetLab(t)
	a := l.fire("CephOSDFull", "active")
	l.now = l.now.Add(5 * time.Minute)
	l.results[endSent] = timeFor(a, l.now.Add(-PeerTimeout))
	l.webhook(a, "firing")
	l.want("right after the end")
	l.now = l.now.Add(RetryInterval)
	l.webhook(a, "firing")
	l.want("with the next attempt", toBoth("CRITICAL home: CephOSDFull")...)
}

func TestAStartIsRepeatedUnlessAPagerHasHadItSinceTheMessage(t *testing.T) {
	start := toBoth("CRITICAL home: CephOSDFull")
	for name, c := range map[string]struct {
		sentAgo, firesFor time.Duration
		want              []string
	}{
		"it has fired since":    {time.Hour, 2 * time.Hour, nil},
		"it has begun again":    {time.Hour, time.Minute, start},
		"a reminder is now due": {4 * time.Hour, 5 * time.Hour, start},
	} {
		l := newResetLab(t)
		a := l.fire("CephOSDFull", "active")
		l.results[startSent] = timeFor(a, l.now.Add(-c.sentAgo))
		l.results[firesOnAPager] = timeFor(a, l.now.Add(-c.firesFor))
		l.webhook(a, "firing")
		l.want(name, c.want...)
	}
}

func TestTheEndOfAnOutageHasItsStartFromBeforeTheReset(t *testing.T) {
	l, a := newLabWithOpenAlert(t, pager.QuorumAlert)
	l.results["quorate_quorum_lost_timestamp_seconds"] = samples(`"cluster":"home","node":"pve1"`, a.StartsAt.Unix())
	l.reset()
	l.now = l.now.Add(2 * time.Minute)
	a.StartsAt = l.now
	l.webhook(a, "firing")
	l.now = l.now.Add(time.Minute)
	l.webhook(a, "resolved")
	if want := "phone: Solved: the cluster has quorum again (home)|From 03:15 to 03:20 (4 min)."; !slices.Contains(l.messages, want) {
		t.Errorf("messages %q, want %q", l.messages, want)
	}
}

func TestANewAddressDoesNotInheritTheOpenAlerts(t *testing.T) {
	l, _ := newLabWithOpenAlert(t, "CephOSDFull")
	config := l.relay.Config
	config.Notify = notify.ParseInstalled("page generic://new/?template=json\ngeneric://chat/?template=json")
	l.relay = New(config)
	l.step = l.relay.Stepper()
	l.alerts = nil
	l.pass(10 * time.Minute)
	l.want("after the change", "chat: "+unsureEnd)
}

func TestABadLogOfSentAlertsDoesNotStopTheMessages(t *testing.T) {
	for _, text := range []string{"", "{", `{"version":2,"records":7}`, `{"version":1,"records":[{},{"to":"0"}]}`} {
		l := newResetLab(t)
		if err := os.WriteFile(l.disk.file(sentLogName), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		l.reset()
		l.fire(pager.QuorumAlert, "active")
		l.pass(time.Minute)
		l.want(text, toBoth(quorumStart)...)
	}
}

func TestTheRelayListsSingleAlerts(t *testing.T) {
	l, a := newLabWithOpenAlert(t, "CephOSDFull")
	w := httptest.NewRecorder()
	l.relay.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/sent", nil))
	if got := strings.Count(w.Body.String(), a.fingerprint()); got != 3 { // for two receivers, and as firing
		t.Errorf("the list has the alert %d times, want 3: %s", got, w.Body)
	}
}

// Another pager can end an alert too early. Alertmanager then posts the start again, perhaps before the scrape that shows that end.
func TestAnEndThatWasTooEarlyIsCorrected(t *testing.T) {
	l := newEndLab(t)
	now := endNow()
	l.relay.Now = func() time.Time { return now }
	l.results[unreadPager] = "[]"
	got := []string{l.send("firing CephMonDown pve1")}
	now = now.Add(time.Minute)
	got = append(got, l.send("firing CephMonDown pve1"))
	l.results[endSent] = timeFor(monDown(), now)
	now = now.Add(RetryInterval)
	got = append(got, l.send("firing CephMonDown pve1"))
	if want := []string{"CRITICAL CephMonDown on pve1", tryAgain, "CRITICAL CephMonDown on pve1"}; !slices.Equal(got, want) {
		t.Errorf("titles %q, want %q", got, want)
	}
}

func TestAStartIsRepeatedIfTheMessagesOfAPagerAreUnknown(t *testing.T) {
	l, a := newLabWithOpenAlert(t, "CephOSDFull")
	l.now = l.now.Add(time.Hour)
	l.webhook(a, "firing")
	l.want("while all are known")
	l.results[unreadPager] = samples("", 1)
	l.webhook(a, "firing")
	l.webhook(a, "firing")
	l.want("while an exporter is down", toBoth("CRITICAL home: CephOSDFull")...)
}

func TestAWrongClockOfAnotherPagerStopsNoMessage(t *testing.T) {
	l := newEndLab(t)
	l.results[endSent] = timeFor(monDown(), endNow().Add(time.Hour))
	got := []string{l.send("firing CephMonDown pve1"), l.send("resolved CephMonDown pve1")}
	if want := []string{"CRITICAL CephMonDown on pve1", "Solved: Ceph monitor mon.pve1 is in quorum again"}; !slices.Equal(got, want) {
		t.Errorf("titles %q, want %q", got, want)
	}
}

func TestAnOldEndDoesNotCloseANewerStart(t *testing.T) {
	l, first := newLabWithOpenAlert(t, "CephOSDFull")
	l.alerts[0].StartsAt = l.now
	l.pass(15 * time.Second)
	l.webhook(first, "resolved")
	l.want("while the alert fires again")
}

func TestAnUnsureEndIsNotListedAsSolved(t *testing.T) {
	l, _ := newLabWithOpenAlert(t, "CephOSDFull")
	l.fire(pager.QuorumAlert, "active")
	l.pass(time.Minute)
	l.messages = nil
	l.reset()
	l.now = l.now.Add(48 * time.Hour)
	l.reset()
	l.pass(4 * time.Minute)
	l.want("two days later", slices.Concat(toBoth("Solved: the cluster has quorum again (home)"), toBoth(unsureEnd))...)
}

func TestAStartAfterItsEndIsNotListedBesideNews(t *testing.T) {
	l := newEndLab(t)
	l.send("firing CephMonDown pve2")
	l.results[endSent] = timeFor(monDown(), endNow().Add(-PeerTimeout))
	if got := l.send("firing CephMonDown pve1", "resolved CephMonDown pve2"); got != "Solved: Ceph monitor mon.pve2 is in quorum again" {
		t.Errorf("title %q", got)
	}
}
