package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/webpage"
)

// timeoutHeader is the header in which Prometheus sends its scrape timeout, in seconds.
const timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"

// metricsPage serves the metrics of the collectors that a request selects.
type metricsPage struct {
	cfg  Config
	only string              // the only collector of the page; "" means all
	self prometheus.Gatherer // metrics about this process; may be nil
}

func (p metricsPage) Prepare(query url.Values) (string, func(context.Context) http.Handler, error) {
	filter := collector.Filter{Collect: sortedUnique(query["collect[]"]), Exclude: sortedUnique(query["exclude[]"])}
	if p.only != "" {
		filter = collector.Filter{Collect: []string{p.only}}
	}
	if err := p.cfg.Scraper.Check(filter); err != nil {
		return "", nil, err
	}
	reduction, err := collector.ParseReduction(query.Get)
	if err != nil {
		return "", nil, err
	}

	return fmt.Sprint(filter, reduction), func(ctx context.Context) http.Handler {
		gather := mergedGatherer{p.cfg.Scraper.Scrape(ctx, filter).Reduced(ctx, reduction)}
		if p.self != nil && len(filter.Collect) == 0 {
			gather = append(gather, p.self)
		}
		return webpage.Compressed(promhttp.HandlerFor(gather, promhttp.HandlerOpts{
			ErrorHandling:      promhttp.ContinueOnError,
			ErrorLog:           webpage.ErrorLog{Log: p.cfg.Log},
			DisableCompression: true, // the wrapper around this handler compresses
		}))
	}, nil
}

func sortedUnique(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }

// timeout returns the time limit of a request: the scraper's timeout minus the offset.
func (s *Server) timeout(r *http.Request) (time.Duration, error) {
	text := r.Header.Get(timeoutHeader)
	if text == "" {
		// Subtract the offset from the default too. A request without the header then gets the same limit as one that names the default
		// timeout, and the two can share a response.
		return s.cfg.DefaultTimeout - s.cfg.Offset, nil
	}
	seconds, err := strconv.ParseFloat(text, 64)
	inRange := seconds > 0 && seconds <= time.Hour.Seconds() // false for NaN
	if err != nil || !inRange {
		return 0, fmt.Errorf("header %s: %q is not a valid number of seconds", timeoutHeader, text)
	}
	asked := time.Duration(seconds * float64(time.Second))
	// If the timeout is too short for the whole offset, keep half of the timeout.
	return max(asked-s.cfg.Offset, asked/2), nil
}

// mergedGatherer joins gatherers that have no metric name in common. It replaces prometheus.Gatherers, which would spend CPU time on
// checking and sorting each metric again.
type mergedGatherer []prometheus.Gatherer

// Gather implements prometheus.Gatherer. If a name exists twice, the first family is exported.
func (m mergedGatherer) Gather() ([]*dto.MetricFamily, error) {
	var all []*dto.MetricFamily
	var errs []error
	for _, g := range m {
		families, err := g.Gather()
		all = append(all, families...)
		errs = append(errs, err)
	}

	slices.SortStableFunc(all, func(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) })
	all = slices.CompactFunc(all, func(a, b *dto.MetricFamily) bool {
		if a.GetName() != b.GetName() {
			return false
		}
		errs = append(errs, fmt.Errorf("%s exists twice: the second is not exported", a.GetName()))
		return true
	})
	return all, errors.Join(errs...)
}
