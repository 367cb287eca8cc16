package maintenance

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
)

// A Request is a request to enable or disable the maintenance mode of a node.
type Request struct {
	Node   string
	Leave  []int    // VMIDs of guests that stay on the node, and are stopped
	Force  bool     // continue even if the cluster may lose quorum or access to data
	NoWait bool     // only request the change from the HA manager
	Accept []string // the names of risks that the user accepts, see operation.Acceptable
}

// Time limits of a maintenance. The HA manager works in rounds of 10 s.
const (
	// haStateLimit is for the HA manager to carry out a request.
	haStateLimit   = 3 * time.Minute
	movesLimit     = 4 * time.Hour    // until the last guest has moved
	movesIdleLimit = 25 * time.Second // after this time without a migration, the HA manager is assumed to start no more
)

// stillInMaintenanceError wraps an error that leaves the node in maintenance mode. It adds the current state and the next step, and reads
// that state even after an interrupt.
func stillInMaintenanceError(ctx context.Context, c *operation.Cluster, m Request, err error) error {
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	next := fmt.Sprintf("run this command again to continue, or end the maintenance with `quorate maintenance disable %s`", m.Node)
	return operation.Unfinished(err, describeMaintenance(ctx, c, m), next)
}

// describeMaintenance returns the current state of a node in maintenance mode, with as many details as can be read.
func describeMaintenance(ctx context.Context, c *operation.Cluster, m Request) string {
	state := m.Node + " is in maintenance mode"
	s, err := c.ReadState(ctx)
	if err != nil {
		return state
	}
	if n, _ := s.Node(m.Node); !n.Online {
		return m.Node + " is offline, and its maintenance mode is still requested"
	}

	guests, err := LeavingGuests(ctx, c, s, m)
	if err != nil || len(guests) == 0 {
		return state
	}
	return state + ", and these guests still run on it: " + forecast.WithMemory(guests)
}
