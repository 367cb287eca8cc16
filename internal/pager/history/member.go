package history

import (
	"context"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// A pagerAPI is one of the pagers of a read. It takes one query at a time.
type pagerAPI struct {
	v1.API
	node    string
	timeout time.Duration // of a probe, and between two; 0 for no probes
	failed  bool          // in its last query
}

// Query is that of the API, and records a failure.
func (m *pagerAPI) Query(ctx context.Context, expr string, at time.Time, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	ctx, stop := m.cancelIfSilent(ctx)
	defer stop()
	value, warnings, infos, err := m.API.Query(ctx, expr, at, options...)
	m.failed = err != nil
	return value, warnings, infos, err
}

// QueryRange is that of the API, and records a failure.
func (m *pagerAPI) QueryRange(ctx context.Context, expr string, steps v1.Range, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	ctx, stop := m.cancelIfSilent(ctx)
	defer stop()
	value, warnings, infos, err := m.API.QueryRange(ctx, expr, steps, options...)
	m.failed = err != nil
	return value, warnings, infos, err
}

// probe checks that the pager answers.
func (m *pagerAPI) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	_, _, _, err := m.API.Query(ctx, "vector(1)", time.Now())
	return err
}

// cancelIfSilent returns a context that ends when a probe fails. A query may take long, and a node without power closes no connection.
func (m *pagerAPI) cancelIfSilent(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.Tick(m.timeout):
				if err := m.probe(ctx); err != nil {
					cancel(err)
				}
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}
