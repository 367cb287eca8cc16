package chaos

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
)

// ownExporterID is that of the exporter whose page a test opens.
const ownExporterID = 4711

// An ownPrometheus answers as the Prometheus of a user who has the core. It lists the rules, but none of their alerts.
type ownPrometheus struct {
	queries network
	rules   []*coreRule
}

// newOwnPrometheus adds what else such a Prometheus can have: a second cluster with the same IDs, whose guests are off all the time, and
// the job of another exporter.
func newOwnPrometheus(w *world, core *coreWatch) ownPrometheus {
	add := func(value float64, name, cluster, job string, more ...string) {
		l := labels.FromStrings(append(more, model.MetricNameLabel, name, "cluster", cluster, "job", job, "instance", "elsewhere")...)
		store := core.engine.store
		store.write(store.get(l, usualInterval.Milliseconds()), w.origin.UnixMilli(), value)
	}
	add(ownExporterID, prom.ExporterIDMetric, clusterName, "quorate")
	add(ownExporterID+1, prom.ExporterIDMetric, "other", "quorate")
	add(1, "quorate_source_up", "other", "quorate", "source", "pve")
	add(0.99, "pve_cpu_usage_ratio", "other", "quorate", "id", "node/pve1")
	add(0.99, "pve_cpu_usage_ratio", clusterName, "pve-exporter", "id", "node/pve1")
	for _, job := range []string{"quorate", "proxmox"} { // the nodes of the model report no CPU
		add(0.25, "pve_cpu_usage_ratio", clusterName, job, "id", "node/pve1")
	}
	for _, g := range w.guests {
		add(float64(w.origin.Unix()), "quorate_guest_off_timestamp_seconds", "other", "quorate", "id", g.id(), "name", g.name, "cause", "ended")
	}

	m := &monitor{sequence: &sequence{world: w}, prometheus: &prometheus{engine: core.engine}}
	return ownPrometheus{queries: network{m}, rules: core.rules}
}

func (p ownPrometheus) RoundTrip(req *http.Request) (*http.Response, error) {
	var text []byte
	var err error
	if req.URL.Path == "/api/v1/rules" {
		text, err = p.listRules()
	} else {
		text, err = p.query(req)
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(text))}, err
}

func (p ownPrometheus) query(req *http.Request) ([]byte, error) {
	answer, err := p.queries.answer(req)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

func (p ownPrometheus) listRules() ([]byte, error) {
	var rules []object
	for _, r := range p.rules {
		rules = append(rules, object{"type": v1.RuleTypeAlerting, "name": r.Alert, "labels": r.Labels})
	}
	return json.Marshal(object{"status": "success", "data": object{"groups": []object{{"rules": rules}}}})
}

// connect sets what --web.prometheus-url sets.
func (p ownPrometheus) connect(config *server.Config, hasOnlyToken bool) {
	pager := prom.Client{Prometheus: "localhost:9090", HTTPClient: &http.Client{Transport: p}}.WithBundleNames()
	config.History = &history.Recent{Pager: pager, ExporterID: ownExporterID, HasOnlyToken: hasOnlyToken}
	if !hasOnlyToken {
		config.Alerts = &prom.Finder{Local: pager, Expected: func() bool { return true }}
	}
}

// wholePage returns the status page with its history.
func wholePage(t *testing.T, config server.Config) string {
	t.Helper()
	config.DefaultTimeout = 10 * time.Second
	config.MaxRequests = 1
	config.Log = slog.New(slog.DiscardHandler)
	pages, err := server.New(config)
	if err != nil {
		t.Fatal(err)
	}

	answer := httptest.NewRecorder()
	pages.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
	return answer.Body.String()
}

// A historyLine is an event as a reader of the page sees it.
type historyLine struct {
	clock  string // such as 02:13
	lasted time.Duration
	lasts  bool
	text   string
}

var (
	historyTab  = regexp.MustCompile(`(?s)<section id="history".*?</section>`)
	historyRow  = regexp.MustCompile(`(?s)<tr><td[^>]*><a[^>]*>(?:\w+ )?(\S+)</a></td><td[^>]*>[^<]*</td><td[^>]*>([^<]*)</td>.*?<td[^>]*>(?:<details[^>]*><summary>)?([^<]*)(?:</td></tr>| <small>)`)
	foldedEvent = regexp.MustCompile(`<div>(?:\w+ )?(\d\d:\d\d) (?:\((\d[^)]*)\) )?(.*?)</div>`)
)

// historyLines returns the rows of the tab History, and then their effects.
func historyLines(t *testing.T, page string) (all []historyLine) {
	t.Helper()
	tab := historyTab.FindString(page)
	for _, found := range append(historyRow.FindAllStringSubmatch(tab, -1), foldedEvent.FindAllStringSubmatch(tab, -1)...) {
		line := historyLine{clock: found[1], text: html.UnescapeString(found[3])}
		var duration string
		duration, line.lasts = strings.CutSuffix(found[2], " …")
		if duration != "" {
			var err error
			if line.lasted, err = time.ParseDuration(strings.ReplaceAll(duration, " ", "")); err != nil {
				t.Fatal(err)
			}
		}
		all = append(all, line)
	}
	return all
}
