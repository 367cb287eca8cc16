package collector

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

// A countingExporter has the collectors ceph, ha and disk. The value of the one series of each is the number of its runs.
type countingExporter struct {
	*Exporter
	t     *testing.T
	runs  *Family
	delay time.Duration // of each collector
}

func newCountingExporter(t *testing.T) *countingExporter {
	e := &countingExporter{t: t, runs: NewGauge("runs", "Runs of the collector.", "collector")}
	var mu sync.Mutex
	runs := map[string]float64{}

	var specs []Spec
	for _, name := range []string{"ceph", "ha", "disk"} {
		specs = append(specs, Spec{Name: name, Scope: Node, Collect: func(ctx context.Context, _ Sources, m *Metrics) error {
			select {
			case <-time.After(e.delay):
			case <-ctx.Done():
				return ctx.Err()
			}

			mu.Lock()
			defer mu.Unlock()
			runs[name]++
			m.Add(e.runs, runs[name], name)
			return nil
		}})
	}

	var err error
	if e.Exporter, err = NewExporter(specs, Sources{}, Options{Timeout: 5 * time.Second, Log: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	return e
}

func (e *countingExporter) scrape(ctx context.Context, f Filter) {
	if _, err := e.Scrape(ctx, f).Gather(); err != nil {
		e.t.Fatal(err)
	}
}

func (e *countingExporter) wantRecent(ceph, others float64) cluster.State {
	e.t.Helper()
	state, facts := e.RecentState(e.t.Context(), time.Now)
	if got, want := facts.By(e.runs.Name, "collector"), map[string]float64{"ceph": ceph, "ha": others, "disk": others}; !maps.Equal(got, want) {
		e.t.Errorf("the values are from the runs %v, want %v", got, want)
	}
	return state
}

func TestTheRecentStateJoinsTheTwoJobsOfPrometheus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newCountingExporter(t)
		e.scrape(t.Context(), Filter{Collect: []string{"ceph"}})
		time.Sleep(10 * time.Second)
		e.scrape(t.Context(), Filter{Exclude: []string{"ceph"}})
		scraped := time.Now()

		time.Sleep(5 * time.Second)
		if state := e.wantRecent(1, 1); !state.At.Equal(scraped) {
			t.Errorf("the state has the time %s, but the scrape was at %s", state.At, scraped)
		}
		time.Sleep(10 * time.Second)
		e.wantRecent(2, 1)
		time.Sleep(10 * time.Second)
		e.wantRecent(3, 2)
	})
}

func TestAScrapeOfSomeCollectorsOrWithTooLittleTimeIsNoRecentState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newCountingExporter(t)
		e.delay = 2 * time.Second
		hurried, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		e.scrape(hurried, Filter{})
		e.wantRecent(1, 1)

		time.Sleep(time.Minute)
		e.scrape(t.Context(), Filter{Exclude: []string{"disk"}})
		e.wantRecent(2, 2)
	})
}
