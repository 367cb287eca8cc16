package statuspage

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/sites"
)

// summaryPage serves the headline of the status page to the other exporters of this machine.
type summaryPage struct{ home home }

func (p summaryPage) Prepare(url.Values) (string, func(context.Context) http.Handler, error) {
	h := p.home
	return "", func(ctx context.Context) http.Handler {
		awaitPager := h.pager.Refresh(ctx, 0, h.cfg.History.MaxWait, h.readPager)
		day, historyErr := h.cfg.History.Read(ctx)
		state, facts := h.cfg.Scraper.RecentState(ctx, time.Now)
		awaitPager()
		awaitsAlerts := h.addRecentPager(&state, facts)

		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			v := newView(state, facts, day, historyErr)
			v.AlertsLoading = awaitsAlerts
			v.Monitoring = h.cfg.AlertPath.Answer().Fault

			summary := sites.Summary{At: v.At, Headline: v.Headline(), Severity: v.Worst()}
			if state.Guests == nil {
				summary.Headline = "unknown, its exporter cannot read it"
				summary.Severity = cluster.Worst(summary.Severity, cluster.Unknown)
			}
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(summary) // w is a buffer
		})
	}, nil
}
