package alertpath

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	topic    = "secret-topic-4711"
	password = "secret-password"

	ourRoutes = `route: {receiver: default, routes: [{receiver: quorate-critical, matchers: [severity = critical]}]}
receivers: [{name: default}, {name: quorate-critical, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}]`
	noRoutes = "route: {receiver: default}\nreceivers: [{name: default}]"
)

// A state has the faults of a site. The zero value has none.
type state struct {
	isPrometheusDown, lacksJob, isDiskFull, lacksRules, lacksAlertmanager, needsLogin bool
	isAlertmanagerDown, hasOtherPassword, lacksRoute                                  bool
	isFiring, rejectsPrometheus                                                       bool
	isPhoneDown, isStarting, hasSilentAlertmanager, hasOtherBundle                    bool

	failingPath string // of Prometheus
}

type message struct {
	at   time.Duration
	text string
}

// A site plays hours on its own clock. TestEachLinkOfRealProgramsIsJudged compares its answers with those of the real programs.
type site struct {
	t     *testing.T
	cfg   Config
	watch *Watch
	began time.Time
	log   strings.Builder
	saved []byte

	scrapeEvery time.Duration

	mu sync.Mutex
	state
	now, storedAt time.Time
	loads         int
	sent, failed  int
	timedOut      int            // the alerts for a second Alertmanager
	requests      map[string]int // by path
	messages      []message
	alerts        []prom.NewAlert
}

func (s *site) Load() []byte { return s.saved }

func (s *site) Save(data []byte) error {
	s.saved = data
	return nil
}

func (s *site) serve(handler http.HandlerFunc) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requests[r.URL.Path]++
		handler(w, r)
	}))
	s.t.Cleanup(server.Close)
	return server.URL
}

// newSite returns a site as `quorate connect` leaves it. change can alter that before the exporter starts.
func newSite(t *testing.T, change func(*site)) *site {
	s := &site{t: t, began: time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC), scrapeEvery: roundInterval, requests: map[string]int{}}
	s.now = s.began
	alertmanager := s.serve(s.serveAlertmanager)
	phone := strings.TrimPrefix(s.serve(s.servePhone), "http://")

	s.cfg = Config{
		Prometheus: s.serve(func(w http.ResponseWriter, r *http.Request) { s.servePrometheus(w, r, alertmanager) }),
		ExporterID: 7,
		Record:     s,
		Log:        slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Settings: Settings{Cluster: "home", PageURL: "https://monitor:9921/", Command: "quorate connect --name pve", Stack: Stack{
			Machine:          "monitor",
			PrometheusUnit:   "prometheus",
			AlertmanagerUnit: "prometheus-alertmanager",
			AlertmanagerURL:  alertmanager,
			Password:         password,
			Receiver:         "quorate-critical",
			Addresses:        []string{"ntfy://" + phone + "/" + topic + "?scheme=http"},
		}},
	}
	if change != nil {
		change(s)
	}
	s.restart()
	return s
}

func byHand(s *site) { s.cfg.Settings = Settings{} }

func (s *site) restart() { s.watch = New(s.cfg) }

func (s *site) servePrometheus(w http.ResponseWriter, r *http.Request, alertmanager string) {
	answer := func(data string, present bool, item string) {
		if !present {
			item = ""
		}
		fmt.Fprintf(w, `{"status": "success", "data": `+data+`}`, item)
	}

	switch {
	case s.isStarting:
		http.Error(w, "Service Unavailable", http.StatusServiceUnavailable)
	case s.isPrometheusDown, r.URL.Path == s.failingPath:
		w.WriteHeader(http.StatusBadGateway)
	case s.needsLogin:
		http.Error(w, "Unauthorized", http.StatusUnauthorized)
	case r.FormValue("query") == metricname.NamesRecord:
		answer(`{"resultType": "vector", "result": [%s]}`, s.hasOtherBundle,
			`{"metric": {"__name__": "quorate:names", "jobs": "other,other-ceph", "prefix": "p_"}, "value": [1, "1"]}`)
	case r.URL.Path == "/api/v1/query":
		query := r.FormValue("query")
		isStored := strings.Contains(query, prom.ExporterIDMetric) && !strings.Contains(query, "other") && s.now.Sub(s.storedAt) <= maxScrapeGap
		answer(`{"resultType": "vector", "result": [%s]}`, isStored, `{"metric": {"cluster": "pve"}, "value": [1, "7"]}`)
	case r.URL.Path == "/api/v1/rules":
		answer(`{"groups": [{"rules": [%s]}]}`, !s.lacksRules, `{"type": "alerting", "name": "NodeDown", "labels": {"subject": "quorum"}}`)
	case r.URL.Path == "/api/v1/alertmanagers":
		answer(`{"activeAlertmanagers": [%s]}`, !s.lacksAlertmanager, `{"url": "`+alertmanager+`/api/v2/alerts"}`)
	case r.URL.Path == "/api/v1/status/config":
		answer(`{"yaml": %q}`, true, "global: {external_labels: {site: basement}}")
	case r.URL.Path == "/metrics":
		fmt.Fprintln(w, "prometheus_config_last_reload_success_timestamp_seconds", 1+s.loads)
		fmt.Fprintf(w, "prometheus_notifications_sent_total{alertmanager=%q} %d\n", alertmanager+"/api/v2/alerts", s.sent)
		fmt.Fprintf(w, "prometheus_notifications_errors_total{alertmanager=%q} %d\n", alertmanager+"/api/v2/alerts", s.failed)
		if s.hasSilentAlertmanager {
			fmt.Fprintln(w, `prometheus_notifications_errors_total{alertmanager="http://second/api/v2/alerts"}`, s.timedOut)
		}
	}
}

func (s *site) serveAlertmanager(w http.ResponseWriter, r *http.Request) {
	_, given, _ := r.BasicAuth()
	switch {
	case s.isAlertmanagerDown:
		http.Error(w, "Service Unavailable", http.StatusServiceUnavailable)
	case s.hasOtherPassword, given != s.cfg.Settings.Stack.Password:
		http.Error(w, "Unauthorized", http.StatusUnauthorized)
	case r.Method == http.MethodPost:
		var posted []prom.NewAlert
		if err := json.NewDecoder(r.Body).Decode(&posted); err != nil {
			s.t.Error(err)
		}
		s.alerts = append(s.alerts, posted...)
	case s.lacksRoute:
		fmt.Fprintf(w, `{"config": {"original": %q}}`, noRoutes)
	default:
		fmt.Fprintf(w, `{"config": {"original": %q}}`, ourRoutes)
	}
}

func (s *site) servePhone(w http.ResponseWriter, r *http.Request) {
	if s.isPhoneDown {
		http.Error(w, "no such topic: "+r.URL.Path, http.StatusBadGateway)
		return
	}
	body, _ := io.ReadAll(r.Body)
	s.messages = append(s.messages, message{s.now.Sub(s.began), r.Header.Get("Priority") + " " + r.Header.Get("Title") + "\n" + string(body)})
	fmt.Fprint(w, `{"id": "a"}`)
}

// play lets some time pass with these faults, and returns the new messages with their delay.
func (s *site) play(faults state, d time.Duration) (news []message) {
	s.mu.Lock()
	if faults.lacksRules != s.lacksRules {
		s.loads++
	}
	s.state = faults
	start := s.now.Sub(s.began)
	old := len(s.messages)
	s.mu.Unlock()

	for range d / roundInterval {
		s.watch.round(s.t.Context(), s.advance())
	}

	for _, m := range s.messages[old:] {
		news = append(news, message{m.at - start, m.text})
	}
	return news
}

// advance does what Prometheus does between two rounds, and returns the time of the next.
func (s *site) advance() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now = s.now.Add(roundInterval)
	age := s.now.Sub(s.began)
	if s.isPrometheusDown {
		s.sent, s.failed = 0, 0
		return s.now
	}

	if !s.lacksJob && age%s.scrapeEvery == 0 {
		s.watch.Scraped(s.now.Add(-time.Second))
		if !s.isDiskFull {
			s.storedAt = s.now
		}
	}
	if s.isFiring && age%(75*time.Second) == 0 {
		s.sent++
		if s.rejectsPrometheus || s.isAlertmanagerDown {
			s.failed++
		}
	}
	if s.isFiring && age%(75*time.Second) == roundInterval { // Prometheus counts the failure after its timeout
		s.timedOut++
	}
	return s.now
}

func (s *site) wantSilence(faults state, d time.Duration) {
	s.t.Helper()
	if news := s.play(faults, d); news != nil || s.alerts != nil {
		s.t.Fatalf("with %+v, the exporter sends %v %v", faults, news, s.alerts)
	}
}

// wantOne returns the only message of some time, which must come within five minutes, less the timeouts of real programs.
func (s *site) wantOne(faults state, d time.Duration, start string) string {
	s.t.Helper()
	news := s.play(faults, d)
	if len(news) != 1 || !strings.HasPrefix(news[0].text, start) || news[0].at > 4*time.Minute+30*time.Second {
		s.t.Fatalf("with %+v, the exporter sends %v, want one message %q in time", faults, news, start)
	}
	return news[0].text
}

const (
	begins = "urgent CRITICAL home: The monitoring is broken: "
	ends   = `low No longer reported: "home: The monitoring is broken: `
)

func TestEachBrokenLinkIsSentWithinFiveMinutesAndEnds(t *testing.T) {
	for summary, faults := range map[string]state{
		"Prometheus does not answer":                          {isPrometheusDown: true},
		"Prometheus does not scrape the exporter":             {lacksJob: true, lacksRules: true},
		"Prometheus stores no data":                           {isDiskFull: true},
		"Prometheus has no alert rules of Quorate":            {lacksRules: true},
		"Prometheus has lost its Alertmanager":                {lacksAlertmanager: true},
		"Alertmanager does not answer":                        {isAlertmanagerDown: true, isFiring: true},
		"Alertmanager rejects the password":                   {hasOtherPassword: true},
		"Alertmanager has no route for the alerts of Quorate": {lacksRoute: true},
	} {
		t.Run(summary, func(t *testing.T) {
			for _, interval := range []time.Duration{15 * time.Second, time.Minute} {
				for phase := time.Duration(0); phase < idleInterval; phase += roundInterval {
					s := newSite(t, func(s *site) { s.scrapeEvery = interval })
					s.wantSilence(state{}, 3*time.Minute+phase)

					s.wantOne(faults, 10*time.Minute, begins+summary+"\n")
					if f := s.watch.Answer().Fault; f == nil || f.Summary != summary || !f.IsLasting {
						t.Errorf("the answer is %+v", f)
					}
					s.wantOne(state{}, 5*time.Minute, ends+summary+`"`)
					if a := s.watch.Answer(); !a.IsWatched || a.Fault != nil {
						t.Errorf("after the repair, the answer is %+v", a)
					}
				}
			}
		})
	}
}

func TestTheMessageNamesTheMachineAndTheFirstStep(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Minute)
	want := begins + "Prometheus does not answer\nReported since " + s.began.Add(59*time.Second).Local().Format(clockLayout) + `.

Prometheus on monitor does not scrape the exporter, and does not answer: the answer is 502 Bad Gateway. ` +
		"The cluster may work, but you get no alert about it.\n\n" +
		"First step: On monitor, run `systemctl restart prometheus`. If that fails, `journalctl -e -u prometheus` shows why.\n\n" +
		"Status page: https://monitor:9921/"
	s.wantOne(state{isPrometheusDown: true}, 5*time.Minute, want)
}

func TestAlertsThatAlertmanagerRejectsAreAFaultUntilOneArrives(t *testing.T) {
	const summary = "Prometheus fails to send its alerts to Alertmanager"
	s := newSite(t, nil)
	s.wantSilence(state{isFiring: true}, 3*time.Minute)
	s.wantSilence(state{isFiring: true, rejectsPrometheus: true}, 75*time.Second)
	s.wantSilence(state{}, 10*time.Minute)

	s.wantOne(state{isFiring: true, rejectsPrometheus: true}, 10*time.Minute, begins+summary)
	s.wantSilence(state{}, 10*time.Minute)
	s.restart()
	s.wantSilence(state{}, 10*time.Minute)
	s.wantOne(state{isFiring: true}, 5*time.Minute, ends+summary)
}

func TestOneOfTwoAlertmanagersIsEnough(t *testing.T) {
	for phase := time.Duration(0); phase < idleInterval; phase += roundInterval {
		s := newSite(t, nil)
		s.wantSilence(state{}, time.Minute+phase)
		s.wantSilence(state{isFiring: true, hasSilentAlertmanager: true}, 30*time.Minute)
		s.wantOne(state{isFiring: true, hasSilentAlertmanager: true, rejectsPrometheus: true}, 10*time.Minute, begins+"Prometheus fails to send")
	}
}

func TestTheValuesAreFoundInAJobThatNoBundleNames(t *testing.T) {
	newSite(t, nil).wantSilence(state{hasOtherBundle: true}, 10*time.Minute)
}

func TestAPrometheusThatReadsItsDataIsNotToBeRestarted(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Minute)
	text := s.wantOne(state{isPrometheusDown: true, isStarting: true}, 10*time.Minute, begins)
	if strings.Contains(text, "systemctl restart") || !strings.Contains(text, "`journalctl -e -u prometheus`") {
		t.Errorf("the message is:\n%s", text)
	}
}

func TestScrapesThatAreTooRareAreOneFault(t *testing.T) {
	s := newSite(t, func(s *site) { s.scrapeEvery = 5 * time.Minute })
	if news := s.play(state{}, time.Hour); len(news) != 1 || !strings.Contains(news[0].text, "scrape_interval") {
		t.Fatalf("the exporter sends %d messages, want one that names the interval: %v", len(news), news)
	}
	s.scrapeEvery = time.Minute
	s.wantOne(state{}, 5*time.Minute, ends)
}

func TestAFaultDoesNotEndWhileItsLinkCannotBeRead(t *testing.T) {
	for _, faults := range []state{
		{isDiskFull: true, failingPath: "/api/v1/query"},
		{lacksRules: true, failingPath: "/api/v1/query"},
		{lacksRules: true, failingPath: "/api/v1/rules"},
		{lacksAlertmanager: true, failingPath: "/api/v1/alertmanagers"},
		{isFiring: true, rejectsPrometheus: true, failingPath: "/metrics"},
	} {
		t.Run(faults.failingPath, func(t *testing.T) {
			readable := faults
			readable.failingPath = ""

			s := newSite(t, nil)
			s.wantSilence(state{}, time.Minute)
			s.wantOne(readable, 10*time.Minute, begins)
			s.wantSilence(faults, 10*time.Minute)
			s.wantOne(state{isFiring: true}, 5*time.Minute, ends)
		})
	}
}

func TestAFaultThatHasEndedWhileTheMachineWasOffIsNotSentAgain(t *testing.T) {
	boot := func(s *site) {
		s.wantSilence(state{}, time.Minute)
		s.play(state{isPrometheusDown: true}, 10*time.Minute)
		s.now = s.now.Add(8 * time.Hour)
		s.alerts = nil
		s.restart()
	}

	s := newSite(t, nil)
	boot(s)
	s.wantOne(state{}, 5*time.Minute, ends)

	s = newSite(t, byHand)
	boot(s)
	s.play(state{}, 5*time.Minute)
	if len(s.alerts) != 1 || s.alerts[0].EndsAt.After(s.now) {
		t.Errorf("Alertmanager gets %+v, want only the end", s.alerts)
	}
}

func TestRestartsAndPausesSendNothing(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, 2*time.Minute)

	s.wantSilence(state{isPrometheusDown: true}, 3*time.Minute+30*time.Second)
	if f := s.watch.Answer().Fault; f == nil || f.Code != PrometheusDown || f.IsLasting {
		t.Errorf("during a restart of Prometheus, the answer is %+v", f)
	}
	s.wantSilence(state{lacksAlertmanager: true}, roundInterval)
	s.wantSilence(state{}, 5*time.Minute)

	s.wantSilence(state{isAlertmanagerDown: true, isFiring: true}, 2*time.Minute+30*time.Second)
	s.wantSilence(state{}, 5*time.Minute)

	s.now = s.now.Add(time.Hour) // a reboot
	s.restart()
	s.wantSilence(state{isPrometheusDown: true, isAlertmanagerDown: true}, 3*time.Minute)
	s.wantSilence(state{}, 5*time.Minute)

	s.now = s.now.Add(time.Hour) // the exporter was frozen
	s.wantSilence(state{lacksJob: true}, 45*time.Second)
	s.wantSilence(state{}, 5*time.Minute)

	s.wantSilence(state{needsLogin: true}, 10*time.Minute) // the user's new login breaks no alert
}

func TestAFaultThatComesAndGoesIsOneFault(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Minute)

	var news []message
	for range 10 {
		news = append(news, s.play(state{isAlertmanagerDown: true}, 90*time.Second)...)
		news = append(news, s.play(state{}, 30*time.Second)...)
	}
	if len(news) != 1 {
		t.Errorf("the exporter sends %v, want one message", news)
	}
}

func TestAnExporterThatWasNeverScrapedAsksAndSendsNothing(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{isPrometheusDown: true}, time.Hour)
	if a := s.watch.Answer(); a.IsWatched || len(s.requests) > 0 {
		t.Errorf("the answer is %+v, after the requests %v", a, s.requests)
	}
}

func TestAFaultOutlivesTheExporter(t *testing.T) {
	down := state{isPrometheusDown: true}
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Minute)

	s.restart()
	s.wantOne(down, 10*time.Minute, begins)
	s.restart()
	s.wantSilence(down, 3*time.Hour)
	if news := s.play(down, time.Hour); len(news) != 1 {
		t.Errorf("after 4 hours, the exporter sends %v, want a reminder", news)
	}

	s.wantOne(state{lacksRoute: true}, 10*time.Minute, begins+"Alertmanager has no route")
	s.restart()
	s.wantOne(state{}, 10*time.Minute, ends+"Alertmanager has no route")
}

func TestAMessageIsRetriedAndItsAddressStaysSecret(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Minute)
	s.wantSilence(state{hasOtherPassword: true, isPhoneDown: true}, 10*time.Minute)
	text := s.wantOne(state{hasOtherPassword: true}, 5*time.Minute, begins)

	if !strings.Contains(s.log.String(), "cannot send") {
		t.Error("the log lacks the failure")
	}
	if open := s.log.String() + string(s.saved) + text; strings.Contains(open, topic) || strings.Contains(open, password) {
		t.Errorf("a secret is in the log, the state or the message:\n%s", open)
	}
}

func TestWithoutAddressesAlertmanagerGetsAnAlertAndItsEnd(t *testing.T) {
	s := newSite(t, byHand)
	s.wantSilence(state{}, time.Minute)
	s.restart()
	s.play(state{isPrometheusDown: true}, 10*time.Minute)
	if s.alerts == nil {
		t.Fatal("Alertmanager has no alert")
	}

	const want = "map[alertname:QuorateMonitoringBroken cluster:pve severity:critical site:basement subject:exporter]"
	if last := s.alerts[len(s.alerts)-1]; fmt.Sprint(last.Labels) != want || !last.EndsAt.After(s.now) {
		t.Errorf("the alert is %+v, want a firing one with %s", last, want)
	}
	s.play(state{}, 2*time.Minute)
	if last := s.alerts[len(s.alerts)-1]; fmt.Sprint(last.Labels) != want || last.EndsAt.After(s.now) {
		t.Errorf("after the repair, the alert is %+v", last)
	}
}

func TestANodeThatWasOfflineDoesNotBlamePrometheusAfterwards(t *testing.T) {
	for phase := time.Duration(0); phase < retryInterval; phase += roundInterval {
		s := newSite(t, func(s *site) { byHand(s); s.cfg.IsOnNode = true })
		s.wantSilence(state{}, time.Minute)
		s.wantSilence(state{isPrometheusDown: true, isAlertmanagerDown: true}, 10*time.Minute+phase)

		back := s.now
		s.play(state{}, 5*time.Minute)
		for _, a := range s.alerts {
			if a.EndsAt.After(back.Add(2 * time.Minute)) {
				t.Errorf("Alertmanager gets the firing alert %+v", a)
			}
		}
	}
}

func TestByHandOnlyALinkThatHasWorkedCanBreak(t *testing.T) {
	for _, hidden := range []state{{isDiskFull: true}, {lacksRules: true}, {lacksAlertmanager: true}, {isAlertmanagerDown: true}, {lacksRoute: true}} {
		s := newSite(t, byHand)
		s.wantSilence(hidden, 10*time.Minute)
		before := s.watch.Answer().Fault

		s.wantSilence(state{}, 2*time.Minute)
		s.play(hidden, 5*time.Minute)
		if after := cmp.Or(s.watch.Answer().Fault, &Fault{}); before != nil || !after.IsLasting {
			t.Errorf("with %+v, the fault is %+v at first, and %+v after the link has worked", hidden, before, after)
		}
	}
}

func TestANodeLeavesItsMissingScrapeToTheRules(t *testing.T) {
	s := newSite(t, func(s *site) { s.cfg.IsOnNode = true })
	s.wantSilence(state{}, time.Minute)
	s.wantSilence(state{lacksJob: true}, 10*time.Minute)
	s.wantOne(state{lacksJob: true, lacksRules: true}, 5*time.Minute, begins+"Prometheus has no alert rules")
}

func TestAHealthySiteIsAskedOnceAMinuteAndItsRulesOnlyOnce(t *testing.T) {
	s := newSite(t, nil)
	s.wantSilence(state{}, time.Hour)
	if s.requests["/api/v2/status"] != 60 || s.requests["/api/v1/rules"] != 1 {
		t.Errorf("the requests of an hour are %v", s.requests)
	}
}

func TestSettingsAreReadBackAndTheirErrorHasNoSecret(t *testing.T) {
	text := newSite(t, nil).cfg.Settings.Text()
	if got, err := ParseSettings(text); err != nil || string(got.Text()) != string(text) {
		t.Errorf("got %+v, %v", got, err)
	}
	for end := range len(text) - 1 {
		if _, err := ParseSettings(text[:end]); err == nil || strings.Contains(err.Error(), "secret") {
			t.Fatalf("the first %d bytes give the error %v", end, err)
		}
	}
}

func TestTheScrapesOfAnotherPrometheusDoNotHideThatOursIsDead(t *testing.T) {
	closed := httptest.NewServer(http.NotFoundHandler())
	closed.Close()
	s := newSite(t, nil)
	s.wantSilence(state{}, 10*time.Minute)

	s.watch.prober.client.Prometheus = closed.URL
	s.wantSilence(state{}, 2*time.Minute) // as in a restart
	s.watch.prober.client.Prometheus = s.cfg.Prometheus
	s.wantSilence(state{}, 10*time.Minute)

	s.watch.prober.client.Prometheus = closed.URL
	news := s.play(state{}, 5*time.Minute)
	if len(news) != 1 || !strings.Contains(news[0].text, "Prometheus does not answer") {
		t.Errorf("the exporter sends %v, want one message about Prometheus", news)
	}
}
