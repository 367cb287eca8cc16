package operation

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// ReadStarts adds what StartOn needs for some guests and nodes. It replaces what ReadFailover has added.
func (c *Cluster) ReadStarts(ctx context.Context, s *cluster.State, guests []pve.Guest, nodes []string) error {
	return c.StateReader().ReadStarts(ctx, s, guests, nodes, forecastLimit)
}

// StartOn returns the forecast for a guest on another node. It is an error if that is unknown because a request has failed.
func StartOn(s cluster.State, g pve.Guest, node string) (cluster.StartForecast, error) {
	start := s.StartOn(g, node)
	source := s.Failover.Nodes[g.Node]
	target := s.Failover.Nodes[node]
	unread := cmp.Or(target.Unread, source.Unread)
	// The CPU architecture of an offline node is derived from other requests. If it is missing, their error is the cause.
	if source.CPU.Architecture == "" {
		unread = cmp.Or(unread, s.Failover.Unread)
	}

	if start.Unknown && unread != nil {
		return start, fmt.Errorf("cannot check whether %s can run on %s: %w", g, node, unread)
	}
	return start, nil
}
