package nodes

import (
	"context"
	"slices"
)

// An OfflineError means that a call was not sent, because the cluster reports its node offline.
type OfflineError struct{ Node string }

func (e *OfflineError) Error() string { return e.Node + " is offline" }

// WithoutOffline returns a Set in which each call to one of the offline nodes fails at once with an *OfflineError.
func WithoutOffline(s Set, offline []string) Set {
	if len(offline) == 0 {
		return s
	}
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		if slices.Contains(offline, c.node) {
			return &OfflineError{c.node}
		}
		return send(ctx, c.out)
	}}
}
