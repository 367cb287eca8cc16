package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// backupLimit is how long the start of a stranded guest waits for its backup.
const backupLimit = 30 * time.Minute

// waitRunning waits until these guests run, and returns a sentence for each that does not. A guest that a failed move has left off is
// stranded, and waitRunning first tries once to start it. Afterwards, Moving has only the guests that are still stranded, so that the
// next run tries them again.
func (l *GuestList) waitRunning(ctx context.Context, vmids []int) ([]string, error) {
	if err := l.endHAReset(ctx); err != nil {
		return nil, l.afterFailedHAReset(ctx, err)
	}

	s, stranded, err := l.stranded(ctx)
	if err != nil {
		return nil, err
	}

	var tried []int
	backupDeadline := l.c.Clock.Now().Add(backupLimit)
	for {
		for _, id := range stranded {
			if slices.Contains(tried, id) {
				continue
			}
			// Each guest gets only one start, and that start would fail while a backup locks the guest.
			if g, _ := s.Guest(id); l.c.Clock.Now().Before(backupDeadline) && l.isLockedByBackup(ctx, s, g) {
				l.c.Log("maintenance").Progress(g.Node, wait.Line("the backup of "+g.String()+" to end", "the guest starts after it"))
				continue
			}
			tried = append(tried, id)
			if err := l.restart(ctx, s, id); err != nil {
				return nil, err
			}
		}

		sentences, err := operation.WaitRunning(ctx, l.c, vmids)
		if err != nil {
			return nil, err
		}
		if len(sentences) == 0 {
			l.Moving = nil
			return nil, nil
		}

		// HA can have given up on more guests during the wait. They get their start in the next round.
		if s, stranded, err = l.stranded(ctx); err != nil {
			return nil, err
		}
		isUntried := func(id int) bool { return !slices.Contains(tried, id) }
		if !slices.ContainsFunc(stranded, isUntried) {
			l.Moving = stranded
			return sentences, nil
		}
	}
}

// isLockedByBackup reports whether a guest has the lock of a backup that may still run.
func (l *GuestList) isLockedByBackup(ctx context.Context, s cluster.State, g pve.Guest) bool {
	if n, _ := s.Node(g.Node); !n.Online || !g.Lock.IsOfBackup() {
		return false
	}
	tasks, err := l.c.ClusterTasks(ctx, s.SourceNode)
	isRunningBackup := func(t pve.Task) bool { return t.Node == g.Node && t.Type == pve.TaskBackup && t.Runs() }
	return err != nil || slices.ContainsFunc(tasks, isRunningBackup)
}

// StrandedGuests returns the guests that are still off because the maintenance of any node has failed to move them.
// unchecked has a sentence for each node whose list cannot be read.
func StrandedGuests(ctx context.Context, c *operation.Cluster) (vmids []int, unchecked []string, err error) {
	for _, node := range c.Names {
		l, err := ReadGuestList(ctx, c, node)
		if err != nil {
			unchecked = append(unchecked, fmt.Sprintf("cannot check whether an earlier maintenance of %s left guests off: %v", node, err))
			continue
		}
		_, stranded, err := l.stranded(ctx)
		if err != nil {
			return nil, nil, err
		}
		vmids = operation.Union(vmids, stranded)
	}
	return vmids, unchecked, ctx.Err()
}

// stranded returns the guests of Moving that are off because of a fault, and not because a person has stopped them. It also returns
// the state of the cluster that it has read. If Moving is empty, it reads nothing, and returns the zero state.
func (l *GuestList) stranded(ctx context.Context) (s cluster.State, vmids []int, err error) {
	if len(l.Moving) == 0 {
		return s, nil, nil
	}

	read := func(ctx context.Context, now cluster.State) (bool, string, error) {
		s = now
		vmids = nil
		running, err := operation.InUseOf(ctx, l.c, s, l.Moving)
		if err != nil {
			return false, "", err
		}
		tasks, err := l.c.ClusterTasks(ctx, s.SourceNode)
		if err != nil {
			return false, "", err
		}

		for _, g := range s.Guests {
			if slices.Contains(running, g.VMID) || !slices.Contains(l.Moving, g.VMID) {
				continue
			}
			stranded, err := l.isStranded(ctx, s, tasks, g)
			if err != nil {
				return false, "", err
			}
			if stranded {
				vmids = append(vmids, g.VMID)
			}
		}
		return true, "", nil
	}

	err = l.c.WaitState(ctx, "the state of the guests that have moved", operation.PollEvery, haStateLimit, read)
	return s, vmids, err
}

// isStranded reports whether a guest is off because of its move. For an HA guest, that is the HA state "error". For a container without
// HA, it is a migration that has stopped the container and then failed.
func (l *GuestList) isStranded(ctx context.Context, s cluster.State, tasks []pve.Task, g pve.Guest) (bool, error) {
	if s.UnderHA(g) {
		v, _ := s.HA.Service(g.SID())
		return v.State == pve.HAServiceError && v.Requested == pve.HARequestStarted, nil
	}
	if g.Kind != "lxc" { // a VM is never started again, because its memory can be on the other node
		return false, nil
	}
	migration, off := offSinceFailedMigration(tasks, g.VMID)
	if !off || migration.Node != l.node { // a migration from another node does not belong to this maintenance
		return false, nil
	}
	if n, _ := s.Node(g.Node); !n.Online {
		return true, nil
	}
	// tasks can lack a later start, because /cluster/tasks has only the newest tasks of each node. So ask the node itself.
	ran, err := l.canHaveRun(ctx, s, g, int64(migration.StartTime.V))
	return !ran, err
}

// offSinceFailedMigration reports whether the last migration of a guest has failed, and no task has started or stopped the guest since.
// tasks must be sorted with the newest first.
func offSinceFailedMigration(tasks []pve.Task, vmid int) (migration pve.Task, off bool) {
	for _, t := range tasks {
		switch {
		case string(t.ID) != strconv.Itoa(vmid):
		case operation.IsMigration(t):
			return t, t.Failed()
		case t.Type.StopsGuest(), t.Type.StartsGuest() && !t.Failed() && !t.Runs(): // the start on a crashed node seems to run
			return pve.Task{}, false
		}
	}
	return pve.Task{}, false
}

// restart starts a stranded guest, if its node is online.
func (l *GuestList) restart(ctx context.Context, s cluster.State, vmid int) error {
	g, _ := s.Guest(vmid)
	if n, _ := s.Node(g.Node); !n.Online {
		return nil
	}
	log := l.c.Log("maintenance")
	if !s.UnderHA(g) {
		return l.restartContainer(ctx, g, log)
	}

	l.repaired = true
	l.HADisabled = vmid
	l.HADisabledAt = l.c.Clock.Now().Unix()
	if err := l.save(ctx); err != nil {
		return err
	}

	log.Change(g.Node, fmt.Sprintf("let HA start %s again, which has the HA state error", g))
	if err := operation.BeginHAReset(ctx, l.c.Nodes.API(s.SourceNode), g.SID()); err != nil {
		return l.afterFailedHAReset(ctx, err)
	}
	if err := l.endHAReset(ctx); err != nil {
		return l.afterFailedHAReset(ctx, err)
	}
	return nil
}

// afterFailedHAReset returns the error to report for an HA reset that has failed. After an interrupt, it first tries to complete the
// reset, because a disabled guest looks as if a person wanted it off. If the guest may have stayed disabled, the error names it, with
// the command that starts it.
func (l *GuestList) afterFailedHAReset(ctx context.Context, failure error) error {
	if ctx.Err() != nil {
		ctx, cancel := operation.AfterEnd(ctx)
		defer cancel()
		_ = l.endHAReset(ctx) // on success, HADisabled becomes 0
	}
	if l.HADisabled == 0 {
		return failure
	}
	return operation.Unfinished(failure, fmt.Sprintf("guest %d is off, and can have the requested HA state disabled", l.HADisabled),
		fmt.Sprintf("run `ha-manager set %d --state started`", l.HADisabled))
}

// restartContainer starts a container whose migration has failed. A container that is locked on the target is unlocked first. That is
// safe, because the container is complete there: a migration moves the disks, then the configuration, and unlocks last
// (PVE::LXC::Migrate). A container that is locked on the source is not started here, because staleLocks decides whether that is safe.
func (l *GuestList) restartContainer(ctx context.Context, g pve.Guest, log *operation.EventLog) error {
	now, err := l.c.GuestStatus(ctx, g)
	switch {
	case err != nil:
		return err
	case now.Lock.IsOfMigration() && g.Node != l.node:
		if err := l.unlock(ctx, g, log); err != nil {
			return err
		}
	case now.Lock.IsSet():
		return nil
	}
	l.repaired = true
	log.Change(g.Node, fmt.Sprintf("start %s, which is off since its migration has failed", g))
	return l.startAll(ctx, g.Node, []string{strconv.Itoa(g.VMID)}, log)
}

// endHAReset completes an HA reset: it waits until the guest HADisabled has left the HA state "error", and then requests its start. It
// does nothing if no reset is in progress.
func (l *GuestList) endHAReset(ctx context.Context) error {
	if l.HADisabled == 0 {
		return nil
	}

	var reset operation.HAReset
	requestStart := func(ctx context.Context, s cluster.State) (bool, string, error) {
		service := operation.HAServiceOf(s.HA, l.HADisabled)
		isReadyForStart := service.Requested == pve.HARequestDisabled && service.State != pve.HAServiceError
		if isReadyForStart {
			disabledByPerson, err := l.hasRunSinceHAReset(ctx, s, service)
			if disabledByPerson || err != nil {
				return err == nil, "", err
			}
			l.repaired = true
		}
		return reset.Finish(ctx, l.c.Nodes.API(s.SourceNode), service, guestNames(s, []int{l.HADisabled}))
	}

	what := fmt.Sprintf("guest %d to leave the HA state error", l.HADisabled)
	if err := l.c.WaitState(ctx, what, operation.PollEvery, haStateLimit, requestStart); err != nil {
		return err
	}

	l.HADisabled = 0
	l.HADisabledAt = 0
	return l.save(ctx)
}

// hasRunSinceHAReset reports whether the guest HADisabled may have been started since its HA reset began. If such a guest is disabled
// now, that is not left over from the reset: a person has disabled it again. The answer is false if the node of the guest is offline.
func (l *GuestList) hasRunSinceHAReset(ctx context.Context, s cluster.State, service pve.HAService) (bool, error) {
	g, listed := s.Guest(l.HADisabled)
	if !listed {
		g = pve.Guest{VMID: l.HADisabled, Node: service.Node}
	}
	if n, _ := s.Node(g.Node); !n.Online {
		return false, nil
	}
	return l.canHaveRun(ctx, s, g, l.HADisabledAt)
}
