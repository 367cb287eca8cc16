package chaos

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/internal/activealerts"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/operate"
)

// simulatedViews are the views of the product that runs on the model.
type simulatedViews struct{ *sequence }

func (s simulatedViews) page(ctx context.Context, n *node) (string, error) {
	pages, err := server.New(server.Config{
		Scraper:        s.targets[n.id-1].exporter.Exporter,
		History:        &history.Recent{URL: prometheusURL(), Client: s.client},
		Alerts:         &activealerts.Finder{Local: s.pager(), Expected: func() bool { return true }},
		DefaultTimeout: 10 * time.Second,
		MaxRequests:    1,
		Log:            slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return "", err
	}
	answer := httptest.NewRecorder()
	pages.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(context.WithValue(ctx, skipRanges{}, true), http.MethodGet, "/", nil))
	return answer.Body.String(), nil
}

func (s simulatedViews) status(ctx context.Context) (*operate.Status, error) {
	w := s.world
	c := &operate.Cluster{Name: clusterName, Nodes: pagerNodes{nodeSet{w}, s.sequence}, Clock: nodeSet{w}}
	for _, n := range w.members() {
		c.Names = append(c.Names, n.name)
	}
	return c.Status(ctx)
}

func (s simulatedViews) instant(ctx context.Context, expr string) (promql.Vector, error) {
	return s.prometheus.instant(ctx, expr, time.Now())
}
