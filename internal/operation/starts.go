package operation

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
)

// ReadStarts reads what StartOn needs to judge these guests on these nodes. It stores that in s.Failover, and so overwrites the result of
// ReadFailover.
func (c *Cluster) ReadStarts(ctx context.Context, s *cluster.State, guests []pve.Guest, nodes []string) error {
	if err := c.StateReader().ReadStarts(ctx, s, guests, nodes, forecastLimit); err != nil {
		return err
	}
	c.readRunningMachines(ctx, s, guests)
	return ctx.Err()
}

// readRunningMachines adds to s.Failover the machine versions that these guests need for a live migration.
func (c *Cluster) readRunningMachines(ctx context.Context, s *cluster.State, guests []pve.Guest) {
	if s.Failover == nil || s.IgnoresRunningMachines {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()
	s.Failover = s.Failover.WithRunningMachines(ctx, c.Nodes.API(s.SourceNode), guests)
}

// StartOn returns the forecast of whether a guest can start on another node. It also returns an error if the forecast is unknown
// because a request to the API has failed.
func StartOn(s cluster.State, g pve.Guest, node string) (forecast.Start, error) {
	start := forecast.StartOn(s, g, node)
	source := s.Failover.Nodes[g.Node]
	target := s.Failover.Nodes[node]
	unread := cmp.Or(target.Unread, source.Unread)
	// The CPU architecture of the source can be missing, for example because that node is offline. It is then taken from
	// /cluster/resources, so a failure of that request can also be the cause. Its error is in s.Failover.Unread.
	if source.CPU.Architecture == "" {
		unread = cmp.Or(unread, s.Failover.Unread)
	}

	if start.Unknown && unread != nil {
		return start, fmt.Errorf("cannot check whether %s can run on %s: %w", g, node, unread)
	}
	return start, nil
}
