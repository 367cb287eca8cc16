package maintenance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A Request is a request to enable or disable the maintenance mode of a node.
type Request struct {
	Node   string
	Leave  []int    // VMIDs of guests that stay on the node, unless the HA manager moves them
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

// MayStay filters leave, the guests that the user wants to keep on a node in maintenance mode. Two kinds can stay: guests without HA,
// and HA guests whose rules allow no other node. The HA manager moves all others away.
func MayStay(rules []pve.HARule, s cluster.State, leave []int) []int {
	isMovedByHA := func(id int) bool {
		g, _ := s.Guest(id)
		return s.UnderHA(g) && migrate.Pinned(rules, s, g) == ""
	}
	return slices.DeleteFunc(slices.Clone(leave), isMovedByHA)
}

// maintenanceReasons returns the reasons why a node cannot go into maintenance mode. Force skips the checks of the cluster, but not the
// check that each guest can move. If the maintenance is already requested, the guests are moving, so the node only has to be online.
func maintenanceReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, m Request, guests []pve.Guest, requested bool,
) (reasons operation.Reasons, err error) {
	if reasons = operation.OfflineReasons(s, m.Node); reasons != nil {
		return reasons, nil
	}
	if !m.Force && !requested {
		accept := slices.Concat(m.Accept, []string{cluster.FlagsCheck}, s.MaintenanceChecks(m.Node))
		if reasons, err = c.LossReasons(ctx, s, m.Node, accept...); err != nil {
			return nil, err
		}
		reasons = append(reasons, MemoryReasons(s, m, guests)...)
	}
	if m.NoWait || requested {
		return reasons, nil
	}
	moves, err := MoveReasons(ctx, c, s, m, guests)
	return append(reasons, moves...), err
}

// MemoryReasons returns a reason if the other nodes do not have enough memory for these guests of the node.
func MemoryReasons(s cluster.State, m Request, guests []pve.Guest) operation.Reasons {
	if len(forecast.Homeless(s, s.HAGuests(m.Node), m.Node)) > 0 { // LossReasons already reports that the HA guests alone do not fit
		return nil
	}
	return operation.Unaccepted(forecast.MemoryObstacles(s, guests, m.Node, "stop a guest, or use --leave"), m.Accept)
}

// MoveReasons returns a reason for each of the guests that no other node can take.
func MoveReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, m Request, guests []pve.Guest,
) (reasons operation.Reasons, err error) {
	targets := migrate.NewTargetFinder(c, s, guests...)
	for _, g := range guests {
		_, why, err := targets.Find(ctx, g, m.Accept)
		if err != nil {
			return nil, err
		}
		if why != "" {
			reasons = append(reasons, cannotMoveReason(g, why)...)
		}
	}
	return reasons, nil
}

// cannotMoveReason returns the reason for a refusal because no other node can take a guest.
func cannotMoveReason(g pve.Guest, why string) operation.Reasons {
	return operation.Because(operation.GuestCannotMove,
		"%s cannot move: %s (use --leave %d to keep it on the node until the node shuts down)", g, why, g.VMID)
}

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
