package statuspage

import (
	"context"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/source"
)

// A sharedRead is the first stage of a page whose parameters affect only the second stage. The server does not limit the first
// stage, so without a sharedRead, each request with other parameters would hold its own copy of the cluster's state.
type sharedRead[T any] struct{ calls singleflight.Group }

// do calls read once for all concurrent callers with a similar time limit. They must not change the result.
func (s *sharedRead[T]) do(ctx context.Context, read func(context.Context) T) T {
	deadline, _ := ctx.Deadline() // the server always sets one
	limit := source.StepDown(time.Until(deadline))

	shared, _, _ := s.calls.Do(limit.String(), func() (any, error) { return read(ctx), nil })
	result, _ := shared.(T)
	return result
}
