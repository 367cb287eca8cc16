package statuspage

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
)

func TestThePageNamesTheKeysThatTheLoadedRulesLack(t *testing.T) {
	settings := normal.Settings{Path: "/etc/quorate/lab/alerts.yaml", RuleKeys: []normal.RuleKey{{Line: 3, Text: "for: 12h of StorageNearFull"}}}
	sources := collector.Sources{Normal: func() normal.Settings { return settings }}
	scraper, err := collector.NewExporter(nil, sources, collector.Options{Timeout: time.Minute, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}

	for rules, isNamed := range map[string]bool{
		"": true,
		`{"name": "quorate:alerts_file_key", "labels": {"key": "for: 12h of StorageNearFull"}}`: false,
	} {
		prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/api/v1/rules" {
				http.NotFound(w, r)
				return
			}
			fmt.Fprintf(w, `{"status": "success", "data": {"groups": [{"rules": [%s]}]}}`, rules)
		}))
		t.Cleanup(prometheus.Close)

		h, err := newHome(Config{Scraper: scraper, History: &history.Recent{Pager: prom.Direct(prometheus.URL, ""), HasOnlyToken: true}})
		if err != nil {
			t.Fatal(err)
		}
		_, read, _ := h.Prepare(nil)
		answer := httptest.NewRecorder()
		read(t.Context()).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/", nil))

		for _, text := range []string{"Not in effect", "line 3: for: 12h of StorageNearFull", "quorate connect --name lab"} {
			if strings.Contains(answer.Body.String(), text) != isNamed {
				t.Errorf("with the rules %q, the page has %q: %t", rules, text, !isNamed)
			}
		}
	}
}
