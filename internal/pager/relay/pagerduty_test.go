package relay

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/pagerduty"

	"github.com/quorate/quorate/internal/notify"
)

// A pagerDutyLab is a relay with a mock of PagerDuty, which only the relay's own client reaches.
type pagerDutyLab struct {
	t     *testing.T
	relay *Relay
	quota int // how many more events PagerDuty accepts
	open  []pagerduty.EventPayload
}

func newPagerDutyLab(t *testing.T, options string) *pagerDutyLab {
	l := &pagerDutyLab{t: t, quota: 120}
	l.relay = New(Config{
		Notify: notify.ParseInstalled("pagerduty://127.0.0.1:1/" + strings.Repeat("a", 32) + options),
		Client: &http.Client{Transport: handlerTransport(l.enqueue)},
		Now:    endNow,
		Log:    slog.New(slog.DiscardHandler),
	})
	return l
}

func (l *pagerDutyLab) enqueue(w http.ResponseWriter, req *http.Request) {
	if req.URL.Path != "/v2/enqueue" {
		http.NotFound(w, req)
		return
	}
	if l.quota == 0 {
		w.WriteHeader(http.StatusTooManyRequests)
		return
	}
	l.quota--

	var event pagerduty.EventPayload
	if err := json.NewDecoder(req.Body).Decode(&event); err != nil {
		l.t.Error(err)
	}
	l.open = slices.DeleteFunc(l.open, func(e pagerduty.EventPayload) bool { return e.DedupKey != "" && e.DedupKey == event.DedupKey })
	if event.EventAction == "trigger" {
		l.open = append(l.open, event)
	}
	w.WriteHeader(http.StatusAccepted)
}

func (l *pagerDutyLab) webhook(alerts ...Alert) (status int) {
	body, err := json.Marshal(Message{Status: alerts[0].Status, Alerts: alerts})
	if err != nil {
		l.t.Fatal(err)
	}

	w := httptest.NewRecorder()
	l.relay.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/0", bytes.NewReader(body)))
	return w.Code
}

func (l *pagerDutyLab) wantOpen(want ...string) {
	l.t.Helper()
	var got []string
	for _, e := range l.open {
		title, _, _ := strings.Cut(e.Payload.Summary, "\n")
		got = append(got, e.Payload.Severity+": "+title)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("open incidents %q, want %q", got, want)
	}
}

func diskAlert(device, severity, status string) Alert {
	return Alert{
		Status:      status,
		Labels:      map[string]string{"alertname": "DiskFailing", "device": device, "severity": severity},
		Annotations: map[string]string{"summary": device + " fails"},
		StartsAt:    endNow().Add(-time.Minute),
	}
}

func TestAnEndClosesOnlyItsOwnIncident(t *testing.T) {
	for _, options := range []string{"", "?dedup_key=home&action=trigger"} {
		l := newPagerDutyLab(t, options)
		l.webhook(diskAlert("sda", "critical", "firing"), diskAlert("sdb", "warning", "firing"))
		l.wantOpen("critical: CRITICAL sda fails", "warning: sdb fails")

		l.webhook(diskAlert("sdb", "warning", "firing"), diskAlert("sda", "critical", "resolved"))
		l.wantOpen("warning: sdb fails")

		l.webhook(diskAlert("sdb", "warning", "resolved"))
		l.wantOpen()
	}
}

func TestEachEventOpensANewIncident(t *testing.T) {
	l := newPagerDutyLab(t, "?severity=info")
	event := diskAlert("sda", "warning", "firing")
	event.Labels["subject"] = EventSubject

	l.webhook(event)
	event.StartsAt = endNow()
	l.webhook(event)
	l.wantOpen("info: sda fails", "info: sda fails")
}

func TestALargeGroupGetsThroughTheRateLimitOfPagerDuty(t *testing.T) {
	l := newPagerDutyLab(t, "")
	var group []Alert
	for i := range 200 {
		group = append(group, diskAlert(fmt.Sprint("nvme", i), "critical", "firing"))
	}

	first := l.webhook(group...)
	l.quota = 120
	second := l.webhook(group...)
	if first != http.StatusUnprocessableEntity || second != http.StatusOK || len(l.open) != len(group) {
		t.Errorf("status %d and %d, with %d incidents", first, second, len(l.open))
	}
}

func TestAnIncidentStaysOpenUntilTheFaultIsKnownToBeOver(t *testing.T) {
	const disk = `"alertname":"DiskFailing","node":"pve3","severity":"critical"`
	for _, in := range []struct {
		name, alert string
		hideRepair  func(*endLab)
	}{
		{"the node is still offline", "NodeDown", func(l *endLab) { l.results["quorate:node_up"] = samples(`"node":"pve3"`, 0) }},
		{"Prometheus is down", "DiskFailing", func(l *endLab) { clear(l.results) }},
		{"the alert is pending again", "DiskFailing", func(l *endLab) { l.pending = samples(disk, 1) }},
	} {
		t.Run(in.name, func(t *testing.T) {
			service, l := newPagerDutyLab(t, ""), newEndLab(t)
			transport := &http.Transport{TLSClientConfig: &tls.Config{}} // without it, HTTP/2 would also register https
			transport.RegisterProtocol("https", service.relay.Client.Transport)
			l.relay.sender.Client = &http.Client{Transport: transport}
			l.relay.Notify = service.relay.Notify
			l.send("firing " + in.alert + " pve3")

			in.hideRepair(l)
			l.send("resolved "+in.alert+" pve3", "firing DiskFailing pve1")
			service.wantOpen("critical: CRITICAL "+in.alert+" on pve3", "critical: CRITICAL DiskFailing on pve1")

			l.relay.Prometheus = healthyPrometheus(t)
			ends := missingEndSender{relay: l.relay, to: receiversOf(l.relay.Notify)[0]}
			for _, after := range []time.Duration{time.Hour, 2 * time.Hour} {
				l.relay.Now = func() time.Time { return endNow().Add(after) }
				other := Alert{Labels: labelsOf("DiskFailing", "pve1")}
				l.relay.firing.set(map[string]Alert{other.key(): other}, l.relay.Now())
				ends.sendNext(t.Context())
			}
			service.wantOpen("critical: CRITICAL DiskFailing on pve1")
		})
	}
}

// healthyPrometheus returns the URL of a Prometheus without alerts, in which the cluster has quorum and pve3 is online.
func healthyPrometheus(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		result := "[]"
		if query := req.FormValue("query"); strings.Contains(query, "quorate:node_up") || strings.Contains(query, "quorate:cluster_quorate") {
			result = samples(`"node":"pve3"`, 1)
		}
		fmt.Fprintf(w, `{"data":{"resultType":"vector","result":%s}}`, result)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
