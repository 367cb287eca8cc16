package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/prom"
)

// readOwnPrometheus reads the alerts of a cluster from the user's own Prometheus. If that Prometheus reaches none of the cluster's
// nodes, alerts can be missing. The function then returns an error together with the alerts that it has found.
func readOwnPrometheus(ctx context.Context, address, clusterName string) (*cluster.AlertState, error) {
	p, err := prom.Proxied(address, "").WithBundleNames().Problems(ctx, clusterName)
	if err != nil {
		return nil, fmt.Errorf("your Prometheus cannot be read: %w", cmp.Or(errors.Unwrap(err), err))
	}
	if len(p.Sight.Answering) == 0 {
		if len(p.Alerts) == 0 {
			p = nil
		}
		return p, errors.New("your Prometheus has no current data of this cluster: run `quorate check --prometheus URL`")
	}
	return p, nil
}
