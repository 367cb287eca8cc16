package operation

import (
	"context"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
)

// LocateQDevice adds with which node the quorum device fails, and which nodes get its vote.
func (c *Cluster) LocateQDevice(ctx context.Context, s *cluster.State) {
	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()
	nodes.LocateQDevice(ctx, c.Nodes, s)
}
