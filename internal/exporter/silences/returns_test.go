package silences

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

func minute(n int) time.Time { return time.Unix(1800000000+60*int64(n), 0) }

// pastOf returns the moments of a text with a letter for each minute: F fires, p is pending, . is healthy, f is found although Prometheus
// has stopped, - has no data at all, and B fires on a held value.
func pastOf(minutes string) (past []moment) {
	var sampledAt time.Time
	for i, letter := range minutes {
		for at := minute(i); at.Before(minute(i + 1)); at = at.Add(RuleInterval) {
			is := func(letters string) bool { return strings.ContainsRune(letters, letter) }
			if is("FB") {
				sampledAt = at
			}
			past = append(past, moment{at: at, isBlind: is("-B"), isActive: is("FfpB"), fires: is("FfB"), sampledAt: sampledAt})
		}
	}
	return past
}

func TestAReturnIsRepeatedOnlyIfItsEndMayNotHaveBeenSent(t *testing.T) {
	config := parseRoutes("route: {receiver: all, group_interval: 2m}")
	healthy := func(minutes int) string { return strings.Repeat(".", minutes) }

	for name, tt := range map[string]struct {
		past        string
		silences    [][2]int // from and until which minute
		by          string
		inhibitedAt int
		want        bool
	}{
		"the first fault":                          {past: "...ppFF"},
		"an earlier one was only pending":          {past: ".pp.ppFF"},
		"its end was sent":                         {past: "FFF...FF"},
		"its end was sent during the wait":         {past: "FFF.pppFF"},
		"before the next message of its group":     {past: "FFF.FF", want: true},
		"after a silence that ended with it":       {past: "FFF......FF", silences: [][2]int{{1, 4}}},
		"before Prometheus has sent the end again": {past: "FFF...FF", silences: [][2]int{{1, 4}}, want: true},
		"within the silence":                       {past: "FFF......FF", silences: [][2]int{{1, 10}}, want: true},
		"long after a long silence":                {past: "FFF" + healthy(90) + "FF", silences: [][2]int{{1, 30}}, want: true},
		"after two silences in a row":              {past: "FFF" + healthy(90) + "FF", silences: [][2]int{{9, 30}, {1, 8}}, want: true},
		"a silence began before the end was sent":  {past: "FFF" + healthy(90) + "FF", silences: [][2]int{{4, 30}}, want: true},
		"a silence began after the end was sent":   {past: "FFF" + healthy(90) + "FF", silences: [][2]int{{9, 30}}},
		"it ended while it was inhibited":          {past: "FFF" + healthy(90) + "FF", inhibitedAt: 3, want: true},
		"it was inhibited long before its end":     {past: "FFF" + healthy(90) + "FF", inhibitedAt: 1},
		"only its acknowledgement shows the first": {past: "...FF", silences: [][2]int{{1, 2}}, by: byAcknowledgement, want: true},
		"a restart":                             {past: "FFFffpppFF", silences: [][2]int{{1, 9}}},
		"a long stop of Prometheus":             {past: "FFFfffff-.pFF"},
		"a long stop of the exporter":           {past: "FFFBFF"},
		"that stop in an acknowledgement":       {past: "FFFBFF", silences: [][2]int{{1, 4}}, want: true},
		"it ended while Prometheus was stopped": {past: "FFFfffff" + healthy(90) + "FF", want: true},
	} {
		c := returnCheck{inhibitedAt: minute(tt.inhibitedAt), routes: func() routes { return config }}
		for _, s := range tt.silences {
			c.silences = append(c.silences, prom.Silence{By: tt.by, Begins: minute(s[0]), Ends: minute(s[1])})
		}
		if p, found := lastPause(c.withAcknowledged(pastOf(tt.past))); (found && c.mayLackEnd(p)) != tt.want {
			t.Errorf("%s: want %t for the pause %+v", name, tt.want, p)
		}
	}
}

func TestTheNewAlertsOfAnOutageCostOneQuery(t *testing.T) {
	var queries atomic.Int64
	prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		queries.Add(1)
		_, _ = io.WriteString(w, `{"status":"success","data":{"resultType":"vector","result":[]}}`)
	}))
	t.Cleanup(prometheus.Close)

	var alerts []prom.Alert
	for vmid := range 500 {
		id := fmt.Sprint("qemu/", 100+vmid)
		alerts = append(alerts, prom.Alert{Fingerprint: id, Labels: map[string]string{"alertname": "GuestAffected", "id": id}, StartsAt: minute(0)})
	}
	k := New(Config{Interval: RuleInterval, Log: slog.New(slog.DiscardHandler)})
	k.repeatReturns(t.Context(), &stack{Client: prom.Direct(prometheus.URL, "")}, minute(1), alerts, nil)
	if n := queries.Load(); n != 1 {
		t.Errorf("%d queries", n)
	}
}

func TestACopyFiresOnlyIfAnEndedOneSendsNothingAndItsEndIsNoAllClear(t *testing.T) {
	const without, with = "email_configs: [{send_resolved: false}]", "webhook_configs: [{send_resolved: true}]"
	for _, tt := range []struct {
		groupBy, receiver string
		want              bool
	}{
		{"alertname", with, false},
		{"alertname", without, true},
		{"alertname", without + ", " + with, true},
		{"'...'", without, true},
		{"'...'", without + ", " + with, false},
	} {
		config := "{route: {receiver: all, group_by: [" + tt.groupBy + "]}, receivers: [{name: other, " + without + "}, {name: all, " + tt.receiver + "}]}"
		if got := parseRoutes(config).needsFiringCopy(nil); got != tt.want {
			t.Errorf("%s: %t", config, got)
		}
	}
	if unread := parseRoutes(""); unread.needsFiringCopy(nil) || unread.groupInterval(nil) != 5*time.Minute {
		t.Error("routes that were not read lack the defaults")
	}
}
