package history

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// A catalog has the names under which one Prometheus has stored the series of the exporters in a period. A bundle can have given them a
// prefix, and their job can have any name.
type catalog struct {
	metrics model.LabelValues
	jobs    string // a label matcher
}

// readCatalog is cheap for any period, because Prometheus answers from the index of its blocks.
func readCatalog(ctx context.Context, api v1.API, from, to time.Time) (catalog, error) {
	metrics, _, _, err := api.LabelValues(ctx, model.MetricNameLabel, nil, from, to)
	if err != nil {
		return catalog{}, fmt.Errorf("query Prometheus: %w", err)
	}
	jobs, _, _, err := api.LabelValues(ctx, model.JobLabel, []string{coreSources}, from, to)
	if err != nil {
		return catalog{}, fmt.Errorf("query Prometheus: %w", err)
	}

	var names []string
	for _, job := range jobs {
		names = append(names, string(job))
	}
	return catalog{metrics: metrics, jobs: oneOf(model.JobLabel, names...)}, nil
}

// oneOf returns a label matcher for some values.
func oneOf(label string, values ...string) string {
	var patterns []string
	for _, v := range values {
		patterns = append(patterns, regexp.QuoteMeta(v))
	}
	return fmt.Sprintf("%s=~%q", label, strings.Join(patterns, "|"))
}

// selectors returns a selector for each name of a metric, and at least one. They read no other exporter. matchers may be "".
//
// One selector for all names would not do: a function drops the name, and Prometheus then refuses the series from before and after a
// change of the prefix as duplicates.
func (c catalog) selectors(metric, matchers string) (all []string) {
	add := func(name string) {
		all = append(all, strings.TrimSuffix(fmt.Sprintf("{__name__=%q, %s, %s", name, c.jobs, matchers), ", ")+"}")
	}

	for _, name := range c.metrics {
		if strings.HasSuffix(string(name), metric) {
			add(string(name))
		}
	}
	if all == nil {
		add(metric)
	}
	return all
}

// forEach returns the union of an expression over some selectors. SERIES stands for the selector.
func forEach(selectors []string, expr string) string {
	var all []string
	for _, s := range selectors {
		all = append(all, strings.ReplaceAll(expr, "SERIES", s))
	}
	return "(" + strings.Join(all, " or ") + ")"
}
