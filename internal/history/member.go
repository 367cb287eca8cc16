package history

import (
	"context"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// A pagerAPI is the Prometheus API of one pager. It records whether its last query failed, so it is not safe for concurrent queries.
type pagerAPI struct {
	v1.API
	node    string
	timeout time.Duration // both the timeout and the interval of the probes during a query; 0 for no probes
	failed  bool          // the last query returned an error
}

// Query runs an instant query, and records whether it failed.
func (m *pagerAPI) Query(ctx context.Context, expr string, at time.Time, options ...v1.Option) (model.Value, v1.Warnings, v1.Infos, error) {
	ctx, stop := m.cancelIfSilent(ctx)
	defer stop()
	value, warnings, infos, err := m.API.Query(ctx, expr, at, options...)
	m.failed = err != nil
	return value, warnings, infos, err
}

// QueryRange runs a range query, and records whether it failed.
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

// cancelIfSilent probes the pager in the background until stop is called, and cancels the returned context if a probe fails. Without that,
// a query would hang if the pager's node loses power, because such a node does not close its connections. A timeout for the query would not
// do, because a good query may take long.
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
