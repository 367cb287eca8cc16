package statuspage

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
)

// A slowPrometheus needs this time for each answer. It has one problem.
type slowPrometheus time.Duration

func (p slowPrometheus) RoundTrip(r *http.Request) (*http.Response, error) {
	const answer = `{"status":"success","data":{"resultType":"vector","result":[
		{"metric":{"part":"problem","alertname":"DiskFailing","severity":"warning","node":"pve2"},"value":[1,"1000"]}]}}`
	select {
	case <-time.After(time.Duration(p)):
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestThePageDoesNotWaitForASlowPager(t *testing.T) {
	const (
		maxWait = 500 * time.Millisecond
		loading = "The alerts are loading."
	)
	for delay, later := range map[time.Duration]string{1500 * time.Millisecond: "DiskFailing", time.Hour: "Unknown: its Prometheus does not answer"} {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute) // until the reads in the background have ended
			scraper, err := collector.NewExporter(nil, collector.Sources{}, collector.Options{Timeout: time.Second, Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			pager := prom.Client{Prometheus: "prometheus", HTTPClient: &http.Client{Transport: slowPrometheus(delay)}}
			h, err := newHome(Config{Scraper: scraper, History: &history.Recent{Pager: pager, MaxWait: maxWait}, Alerts: &prom.Finder{Local: pager}})
			if err != nil {
				t.Fatal(err)
			}

			openAfter := func(pause time.Duration, want, unwanted string) {
				t.Helper()
				time.Sleep(pause)
				began := time.Now()
				_, read, _ := h.Prepare(nil)
				answer := httptest.NewRecorder()
				read(t.Context()).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/", nil))
				if took := time.Since(began); took > maxWait {
					t.Errorf("with a delay of %s, the page took %s", delay, took)
				}
				if page := answer.Body.String(); !strings.Contains(page, want) || strings.Contains(page, unwanted) {
					t.Errorf("with a delay of %s and after %s, the page lacks %q, or has %q", delay, pause, want, unwanted)
				}
			}
			openAfter(0, loading, later)
			openAfter(3*time.Second, later, loading)
			openAfter(10*time.Second, later, loading)
			openAfter(time.Minute, loading, later) // an old answer does not count
		})
	}
}

func TestWithoutItsAlertsThePageIsNotGreen(t *testing.T) {
	var v view
	v.setAlertsLoading()
	if v.Worst() == cluster.OK || !strings.Contains(v.Verdict(), "not read yet") {
		t.Errorf("the headline is %q, and %s", v.Verdict(), v.Worst())
	}
}
