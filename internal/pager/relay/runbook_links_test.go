package relay

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/notify"
)

func TestTheLinkOfAMessageLeadsToANodeThatRuns(t *testing.T) {
	at := func(node int) string { return fmt.Sprintf("https://192.0.2.%d:9921/runbooks/NodeDown", node) }
	for _, tt := range []struct{ name, health, lost, link, want string }{
		{"another node is lost", "up up down", "pve3", at(1), at(1)},
		{"the node of the pager is cut off", "up up down", "pve1", at(1), at(2)},
		{"its exporter is down, and the lost node still answers", "down up up", "pve3", at(1), at(2)},
		{"no exporter answers", "down down down", "pve3", at(1), at(1)},
		{"a rule of the user that links to the source", "up up down", "pve3", manual.SourceURL + "runbooks/NodeDown.md", at(1)},
		{"a link of the user", "down up up", "pve3", "https://wiki.example/runbooks/NodeDown", "https://wiki.example/runbooks/NodeDown"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const target = `{"labels":{"instance":"pve%d:9921"},"scrapeUrl":"https://192.0.2.%[1]d:9921/metrics?copies=3","health":%q},`
			targets := ""
			for i, health := range strings.Fields(tt.health) {
				targets += fmt.Sprintf(target, i+1, health)
			}
			targets += `{"labels":{"instance":"pve1"},"scrapeUrl":"http://127.0.0.1:9925/metrics","health":"up"}`
			var sent struct{ Message string }
			mux := http.NewServeMux()
			mux.HandleFunc("/api/v1/targets", func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprintf(w, `{"status":"success","data":{"activeTargets":[%s]}}`, targets)
			})
			mux.HandleFunc("/hook", func(_ http.ResponseWriter, req *http.Request) {
				if err := json.NewDecoder(req.Body).Decode(&sent); err != nil {
					t.Error(err)
				}
			})
			server := httptest.NewServer(mux)
			defer server.Close()
			to, err := notify.ParseNotify("generic+" + server.URL + "/hook?template=json")
			if err != nil {
				t.Fatal(err)
			}
			r := New(Config{Notify: to, Now: endNow, Log: slog.New(slog.DiscardHandler), Client: server.Client(), Prometheus: server.URL, Node: "pve1"})
			a := Alert{
				Status:      "firing",
				Labels:      map[string]string{"alertname": "NodeDown", "node": tt.lost},
				Annotations: map[string]string{"runbook_url": tt.link},
			}
			err = r.sendAlerts(t.Context(), receiversOf(to)[0], Message{Alerts: []Alert{a}})
			if err != nil || !strings.HasSuffix(strings.TrimSpace(sent.Message), "Runbook: "+tt.want) {
				t.Errorf("%v\n%s", err, sent.Message)
			}
		})
	}
}

// After a reset, no webhook has the end of an alert. The relay makes it from its log of sent messages.
func TestAnEndAfterAResetHasALinkAndADuration(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const target = `{"labels":{"instance":"pve1:9921"},"scrapeUrl":"https://192.0.2.1:9921/metrics","health":"up"}`
		fmt.Fprintf(w, `{"status":"success","data":{"activeTargets":[%s]}}`, target)
	}))
	defer server.Close()

	start := time.Date(2026, 3, 1, 3, 15, 0, 0, time.UTC)
	sent := Alert{
		Status:      "firing",
		Labels:      map[string]string{"alertname": "ClusterQuorumLost"},
		Annotations: map[string]string{runbookAnnotation: "https://192.0.2.1:9921/runbooks/ClusterQuorumLost"},
		StartsAt:    start,
	}
	r := New(Config{Prometheus: server.URL, Client: server.Client(), Now: endNow})
	end := newEvidence(r).missingEnd(t.Context(), newSentRecord(receiver{}, sent, start))
	_, body := Message{Alerts: r.withLiveLinks(t.Context(), end)}.Text(start.Add(5 * time.Minute))

	const want = "It was seen at 03:15, and ended within 5 min.\nHistory: https://192.0.2.1:9921/#history"
	if body != want {
		t.Errorf("got:\n%s\nwant:\n%s", body, want)
	}
}
