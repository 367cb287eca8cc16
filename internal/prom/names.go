package prom

import (
	"context"
	"sync"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/text/metricname"
)

// namesMaxAge is how long the job and metric names that were read from a Prometheus are cached.
const namesMaxAge = time.Minute

// WithBundleNames returns a Client for the user's own Prometheus, where `quorate bundle` may have given jobs and metrics other names.
// Callers write queries with the default names, and the Client translates them to the names of that Prometheus.
func (p Client) WithBundleNames() Client {
	p.names = &cachedNames{}
	return p
}

// cachedNames has the job and metric names of one Prometheus. The rules of a bundle publish them in the series metricname.NamesRecord.
type cachedNames struct {
	mu     sync.Mutex
	names  metricname.Names
	readAt time.Time
}

func (c *cachedNames) get(ctx context.Context, api v1.API) (metricname.Names, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.readAt.IsZero() && time.Since(c.readAt) < namesMaxAge {
		return c.names, nil
	}

	value, _, _, err := api.Query(ctx, metricname.NamesRecord, time.Time{})
	if err != nil {
		return metricname.Names{}, err
	}
	names := metricname.DefaultNames()
	found, _ := value.(model.Vector)
	hasNamesRecord := len(found) > 0 && found[0].Metric[model.MetricNameLabel] == metricname.NamesRecord
	if hasNamesRecord {
		if names, err = metricname.NamesOfRecord(found[0].Metric); err != nil {
			return names, err
		}
	}

	c.names = names
	c.readAt = time.Now()
	return names, nil
}

// rewriting returns an API that adapts each query to the names and the cluster of p.
func (p Client) rewriting(api v1.API) v1.API {
	if p.names == nil && p.cluster == nil {
		return api
	}
	return rewritingAPI{api, p.names, p.cluster}
}

// A rewritingAPI limits each query to one cluster, and translates its default job and metric names to those that Prometheus uses.
type rewritingAPI struct {
	v1.API
	names   *cachedNames // nil keeps the names
	cluster *string      // nil reads all clusters
}

func (r rewritingAPI) rewrite(ctx context.Context, query string) (string, error) {
	if r.cluster != nil {
		query = withClusterLabel(query, *r.cluster)
	}
	if r.names == nil {
		return query, nil
	}

	names, err := r.names.get(ctx, r.API)
	if err != nil {
		return query, err
	}
	if names.IsDefault() {
		return metricname.WithoutOtherExporters(query), nil
	}
	return names.Query(query), nil
}

// Query implements v1.API.
func (r rewritingAPI) Query(ctx context.Context, query string, at time.Time, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	query, err := r.rewrite(ctx, query)
	if err != nil {
		return nil, nil, nil, err
	}
	return r.API.Query(ctx, query, at, options...)
}

// QueryRange implements v1.API.
func (r rewritingAPI) QueryRange(ctx context.Context, query string, steps v1.Range, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	query, err := r.rewrite(ctx, query)
	if err != nil {
		return nil, nil, nil, err
	}
	return r.API.QueryRange(ctx, query, steps, options...)
}

// LabelValues implements v1.API.
func (r rewritingAPI) LabelValues(ctx context.Context, label string, selectors []string, from, to time.Time,
	options ...v1.Option) (model.LabelValues, v1.Warnings, v1.Infos, error) {
	var rewritten []string
	for _, selector := range selectors {
		selector, err := r.rewrite(ctx, selector)
		if err != nil {
			return nil, nil, nil, err
		}
		rewritten = append(rewritten, selector)
	}
	return r.API.LabelValues(ctx, label, rewritten, from, to, options...)
}
