package statuspage

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Config has the data sources of the pages.
type Config struct {
	Scraper *collector.Exporter
	History *history.Recent // events and charts
	Alerts  *prom.Finder    // reads the alerts of a pager; with nil, no page shows alerts
	API     pve.API         // for tasks and migrations; with nil, only this node's migrations are shown

	AlertPath *alertpath.Watch // nil if the exporter does not watch Prometheus
	Silences  *silences.Keeper // with nil, the page shows none
	HasLogin  func() bool      // reports whether requests need a login now; required if Silences is set

	Operations func(context.Context) ([]progress.Record, error) // reads the running operations; may be nil

	Sites *sites.Reader // the other clusters of this machine; may be nil

	HasLocalPager bool      // whether the exporter is set up for a pager on its own node
	Started       time.Time // start time of the exporter
	Version       string
}

// Pages are the forms in which an exporter serves its verdict.
type Pages struct {
	Home   webpage.Page // HTML for a browser
	Status webpage.Page // JSON for `quorate status`; it has user names and error texts, so serve it only to this machine
	Story  webpage.Page // JSON for the relay

	Silence http.Handler // for the forms of Home; check the login and the origin before it

	Summary webpage.Page // JSON for the other exporters of this machine
}

// New returns the pages. They read nothing before the first request.
func New(cfg Config) (Pages, error) {
	h, err := newHome(cfg)
	if err != nil {
		return Pages{}, err
	}
	return Pages{Home: h, Status: &statusPage{home: h}, Story: &storyPage{cfg: cfg}, Silence: http.HandlerFunc(h.serveSilence), Summary: summaryPage{h}}, nil
}

// readState scrapes all collectors, and adds what the pager reports.
func (c Config) readState(ctx context.Context) (cluster.State, collector.MetricSet) {
	var pager *cluster.AlertState
	var pagerErr error
	var wg sync.WaitGroup
	if c.Alerts != nil {
		wg.Go(func() { pager, pagerErr = c.Alerts.Read(ctx) })
	}
	state, facts := c.Scraper.Scrape(ctx, c.Scraper.ClusterFilter()).State(time.Now())
	wg.Wait()

	addPager(&state, facts, pager, pagerErr)
	return state, facts
}

// addPager adds a result of prom.Finder.Read to a state.
func addPager(state *cluster.State, facts collector.MetricSet, pager *cluster.AlertState, err error) {
	if pager == nil { // no alert reports the guests that the OOM killer or a failure of this node has ended
		facts.AddGuestEnds(state)
	}
	state.SetAlertState(pager)
	state.Unread[cluster.PartPager] = err
}
