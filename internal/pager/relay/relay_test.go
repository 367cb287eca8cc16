package relay

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/notify"
)

const lost = `{"status":"firing","alerts":[
 {"status":"firing","labels":{"alertname":"ClusterQuorumLost","cluster":"home","severity":"critical"},
  "annotations":{"summary":"Quorum lost","description":"No node sees a quorum.","first_step":"Start the nodes.","runbook_url":"https://example.com/q"},
  "startsAt":"2026-01-02T03:12:00Z","endsAt":"0001-01-01T00:00:00Z"}]}`

func relay(t *testing.T, addresses string) (*httptest.Server, *strings.Builder) {
	t.Helper()
	to, err := notify.ParseNotify(addresses)
	if err != nil {
		t.Fatal(err)
	}
	log := &strings.Builder{}
	s := httptest.NewServer(New(Config{
		Notify: to, Log: slog.New(slog.NewTextHandler(log, nil)), Client: http.DefaultClient,
		Now: func() time.Time { return time.Date(2026, 1, 2, 3, 16, 0, 0, time.UTC) },
	}))
	t.Cleanup(s.Close)
	return s, log
}

func post(t *testing.T, url, body string) (int, string) {
	t.Helper()
	resp, err := http.Post(url, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func TestRelayTellsAPersonWhatToDo(t *testing.T) {
	got := make(chan map[string]string, 1)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m map[string]string
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Error(err)
		}
		got <- m
	}))
	defer hook.Close()
	s, _ := relay(t, "ntfy://ntfy.sh/other\ngeneric+"+hook.URL+"/hook?template=json")
	if code, text := post(t, s.URL+"/1", lost); code != http.StatusOK {
		t.Fatal(code, text)
	}
	m := <-got
	if m["title"] != "CRITICAL home: Quorum lost" {
		t.Errorf("title %q", m["title"])
	}
	for _, want := range []string{"Seen since 03:12 (4 min).", "No node sees a quorum.", "\nFirst step: Start the nodes.\nRunbook: https://example.com/q"} {
		if !strings.Contains(m["message"], want) {
			t.Errorf("no %q in %q", want, m["message"])
		}
	}
}

// Alertmanager tries again only what it is told has failed, and a failure must not tell the address.
func TestRelayTellsAlertmanagerOfFailures(t *testing.T) {
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	s, log := relay(t, "generic+"+hook.URL+"/secret99\nheartbeat "+hook.URL+"/secret99")
	for _, path := range []string{"/0", "/1"} {
		code, text := post(t, s.URL+path, lost)
		if code != http.StatusUnprocessableEntity || strings.Contains(text+log.String(), "secret99") {
			t.Errorf("%s: %d %s\n%s", path, code, text, log)
		}
	}
	if code, _ := post(t, s.URL+"/2", lost); code != http.StatusNotFound {
		t.Errorf("an address that is not there: %d", code)
	}
}

func TestRelayExportsTheLastShutdown(t *testing.T) {
	file := filepath.Join(t.TempDir(), "shutdown.prom")
	if err := os.WriteFile(file, []byte("quorate_shutdown_timestamp_seconds 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	New(Config{Shutdown: file, Now: time.Now}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if !strings.HasSuffix(w.Body.String(), "\nquorate_shutdown_timestamp_seconds 1\n") {
		t.Error(w.Body.String())
	}
	s, _ := relay(t, "generic+http://127.0.0.1:1/\n")
	end := `{"status":"resolved","alerts":[{"status":"resolved","labels":{"alertname":"ClusterStarted"}}]}`
	if status, text := post(t, s.URL+"/0", end); status != http.StatusOK { // nothing listens there
		t.Errorf("the end of the alert was sent: %d %s", status, text)
	}
}

func TestAnAlertOfTheUserCanHaveAFirstStep(t *testing.T) {
	m := Message{Alerts: []Alert{{Status: "firing", Annotations: map[string]string{"first_step": "Open the window."}}}}
	if _, body := m.Text(time.Now()); !strings.HasSuffix(body, "\nFirst step: Open the window.") {
		t.Error(body)
	}
}

func TestText(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 16, 0, 0, time.UTC)
	alert := func(status, summary string) string {
		return `{"status":"` + status + `","labels":{"cluster":"home","severity":"warning"},"annotations":{"summary":"` + summary +
			`"},"startsAt":"2026-01-01T23:10:00Z","endsAt":"2026-01-02T03:10:00Z"}`
	}
	for name, c := range map[string]struct{ in, title, body string }{
		"over": {alert("resolved", "A on home"), "Solved: A on home", "Seen from 1 January 23:10 to 03:10 (4 h)."},
		"one is over": {alert("resolved", "A") + "," + alert("firing", "B"), "home: B",
			"Seen since 1 January 23:10 (4 h).\n\nSolved:\n- home: A"},
		"two fire": {alert("firing", "A") + "," + alert("firing", "B"), "home: A (and 1 more)",
			"Seen since 1 January 23:10 (4 h).\n\nOther alerts:\n- home: B"},
		// NodeDown fires when the node has been down for 2 minutes.
		"the rule waits": {`{"status":"resolved","labels":{"alertname":"NodeDown","node":"pve3","cluster":"home"},"annotations":{"summary":"pve3 is down"},"startsAt":"2026-01-02T03:12:00Z","endsAt":"2026-01-02T03:15:00Z"}`,
			"Solved: node pve3 is back (home)", "Seen from 03:10 to 03:15 (5 min)."},
	} {
		var m Message
		if err := json.Unmarshal([]byte(`{"alerts":[`+c.in+`]}`), &m); err != nil {
			t.Fatal(err)
		}
		if title, body := m.Text(now); title != c.title || body != c.body {
			t.Errorf("%s: %q\n%q", name, title, body)
		}
	}
}

// Prometheus repeats the end of an alert for 15 minutes, and Alertmanager adds it to each message of the group.
func TestAnEndIsReportedOnce(t *testing.T) {
	var got []string
	s := relayTo(t, "generic+http://SERVER/?template=json", func(_ http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		got = append(got, string(body))
	})
	alert := func(status, node string) string {
		return `{"status":"` + status + `","labels":{"alertname":"NodeDown","node":"` + node + `"},"annotations":{"summary":"` + node + ` is down"},"startsAt":"2026-01-02T03:12:00Z","endsAt":"2026-01-02T03:15:00Z"}`
	}
	for _, alerts := range []string{
		alert("firing", "pve2"),
		alert("resolved", "pve2") + "," + alert("firing", "pve3"),
		alert("resolved", "pve2") + "," + alert("firing", "pve3"), // nothing is new
		alert("resolved", "pve2") + "," + alert("resolved", "pve3"),
		alert("resolved", "pve2") + "," + alert("resolved", "pve3"),
	} {
		if code, text := post(t, s.URL+"/0", `{"alerts":[`+alerts+`]}`); code != http.StatusOK {
			t.Fatal(code, text)
		}
	}
	all := strings.Join(got, "\n")
	if len(got) != 3 || strings.Count(all, "node pve2 is back") != 1 || strings.Count(all, "Solved: node pve3 is back") != 1 || strings.Contains(all, "more)") {
		t.Errorf("%d messages:\n%s", len(got), all)
	}
	resp, err := http.Get(s.URL + collector.PagerMessagesPath)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var sent []collector.PagerMessage
	err = json.NewDecoder(resp.Body).Decode(&sent)
	sent = slices.DeleteFunc(sent, func(m collector.PagerMessage) bool { return m.One != nil }) // the entries about single alerts
	if err != nil || len(sent) != 1 || sent[0].Alert != "NodeDown" || sent[0].At.IsZero() {
		t.Errorf("sent: %+v (%v)", sent, err)
	}
}

// An inbox counts what arrives, as a person would.
type inbox struct {
	mu   sync.Mutex
	got  []string
	fail bool
}

func (r *inbox) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fail {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	r.got = append(r.got, string(body))
}

func (r *inbox) with(text string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := 0
	for _, g := range r.got {
		if strings.Contains(g, text) {
			n++
		}
	}
	return n
}
