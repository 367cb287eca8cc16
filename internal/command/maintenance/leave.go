package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// takeFromHA sets the requested HA state of the left guests to "ignored". The HA manager then drops them from its status, and neither
// moves nor restarts them (PVE::HA::Manager, manage). changed is false if HA managed none of them.
//
// The state "stopped" would keep a guest on the node too. But HA stops guests in no order and with its own timeout, and it would move a
// guest that is started before the maintenance has ended.
func (l *GuestList) takeFromHA(ctx context.Context, s cluster.State, leave []int, log *operation.EventLog) (changed bool, err error) {
	var guests []pve.Guest
	for _, g := range s.Guests {
		service, _ := s.HA.Service(g.SID())
		isStartedByHA := service.Requested == pve.HARequestStarted && service.State != pve.HAServiceError
		if g.Node == l.node && isStartedByHA && slices.Contains(leave, g.VMID) {
			guests = append(guests, g)
			l.HAIgnored = operation.Union(l.HAIgnored, []int{g.VMID})
		}
	}
	if err := l.save(ctx); err != nil {
		return false, err
	}

	for _, g := range guests {
		log.Change(l.node, fmt.Sprintf("let HA ignore %s, which stays on the node", g))
		if err := l.requestHAState(ctx, s, g, pve.HARequestIgnored); err != nil {
			return true, err
		}
	}
	return guests != nil, nil
}

// returnToHA lets HA manage the guests again that takeFromHA has taken, except those in keep. HA would move them away from a node in
// maintenance mode. A guest whose requested HA state a person has changed meanwhile keeps that state.
func (l *GuestList) returnToHA(ctx context.Context, keep []int, log *operation.EventLog) error {
	kept, due := splitIDs(l.HAIgnored, keep)
	if due == nil {
		return nil
	}

	// The wait also covers the round in which the HA manager takes the guests up, so that the next check of the cluster counts them.
	var unmanaged []int
	areManaged := func(ctx context.Context, s cluster.State) (bool, string, error) {
		unmanaged = nil
		requested := false
		for _, id := range due {
			service := operation.HAServiceOf(s.HA, id)
			if service.Requested == pve.HARequestIgnored {
				log.Change(l.node, "let HA manage "+guestNames(s, []int{id})+" again")
				if err := operation.RequestHAState(ctx, l.c.Nodes.API(s.SourceNode), service.SID, pve.HARequestStarted); err != nil {
					return false, "", err
				}
				requested = true
			} else if service.Requested == pve.HARequestStarted && !isTakenUp(s, id, service) {
				unmanaged = append(unmanaged, id)
			}
		}
		if requested {
			unmanaged = nil
			return false, "the request is made", nil
		}
		return unmanaged == nil, "not started in its status yet: " + guestNames(s, unmanaged), nil
	}

	err := l.c.ShownIn(log, l.node).WaitState(ctx, "HA to manage the guests of "+l.node, operation.PollEvery, haStateLimit, areManaged)
	switch {
	case errors.Is(err, wait.ErrTimeout) && unmanaged != nil: // the setting is restored, but HA is disarmed or has no master
		log.Warning(l.node, "", err.Error()+"; see `ha-manager status`", nil)
	case err != nil:
		return err
	}
	l.HAIgnored = kept
	return l.save(ctx)
}

// isTakenUp reports whether the HA manager knows a guest that it has ignored. If the guest runs, the manager must have noticed that too.
func isTakenUp(s cluster.State, vmid int, service pve.HAService) bool {
	g, _ := s.Guest(vmid)
	n, _ := s.Node(g.Node)
	isStarting := service.State.Phase() == pve.HAStarting || service.State == pve.HAServiceStarted && !service.Running
	isUnnoticed := n.Online && g.IsOn() && isStarting
	return service.Known && !isUnnoticed
}

// splitIDs returns the VMIDs of all that are in some, and the others.
func splitIDs(all, some []int) (in, others []int) {
	for _, id := range all {
		if slices.Contains(some, id) {
			in = append(in, id)
		} else {
			others = append(others, id)
		}
	}
	return in, others
}

// stopLeft shuts down the guests that stay on the node, in their order. notes has a sentence for each that was stopped by force.
// changed is false if none of them was running.
func (l *GuestList) stopLeft(ctx context.Context, log *operation.EventLog) (changed bool, notes []string, err error) {
	if len(l.Left)+len(l.Stopped) == 0 {
		return false, nil, nil
	}

	var running []int
	var state cluster.State
	areIdle := func(ctx context.Context, s cluster.State) (bool, string, error) {
		state = s
		guests, err := l.c.RunningOn(ctx, s.SourceNode, l.node)
		if err != nil {
			return false, "", err
		}

		running = nil
		for _, g := range guests {
			service, _ := s.HA.Service(g.SID())
			switch {
			case !l.staysOnNode(g.VMID) || s.UnderHA(g):
			case service.Known: // the LRM would start it again
				return false, "HA still manages " + g.String(), nil
			case l.isLockedByBackup(ctx, s, g):
				return false, "a backup of " + g.String() + " runs", nil
			default:
				running = append(running, g.VMID)
			}
		}
		return true, "", l.noticeReboot(ctx)
	}
	what := "the guests that stay on " + l.node + " to be ready for their stop"
	if err := l.c.ShownIn(log, l.node).WaitState(ctx, what, operation.PollEvery, backupLimit, areIdle); err != nil || running == nil {
		return false, nil, err
	}

	if err := l.keepStartOrder(ctx, state, log); err != nil {
		return true, nil, err
	}

	_, l.Left = splitIDs(l.Left, running)
	l.Off = operation.Union(l.Off, running)
	l.Stopped = operation.Union(l.Stopped, running)
	l.StoppedAt = l.c.Clock.Now().Unix()
	if err := l.save(ctx); err != nil {
		return false, nil, err
	}

	forced, err := shutdown.StopGuests(ctx, l.c, l.node, running, log)
	for _, name := range forced {
		notes = append(notes, name+" did not shut down, and was stopped by force")
	}
	return true, notes, err
}

// keepStartOrder switches off "Start at boot" for the left guests that the boot would start before a guest which comes earlier in their
// order. AfterReboot starts them in that order.
func (l *GuestList) keepStartOrder(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	isOther := func(g pve.Guest) bool { return g.Node != l.node || !l.staysOnNode(g.VMID) }
	early, err := shutdown.EarlyAtBoot(ctx, l.c.Nodes.API(s.SourceNode), slices.DeleteFunc(slices.Clone(s.Guests), isOther))
	if err != nil {
		return err
	}
	return l.keepOffAtBoot(ctx, early, "another guest has to start first", log)
}

// noticeOtherEnd is for a maintenance that is no longer requested, although the guests that it has stopped were not started. That
// happens with NoWait, or if a person has ended it with ha-manager. These guests are then treated as after an end while the node was
// offline: they still have to be started, unless they have run since.
func (l *GuestList) noticeOtherEnd() {
	if len(l.Stopped) > 0 && !l.EndedOffline {
		l.EndedOffline = true
		l.EndedAt = l.StoppedAt
	}
}
