package relay

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

// A storyLab is the network of the relay on pve1: its Prometheus, its receiver, and the exporters of pve1 and pve2.
type storyLab struct {
	quorate  string           // the node with quorum
	exporter http.HandlerFunc // both
	body     string           // of the last message
}

func (l *storyLab) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch req.URL.Path {
	case "/api/v1/targets":
		const target = `{"labels":{"instance":"%s:9921"},"scrapeUrl":"http://%[1]s.invalid:9921/metrics","health":"up"}`
		fmt.Fprintf(w, `{"status":"success","data":{"activeTargets":[`+target+`,%s]}}`, "pve1", fmt.Sprintf(target, "pve2"))
	case "/api/v1/query":
		result := "[]"
		if req.FormValue("query") == completeViewQuery {
			result = samples(`"instance":"`+l.quorate+`:9921"`, 1)
		}
		fmt.Fprintf(w, `{"data":{"resultType":"vector","result":%s}}`, result)
	case "/story":
		l.exporter(w, req)
	default:
		var note struct{ Message string }
		if err := json.NewDecoder(req.Body).Decode(&note); err != nil {
			return nil, err
		}
		l.body = note.Message
	}
	return w.Result(), req.Context().Err()
}

// send returns the body of the message about an alert, without its first line.
func (l *storyLab) send(t *testing.T, status, name, severity string) string {
	t.Helper()
	c := &http.Client{Transport: l}
	to := notify.ParseInstalled("generic://phone.invalid/?template=json")
	r := New(Config{Notify: to, Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: c, Exporters: c, Prometheus: "http://prometheus.invalid", Node: "pve1"})

	a := Alert{
		Status:      status,
		Labels:      map[string]string{"alertname": name, "severity": severity, "node": "pve3"},
		Annotations: map[string]string{"description": "Description.", "first_step": "Look."},
	}
	if err := r.sendAlerts(t.Context(), receiversOf(to)[0], Message{Alerts: []Alert{a}}); err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(l.body, "\n")
	return body
}

// tells answers with the exporter's name and the parameters.
func tells(explains bool) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		line := strings.TrimSpace(req.URL.Hostname() + " about " + req.FormValue("alertname") + req.FormValue("node"))
		_ = json.NewEncoder(w).Encode(verdict.Story{Lines: []string{line, "- an\neffect"}, Explains: explains}) // to memory
	}
}

func TestAMessageHasTheStoryOfTheBestExporter(t *testing.T) {
	const alone = "Description.\nFirst step: Look."
	old := func(w http.ResponseWriter, req *http.Request) { http.NotFound(w, req) }
	for _, tt := range []struct {
		name                    string
		lab                     storyLab
		status, alert, severity string
		want                    string
	}{
		{"it replaces the description", storyLab{quorate: "pve1", exporter: tells(true)}, "firing", "NodeDown", "critical",
			"\nWhat is wrong:\npve1.invalid about NodeDownpve3\n- an effect\n\nFirst step: Look."},
		{"only another node has quorum", storyLab{quorate: "pve2", exporter: tells(true)}, "firing", "NodeDown", "critical",
			"\nWhat is wrong:\npve2.invalid about NodeDownpve3\n- an effect\n\nFirst step: Look."},
		{"it has only the effects of a warning", storyLab{exporter: tells(false)}, "firing", "CephOSDDown", "warning",
			"Description.\n\nEffects:\npve1.invalid about CephOSDDownpve3\n- an effect\n\nFirst step: Look."},
		{"the end of a critical alert", storyLab{exporter: tells(false)}, "resolved", "CephIOPaused", "critical",
			"\nStill wrong:\npve1.invalid about\n- an effect"},
		{"an end without it is no all-clear", storyLab{exporter: old}, "resolved", "CephIOPaused", "critical",
			"The pager could not read whether other problems remain: run `quorate status`."},
		{"the end of a warning has none", storyLab{exporter: tells(false)}, "resolved", "CephOSDDown", "warning", ""},
		{"a test has none", storyLab{exporter: tells(true)}, "firing", "PagerTest", "critical", alone},
		{"the exporter is of an earlier version", storyLab{exporter: old}, "firing", "NodeDown", "critical", alone},
	} {
		if got := tt.lab.send(t, tt.status, tt.alert, tt.severity); got != tt.want {
			t.Errorf("%s:\n%s\nwant:\n%s", tt.name, got, tt.want)
		}
	}
}

func TestASecondMessageAboutQuorumHasOnlyTheStory(t *testing.T) {
	const description = "1 node does not answer: pve2."
	story := verdict.Story{Lines: []string{"pve1 has no quorum"}}
	for name, c := range map[string]struct {
		alert      string
		firstStart time.Time
		story      verdict.Story
		want       bool
	}{
		"the first message":   {pager.QuorumAlert, time.Time{}, story, true},
		"the second message":  {pager.QuorumAlert, endNow(), story, false},
		"no exporter answers": {pager.QuorumAlert, endNow(), verdict.Story{}, true},
		"another alert":       {"CephOSDFull", endNow(), story, true},
	} {
		a := Alert{Status: "firing", Labels: map[string]string{"alertname": c.alert}, Annotations: map[string]string{"description": description}}
		a.firstStart = c.firstStart

		if _, body := (Message{Alerts: []Alert{a}, story: c.story}).Text(endNow()); strings.Contains(body, description) != c.want {
			t.Errorf("%s: %s", name, body)
		}
	}
}

func TestASecondMessageAboutQuorumDoesNotSayWhichGuestsAResetWillStop(t *testing.T) {
	const before, guests, port = "1 node does not answer: pve2.", " That stops 1 guest: vm:100 (web.example).", " On pve1, eno1 is down."
	for _, after := range []string{"", port} {
		a := Alert{Labels: map[string]string{"alertname": pager.QuorumAlert}}
		a.Annotations = map[string]string{"description": before + guests + after}
		if got := (Message{}).description(a); got != before+guests+after {
			t.Errorf("the first message has %q", got)
		}

		a.firstStart = endNow()
		if got := (Message{}).description(a); got != before+after {
			t.Errorf("the second message has %q", got)
		}
	}
}

func TestAnExporterThatHangsDelaysAMessageByTwoSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := storyLab{exporter: func(_ http.ResponseWriter, req *http.Request) { <-req.Context().Done() }}
		began := time.Now()

		got := l.send(t, "firing", "NodeDown", "critical")
		if took := time.Since(began); got != "Description.\nFirst step: Look." || took != 2*time.Second {
			t.Errorf("after %s: %s", took, got)
		}
	})
}

func TestTheRelayLogsInToAnExporterAsPrometheusDoes(t *testing.T) {
	exporter := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if user, password, _ := req.BasicAuth(); user != secure.PagerUser || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer exporter.Close()
	password, ca := filepath.Join(t.TempDir(), "password"), filepath.Join(t.TempDir(), "ca")
	get := func() string {
		answer, err := NewExporterClient(password, ca).Get(exporter.URL)
		if err != nil {
			return "refused"
		}
		_ = answer.Body.Close() // it is empty
		return answer.Status
	}
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	withoutFiles := get()
	write(password, "secret")
	withPassword := get()
	write(ca, "a CA that has not signed its certificate")
	if got := withoutFiles + ", " + withPassword + ", " + get(); got != "401 Unauthorized, 200 OK, refused" {
		t.Error(got)
	}
}

func TestAnEndClaimsARepairOnlyWithItsProof(t *testing.T) {
	for proof, want := range map[string]string{
		samples("", 1): "Solved: guest vm:201 (wiki) runs again",
		"[]":           "Ended: the alert has ended, but no repair was seen: Guest vm:201 (wiki) does not run",
		"":             "Ended: Prometheus no longer reports this, and it may not be solved: Guest vm:201 (wiki) does not run",
	} {
		l := newEndLab(t)
		delete(l.results, guestIsBack)
		l.results[`quorate:guest_up{cluster="", id="qemu/201"} == 1`] = proof
		a := Alert{
			Status:      "resolved",
			Labels:      map[string]string{"alertname": "GuestDown", "id": "qemu/201", "name": "wiki"},
			Annotations: map[string]string{"summary": "Guest vm:201 (wiki) does not run"},
		}

		a.end = newEvidence(l.relay).endOf(t.Context(), a)
		if got, _ := (Message{Alerts: []Alert{a}}).Text(endNow()); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestAnExplainedLossOfQuorumKeepsOnlyThePortsOfItsDescription(t *testing.T) {
	const effects = "You cannot start, change or migrate guests. That stops 1 guest: vm:100 (web). "
	m := Message{story: verdict.Story{Lines: []string{"pve1 has no quorum"}, Explains: true}}
	for _, ports := range []string{"", "On pve1, eno2 has no carrier. On pve2, eno2 has no carrier. A switch has probably failed."} {
		a := Alert{Labels: map[string]string{"alertname": pager.QuorumAlert}, Annotations: map[string]string{"description": effects + ports}}
		if got := m.description(a); got != ports {
			t.Errorf("%q, want %q", got, ports)
		}
	}
}
