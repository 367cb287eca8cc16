package prom

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/text/promtext"
)

func (p program) metrics(ctx context.Context) (collector.MetricSet, error) {
	text, err := p.send(ctx, request{path: "/metrics"})
	if err != nil {
		return nil, err
	}
	families, err := promtext.Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("its metrics: %w", err)
	}
	return families, nil
}

// AlertmanagerMetrics returns the metrics of Alertmanager about itself.
func (p Client) AlertmanagerMetrics(ctx context.Context) (collector.MetricSet, error) {
	alertmanager, err := p.alertmanager(p.limits())
	if err != nil {
		return nil, err
	}
	return alertmanager.metrics(ctx)
}
