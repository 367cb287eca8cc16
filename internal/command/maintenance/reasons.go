package maintenance

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// maintenanceReasons returns the reasons why a node cannot go into maintenance mode. Force skips the checks of the cluster, but not the
// check that each guest can move. guests are those that have to move.
func maintenanceReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, m Request, guests []pve.Guest,
) (reasons operation.Reasons, err error) {
	s = s.WithoutHA(m.Leave)
	if !m.Force {
		accept := slices.Concat(m.Accept, []string{cluster.FlagsCheck}, s.MaintenanceChecks(m.Node))
		if reasons, err = c.LossReasons(ctx, s, m.Node, accept...); err != nil {
			return nil, err
		}
		reasons = append(reasons, MemoryReasons(s, m, guests)...)
	}

	var bound []int
	if !m.NoWait {
		var moves operation.Reasons
		if moves, bound, err = MoveReasons(ctx, c, s, m, guests); err != nil {
			return nil, err
		}
		reasons = append(reasons, moves...)
	}

	stay := ProposeLeave(ctx, c, s, []string{m.Node}, operation.Union(m.Leave, bound), m.Accept)
	return append(reasons, LeaveReasons(s, m.Leave, stay)...), nil
}

// MemoryReasons returns a reason if the other nodes do not have enough memory for these guests of the node.
func MemoryReasons(s cluster.State, m Request, guests []pve.Guest) operation.Reasons {
	if len(forecast.Homeless(s, s.HAGuests(m.Node), m.Node)) > 0 { // LossReasons already reports that the HA guests alone do not fit
		return nil
	}
	return operation.Unaccepted(forecast.MemoryObstacles(s, guests, m.Node, "stop a guest, or add memory"), m.Accept)
}

// MoveReasons returns a reason for each of the guests that no other node can take, and for each guest of m.Leave that could not start
// again after its stop. bound are the guests that cannot move, without those that are only locked for now.
func MoveReasons(
	ctx context.Context, c *operation.Cluster, s cluster.State, m Request, guests []pve.Guest,
) (reasons operation.Reasons, bound []int, err error) {
	targets := migrate.NewEvacuationFinder(c, s, guests...)
	for _, g := range guests {
		_, why, err := targets.Find(ctx, g, m.Accept)
		if err != nil {
			return nil, nil, err
		}
		if why == "" {
			continue
		}
		reasons = append(reasons, cannotMoveReason(g, why)...)
		if !g.Lock.IsSet() {
			bound = append(bound, g.VMID)
		}
	}

	for _, g := range s.Running(m.Node) {
		keepsOff := g.Lock.IsSet() && !g.Lock.IsOfBackup() // the stop waits for a backup
		if keepsOff && slices.Contains(m.Leave, g.VMID) {
			reasons = append(reasons, operation.UnlessAccepted(m.Accept, operation.AcceptTasks, operation.GuestLocked,
				"%s is locked (%s), and could not start again; wait until its task ends", g, g.Lock)...)
		}
	}
	return reasons, bound, nil
}

// cannotMoveReason returns the reason for a refusal because no other node can take a guest.
func cannotMoveReason(g pve.Guest, why string) operation.Reasons {
	return operation.Because(operation.GuestCannotMove, "%s cannot move: %s", g, why)
}

// ProposeLeave returns a list for --leave with which these nodes can be emptied one after the other. It has the guests in stay, and those
// that find no memory.
func ProposeLeave(ctx context.Context, c *operation.Cluster, s cluster.State, nodes []string, stay []int, accept []string) []int {
	var running []pve.Guest
	for _, node := range nodes {
		running = append(running, s.Running(node)...)
	}
	isTight := func(node string) bool { return !forecast.FitAnywhere(s, running, node) }
	if slices.Contains(accept, cluster.AcceptMemory) || !slices.ContainsFunc(nodes, isTight) {
		return stay
	}

	c.ReadFailover(ctx, &s)
	return forecast.MustStay(s, nodes, stay)
}

// LeaveReasons returns a reason that advises the list proposed, if it has guests that the user's list leave lacks.
func LeaveReasons(s cluster.State, leave, proposed []int) operation.Reasons {
	var missing []int
	var list []string
	for _, id := range proposed {
		list = append(list, strconv.Itoa(id))
		if !slices.Contains(leave, id) {
			missing = append(missing, id)
		}
	}
	if missing == nil {
		return nil
	}
	return operation.Because(operation.GuestCannotMove,
		"not all guests can move; use --leave %s to stop %s for the work, and to move the others", strings.Join(list, ","), guestNames(s, missing))
}
