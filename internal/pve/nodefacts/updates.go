package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// updates returns the fact of how many packages have an update. pvedaemon answers from a file, and reads apt's lists only after a change.
func updates() Fact[int] {
	return Fact[int]{
		Key:   keyOfUpdates,
		Name:  "the list of updates",
		Lane:  OfSystemd,
		Every: 30 * time.Minute,
		Read: func(ctx context.Context, api pve.API, node string, _ int) (int, error) {
			packages, err := pve.Read[[]struct{}](ctx, api, pve.NodePath(node, "apt/update"))
			if pve.IsKind(err, pve.Forbidden) {
				// A node checks the rights before it forwards a request, and one before 9.3 demands Sys.Modify. If the token lacks
				// Sys.Audit, the reads of the services fail too.
				return 0, &pve.Error{Kind: pve.NotImplemented, Text: err.Error()}
			}
			return len(packages), err
		},
	}
}
