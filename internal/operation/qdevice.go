package operation

import (
	"context"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
)

// LocateQDevice adds two facts about the quorum device to s: the node whose failure would also take the device down, and the nodes that
// get its vote.
func (c *Cluster) LocateQDevice(ctx context.Context, s *cluster.State) {
	ctx, cancel := context.WithTimeout(ctx, forecastLimit)
	defer cancel()
	nodes.LocateQDevice(ctx, c.Nodes, s)
}
