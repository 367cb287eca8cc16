package client

import (
	"bytes"
	"context"
	"fmt"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/collector"
)

func (p program) metrics(ctx context.Context) (collector.Facts, error) {
	text, err := p.send(ctx, request{path: "/metrics"})
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("its metrics: %w", err)
	}
	return families, nil
}

// AlertmanagerMetrics returns the metrics of Alertmanager about itself.
func (p Pager) AlertmanagerMetrics(ctx context.Context) (collector.Facts, error) {
	alertmanager, err := p.alertmanager(p.limits())
	if err != nil {
		return nil, err
	}
	return alertmanager.metrics(ctx)
}
