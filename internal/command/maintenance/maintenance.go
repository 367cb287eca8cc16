package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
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
	return slices.DeleteFunc(slices.Clone(leave), func(id int) bool {
		g, _ := s.Guest(id)
		return s.UnderHA(g) && migrate.Pinned(rules, s, g) == ""
	})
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
	state := m.Node + " is in maintenance mode"
	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	if s, serr := c.ReadState(ctx); serr == nil {
		if n, _ := s.Node(m.Node); !n.Online {
			state = m.Node + " is offline, and its maintenance mode is still requested"
		} else if guests, gerr := LeavingGuests(ctx, c, s, m); gerr == nil && len(guests) > 0 {
			state += ", and these guests still run on it: " + cluster.WithMemory(guests)
		}
	}
	return operation.Unfinished(err, state,
		fmt.Sprintf("run this command again to continue, or end the maintenance with `quorate maintenance disable %s`", m.Node))
}

// Disable ends the maintenance mode of a node, and waits until the HA manager has moved its guests back. Guests
// without HA do not move back. It starts the guests that stayed on the node and that its reboot has stopped.
func Disable(ctx context.Context, c *operation.Cluster, m Request) (*Report, error) {
	what := "end the maintenance of " + m.Node
	byPerson := c.Unguarded == nil // a rolling update has the lock already
	c, s, unlock, err := Begin(ctx, c, "maintenance disable "+m.Node, what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	began := c.Clock.Now()
	r := &Report{Cluster: c.Name, Node: m.Node, guests: s.Guests}
	manager, err := ReadHAManager(ctx, c, s.Reader)
	if err != nil {
		return nil, err
	}

	var away []string       // HA guests that the maintenance has moved away
	var started []pve.Guest // those that have to run
	for _, v := range s.HA.Services {
		if manager.Services[v.SID].Home == m.Node {
			away = append(away, v.SID)
		}
	}
	for _, g := range s.Guests {
		if g.IsOn() && slices.Contains(away, g.SID()) {
			started = append(started, g)
		}
	}

	n, exists := s.Node(m.Node)
	if !exists || !n.Online && !m.Force {
		return nil, operation.Refuse(what, operation.OfflineReasons(s, m.Node))
	}

	list, err := ReadGuestList(ctx, c, m.Node)
	if err != nil {
		return nil, err
	}
	if byPerson {
		takeFromUpdate(ctx, c, s, m.Node)
	}
	if !n.Online {
		if err := list.disableOffline(ctx, s, manager.Requested(m.Node), r); err != nil {
			return nil, operation.Unfinished(err, m.Node+" is offline, and its maintenance mode can still be requested", operation.RunAgain)
		}
		return r, nil
	}

	log := c.Log("maintenance")
	if !manager.Requested(m.Node) && n.HA != pve.HANodeMaintenance && away == nil && !list.EndedOffline {
		// An interrupted run can have left the list. If other means have ended the maintenance, no guest is started any more.
		r.Changed = len(list.Describe(s)) > 0
		if err := list.restoreSettings(ctx, s, log); err != nil {
			return nil, err
		}
		// The HA manager forgets that a guest has left for a maintenance when it begins to move it back.
		arrives := func(v pve.HAService) bool { return v.Target == m.Node }
		if !m.NoWait && slices.ContainsFunc(s.HA.Services, arrives) {
			if err := WaitReturn(ctx, c, movesLimit); err != nil {
				return nil, guestsNotBack(err, m.Node)
			}
		}
		if r.NotRunning, err = list.finish(ctx); err != nil {
			return nil, err
		}
		if list.repaired {
			r.completed(c.Clock.Now().Sub(began))
		}
		return r, nil
	}

	r.Changed = true
	if r.Stay, err = list.dropStarted(ctx, s); err != nil {
		return nil, err
	}
	if !m.NoWait {
		if _, err := list.removeStaleLocks(ctx, s, log); err != nil {
			return nil, stillInMaintenance(ctx, c, m, err)
		}
		if err := list.AfterReboot(ctx, s, log); err != nil {
			return nil, stillInMaintenance(ctx, c, m, err)
		}
		if err := list.rememberReturn(ctx, s, started); err != nil {
			return nil, stillInMaintenance(ctx, c, m, err)
		}
	}

	if manager.Requested(m.Node) {
		log.Change(m.Node, "end the maintenance mode")
		if err := setMaintenance(ctx, c, s, m.Node, false); err != nil {
			return nil, err
		}
	}

	r.Stay = append(r.Stay, "guests that are not under HA do not move back")
	if m.NoWait {
		r.Stay = append(r.Stay, list.Describe(s)...)
		if len(list.Left)+len(list.Off) > 0 {
			r.Stay = append(r.Stay, "with --no-wait, the guests that stayed on the node are not started")
		}
		return r, nil
	}

	watch := watchMoves(ctx, c, s.Reader, log, func(t pve.Task) bool {
		return slices.ContainsFunc(away, func(sid string) bool {
			id, _ := pve.ParseGuestID(sid)
			return strconv.Itoa(id.VMID) == string(t.ID)
		})
	})
	var stay []string
	err = waitHAState(ctx, c, m.Node, pve.HANodeOnline, log)
	if err == nil {
		reported := -1 // guests that are back
		err = waitReturn(ctx, c, movesLimit, watch, func(s cluster.State) {
			r.Moved = nil
			stay = nil
			for _, sid := range away {
				v, _ := s.HA.Service(sid)
				if v.Node != m.Node {
					stay = append(stay, fmt.Sprintf("%s stays on %s: the HA manager did not move it back", named(s.Guests, sid), v.Node))
				} else if v.State == pve.HAServiceStarted {
					r.Moved = append(r.Moved, MovedGuest{Guest: sid, Node: v.Node})
				}
			}
			log.Percent = 100 * len(r.Moved) / max(len(away), 1)
			if len(r.Moved) != reported {
				reported = len(r.Moved)
				log.Progress(m.Node, fmt.Sprintf("%d of %d HA guests moved back", reported, len(away)))
			}
		})
	}
	if err == nil {
		r.NotRunning, err = list.finish(ctx)
	}
	if err != nil {
		return nil, guestsNotBack(err, m.Node)
	}

	r.Stay = append(r.Stay, stay...)
	r.completed(c.Clock.Now().Sub(began))
	return r, nil
}

// guestsNotBack adds the state and the next step to an error after the end of the maintenance mode.
func guestsNotBack(err error, node string) error {
	return operation.Unfinished(err, node+" is no longer in maintenance mode", "run this command again to wait until its HA guests are back")
}
