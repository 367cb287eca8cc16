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
	unread := cmp.Or(s.Failover.Nodes[node].Unread, s.Failover.Nodes[g.Node].Unread)
	if s.Failover.Nodes[g.Node].CPU.Architecture == "" { // that of an offline node follows from other answers
		unread = cmp.Or(unread, s.Failover.Unread)
	}

	if start.Unknown && unread != nil {
		return start, fmt.Errorf("cannot check whether %s can run on %s: %w", g, node, unread)
	}
	return start, nil
}
