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
			return len(packages), err
		},
	}
}
