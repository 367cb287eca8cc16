package relay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
)

func TestAMessageHasTheStartOfTheFaultAndNotOfItsAlert(t *testing.T) {
	lost := endNow().Add(-34 * time.Minute).Unix()
	for node, want := range map[string]string{"pve3": "Since 02:42 (34 min).", "pve2": "Seen since 03:14 (2 min)."} {
		l := newEndLab(t)
		l.results["quorate_node_absent_timestamp_seconds"] = fmt.Sprintf(`[{"metric":{"node":"pve3"},"value":[0,"%d"]}]`, lost)
		a := Alert{Status: "firing", Labels: map[string]string{"alertname": "NodeDown", "node": node}, StartsAt: endNow()}
		_, body := l.relay.withFaultTimes(t.Context(), receiver{}, Message{Alerts: []Alert{a}}).Text(endNow())
		if !strings.HasPrefix(body, want) {
			t.Errorf("%s: got %q, want %q", node, body, want)
		}
	}
}

func TestAnEndHasTheTimeOfTheFirstMessage(t *testing.T) {
	since := collector.FaultTime{At: endNow().Add(-34 * time.Minute), Kind: collector.FaultStart}
	sentAt := endNow().Add(-30 * time.Minute)
	to := receiver{path: "phone"}
	start := Alert{Status: "firing", Labels: map[string]string{"alertname": "NodeDown", "node": "pve3"}, StartsAt: sentAt, faultTime: since}
	end := Alert{Status: "resolved", Labels: start.Labels, StartsAt: endNow().Add(-time.Minute), EndsAt: endNow(), firstStart: sentAt}

	sender := newEndLab(t)
	sender.relay.sentLog.add(to, start, sentAt)
	records := sender.relay.sentLog.list()
	exported := withSentFaultTimes(sender.relay.singleAlerts(records), records)[0].Since

	other := newEndLab(t)
	const row = `[{"metric":{"fingerprint":%q,"kind":%q},"value":[0,"%d"]}]`
	other.results[startSent] = fmt.Sprintf(row, start.fingerprint(), "", sentAt.Unix())
	other.results["quorate_pager_alert_since"] = fmt.Sprintf(row, start.fingerprint(), exported.Kind, exported.At.Unix())

	for name, l := range map[string]*endLab{"the sender": sender, "another pager": other} {
		_, body := l.relay.withFaultTimes(t.Context(), to, Message{Alerts: []Alert{end}}).Text(endNow())
		if want := "From 02:42 to 03:16 (34 min)."; body != want {
			t.Errorf("%s: got %q, want %q", name, body, want)
		}
	}
}

func TestASecondDiskHasItsOwnTime(t *testing.T) {
	const row = `{"metric":{"alertname":"DiskLost","node":"pve1","serial":%q},"value":[0,"%d"]}`
	l := newEndLab(t)
	l.results["quorate:problem:since"] = fmt.Sprintf("["+row+","+row+"]", "A", 1000, "B", 2000)

	for serial, want := range map[string]int64{"A": 1000, "B": 2000} {
		a := Alert{Status: "firing", Labels: map[string]string{"alertname": "DiskLost", "node": "pve1", "serial": serial}, StartsAt: endNow()}
		if got := newEvidence(l.relay).statusFaultTime(t.Context(), a).At.Unix(); got != want {
			t.Errorf("disk %s: got %d, want %d", serial, got, want)
		}
	}
}

func TestEachBootHasItsOwnTime(t *testing.T) {
	l := newEndLab(t)
	l.results["quorate:problem:since"] = samples(`"node":"pve1"`, endNow().Add(-8*time.Minute).Unix())
	l.results[`{boot="2"}`] = samples(`"node":"pve1","boot":"2"`, endNow().Add(-2*time.Minute).Unix())
	a := Alert{Status: "firing", Labels: map[string]string{"alertname": "NodeRebootedUnexpectedly", "node": "pve1", "boot": "2"}, StartsAt: endNow()}
	_, body := l.relay.withFaultTimes(t.Context(), receiver{}, Message{Alerts: []Alert{a}}).Text(endNow())
	if want := "Seen since 03:14 (2 min)."; !strings.HasPrefix(body, want) {
		t.Errorf("got %q, want %q", body, want)
	}
}

func TestTheGuestsOfAnEndAreFromBeforeItsTimeOnlyIfTheStartIsUnknown(t *testing.T) {
	first, second := endNow().Add(-time.Hour), endNow().Add(-time.Minute)
	for kind, want := range map[collector.FaultTimeKind]time.Time{collector.FaultStart: second, collector.FaultSeen: first} {
		a := Alert{Status: "resolved", firstStart: first, faultTime: collector.FaultTime{At: second, Kind: kind}}
		if got := a.earliestFaultStart(); !got.Equal(want) {
			t.Errorf("%s: %s, want %s", kind, got, want)
		}
	}
}
