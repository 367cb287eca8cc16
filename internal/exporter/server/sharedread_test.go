package server

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/statuspage"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/source"
)

// slowScraper returns a scraper that needs a second, and counts its scrapes.
func slowScraper(t *testing.T, scrapes *atomic.Int64) *collector.Exporter {
	slow := collector.Spec{Name: "ceph", Collect: func(context.Context, collector.Sources, *collector.Metrics) error {
		time.Sleep(time.Second)
		return nil
	}}
	count := func() source.Status {
		scrapes.Add(1)
		return source.Status{}
	}

	e, err := collector.NewExporter([]collector.Spec{slow}, collector.Sources{}, collector.Options{
		Clusters: collector.ScopeAll,
		Statuses: map[string][]func() source.Status{"ceph": {count}},
		Timeout:  3 * time.Second,
		Log:      slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestRequestsWithDifferentParametersShareOneState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var scrapes atomic.Int64
		pages, err := statuspage.New(statuspage.Config{Scraper: slowScraper(t, &scrapes)})
		if err != nil {
			t.Fatal(err)
		}

		for _, c := range []struct {
			path string
			page webpage.Page
			want int
		}{
			{"/story?node=", pages.Story, http.StatusOK},
			{"/-/status?accept=", pages.Status, http.StatusServiceUnavailable}, // it needs more collectors
		} {
			h := (&Server{writing: make(chan struct{}, 8)}).share(c.page)
			time.Sleep(time.Minute) // the last result of the collector expires

			var requests sync.WaitGroup
			for i := range 200 {
				requests.Go(func() {
					if code, body := ask(t.Context(), h, fmt.Sprint(c.path, i), "10"); code != c.want {
						t.Errorf("%s: status %d: %s", c.path, code, body)
					}
				})
			}
			requests.Wait()
			ask(t.Context(), h, c.path, "10")

			if n := scrapes.Swap(0); n != 2 {
				t.Errorf("%s: %d scrapes, want one for the concurrent requests and one for the later request", c.path, n)
			}
		}
	})
}
