package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// LeavingGuests returns the guests that run on the node of the request now, except those in m.Leave.
func LeavingGuests(ctx context.Context, c *operation.Cluster, s cluster.State, m Request) ([]pve.Guest, error) {
	guests, err := c.RunningOn(ctx, s.SourceNode, m.Node)
	return slices.DeleteFunc(guests, func(g pve.Guest) bool { return slices.Contains(m.Leave, g.VMID) }), err
}

// evacuate waits until no guest runs on a node in maintenance mode, except those in m.Leave. It migrates the guests without HA itself,
// one after the other. The argument all has the guests that had to move at the start. The result has their new nodes.
func evacuate(
	ctx context.Context, c *operation.Cluster, reader string, m Request, all []pve.Guest, log *operation.EventLog,
) (moved []MovedGuest, err error) {
	began := c.Clock.Now()
	watch := watchMoves(ctx, c, reader, log, func(t pve.Task) bool { return t.Node == m.Node })
	tries := map[int]int{} // migrations that this run has started, by VMID
	shownCount := -1       // guests that had moved at the last progress event

	// moveNext is one round of the wait. It migrates at most one guest without HA, and reports whether the node is empty.
	moveNext := func(ctx context.Context, s cluster.State) (bool, string, error) {
		if n, _ := s.Node(m.Node); !n.Online {
			return false, "", wentOfflineError(m.Node)
		}
		guests, err := LeavingGuests(ctx, c, s, m)
		if err != nil {
			return false, "", err
		}

		gone := max(len(all)-len(guests), 0)
		log.Percent = 100 * gone / max(len(all), 1)
		state := fmt.Sprintf("%d of %d guests moved after %s", gone, len(all), c.Clock.Now().Sub(began).Round(time.Second))
		if gone != shownCount {
			log.Progress(m.Node, state)
			shownCount = gone
		}

		// If memory is short, the order decides whether all guests fit: first those of the HA manager, and then the largest.
		isTight := !forecast.FitAnywhere(s, guests, m.Node)
		if isTight {
			slices.SortStableFunc(guests, func(a, b pve.Guest) int { return cmp.Compare(b.MemoryNeeded(), a.MemoryNeeded()) })
		}

		pending := busyServices(s, m)
		waitsForHA := isTight && len(pending) > 0
		for _, g := range guests {
			switch {
			case s.UnderHA(g): // the HA manager moves the guest
			case waitsForHA:
			case g.Lock.IsOfMigration(): // an interrupted run has started this migration
				pending = append(pending, g.String()+" is locked for a migration")
			default:
				err := moveAway(ctx, c, s, g, m.Accept, watch)
				tries[g.VMID]++
				wouldRetry := operation.Passing(err) && ctx.Err() == nil
				if wouldRetry && tries[g.VMID] >= maxFailures {
					// The new error does not wrap err, so it is not temporary and ends the wait.
					err = fmt.Errorf("the migration of %s has failed %d times: %s", g, maxFailures, err.Error())
				}
				return false, "", err
			}
		}

		if len(guests)+len(pending) > 0 {
			waiting := cmp.Or(strings.Join(pending, ", "), forecast.WithMemory(guests))
			return false, waiting + "; " + state, watch.check(ctx, s, "still on the node: "+waiting)
		}

		watch.report(ctx, s)
		for _, g := range all {
			if now, ok := s.Guest(g.VMID); ok {
				moved = append(moved, MovedGuest{Guest: g.SID(), Node: now.Node})
			}
		}
		return true, "", nil
	}

	err = c.ShownIn(log, m.Node).WaitState(ctx, "guests to leave "+m.Node, operation.PollEvery, movesLimit, moveNext)
	return moved, err
}

// moveAway migrates a guest to the node that fits best.
func moveAway(ctx context.Context, c *operation.Cluster, s cluster.State, g pve.Guest, accept []string, watch *moveWatch) error {
	target, why, err := migrate.FindTarget(ctx, c, s, g, accept)
	if err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("%s cannot move: %s", g, why)
	}
	return operation.Within(ctx, movesLimit, func(ctx context.Context) error {
		move := migrate.Move{VMID: g.VMID, Target: target, Accept: accept}
		// The HA manager migrates other guests at the same time, so show the progress of all migrations, not only of this one.
		_, err := migrate.RunWithProgress(ctx, c, move, func(ctx context.Context, _ string, _ operation.TaskStatus, _ pve.Guest) {
			watch.report(ctx, s)
		})
		return err
	})
}
