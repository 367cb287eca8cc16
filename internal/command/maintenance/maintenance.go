package maintenance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// A Request is a request to enable or disable the maintenance mode of a node.
type Request struct {
	Node   string
	Leave  []int    // VMIDs of guests that stay on the node, unless the HA manager moves them
	Force  bool     // skip the checks of the cluster
	NoWait bool     // only request the change from the HA manager
	Accept []string // risks, see operation.Acceptable
}

// Time limits of a maintenance. The HA manager works in rounds of 10 s.
const (
	haStateLimit = 3 * time.Minute
	movesLimit   = 4 * time.Hour    // until the last guest has moved
	movesPause   = 25 * time.Second // without a migration, the HA manager has ended its migrations
)

// MayStay returns the guests of leave that the HA manager does not move.
func MayStay(rules []pve.HARule, s cluster.State, leave []int) []int {
	isMovedByHA := func(id int) bool {
		g, _ := s.Guest(id)
		return s.UnderHA(g) && migrate.Pinned(rules, s, g) == ""
	}
	return slices.DeleteFunc(slices.Clone(leave), isMovedByHA)
}

// maintenanceReasons are the reasons why a node cannot go into maintenance mode. Guests that cannot move are a reason also
// with Force. If the maintenance was requested already, the guests are moving, so the cluster is not checked.
func maintenanceReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, m Request, guests []pve.Guest, requested bool,
) (reasons operation.Reasons, err error) {
	if reasons = operation.OfflineReasons(s, m.Node); reasons != nil {
		return reasons, nil
	}
	if !m.Force && !requested {
		if reasons, err = c.LossReasons(ctx, s, m.Node, append(m.Accept, cluster.FlagsCheck)...); err != nil {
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

// MemoryReasons is a reason if the other nodes do not have the memory for all these guests.
func MemoryReasons(s cluster.State, m Request, guests []pve.Guest) operation.Reasons {
	if len(s.Homeless(s.HAGuests(m.Node), m.Node)) > 0 { // the loss of the node has that reason already
		return nil
	}
	return operation.Unaccepted(s.Memory(guests, m.Node, "stop a guest, or use --leave"), m.Accept)
}

// MoveReasons are the guests that no other node can take.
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
			reasons = append(reasons, cannotMove(g, why)...)
		}
	}
	return reasons, nil
}

// cannotMove is the reason if a guest has no other node.
func cannotMove(g pve.Guest, why string) operation.Reasons {
	return operation.Because(operation.GuestCannotMove,
		"%s cannot move: %s (use --leave %d to keep it on the node until the node shuts down)", g, why, g.VMID)
}

// stillInMaintenance adds the state of the node and the next step to an error.
func stillInMaintenance(ctx context.Context, c *operation.Cluster, m Request, err error) error {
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
	return state + ", and these guests still run on it: " + cluster.WithMemory(guests)
}
