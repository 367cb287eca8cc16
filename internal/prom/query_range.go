package prom

import (
	"context"
	"errors"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// QueryRange evaluates an expression at each of some steps.
func (p Client) QueryRange(ctx context.Context, expr string, steps v1.Range) (model.Matrix, error) {
	prometheus, err := p.prometheus()
	if err != nil {
		return nil, err
	}
	value, _, _, err := prometheus.QueryRange(ctx, expr, steps)
	if err != nil {
		return nil, err
	}
	matrix, ok := value.(model.Matrix)
	if !ok {
		return nil, errors.New("the answer is no list of series")
	}
	return matrix, nil
}

// Cluster returns the label "cluster" of the series that the queries read. It is "" if they have none, or if the queries read all.
func (p Client) Cluster() string {
	if p.cluster == nil {
		return ""
	}
	return *p.cluster
}
