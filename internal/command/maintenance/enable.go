package maintenance

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// Enable puts a node into maintenance mode, and waits until no guest runs on it. The HA manager moves the HA
// guests. The others are migrated one after the other. The guests in m.Leave stay, and are stopped last. A rolling update stops them
// only before the reboot, because apt can need one of them, such as a router.
func Enable(ctx context.Context, c *operation.Cluster, m Request) (*Report, error) {
	what := "put " + m.Node + " into maintenance mode"
	byPerson := c.Unguarded == nil // a rolling update calls Enable with the lock already taken
	c, s, unlock, err := Begin(ctx, c, "maintenance enable "+m.Node, what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	if m.Force {
		m.Accept = operation.Acceptable()
	} else if s, err = c.WaitLostOSDs(ctx, s, m.Accept); err != nil {
		return nil, err
	}

	began := c.Clock.Now()
	report := &Report{Cluster: c.Name, Node: m.Node, On: true, guests: s.Guests}
	e := &enableRun{c: c, s: s, m: m, log: c.Log("maintenance"), report: report, byPerson: byPerson}
	e.node, _ = s.Node(m.Node)

	if err := e.read(ctx); err != nil {
		return nil, err
	}
	if err := e.passToHA(ctx); err != nil {
		return nil, err
	}
	if err := e.cleanUp(ctx); err != nil {
		return nil, err
	}
	if err := e.plan(ctx); err != nil {
		return nil, err
	}
	if e.isComplete() {
		if err := e.recheck(ctx); err != nil {
			return nil, stillInMaintenanceError(ctx, c, e.m, err)
		}
		e.silence(ctx)
		if e.list.repaired || e.report.Changed {
			e.report.completed(c.Clock.Now().Sub(began))
		}
		return e.report, nil
	}

	reasons, err := e.reasons(ctx)
	if err != nil {
		return nil, err
	}
	if err := operation.Refuse(what, reasons); err != nil {
		return nil, err
	}

	if byPerson && !e.requested {
		releaseFromRollingUpdate(ctx, c, s, m.Node)
	}
	if err := e.request(ctx); err != nil {
		return nil, err
	}
	if err := e.setNoout(ctx); err != nil {
		return nil, stillInMaintenanceError(ctx, c, e.m, err)
	}
	if m.NoWait {
		e.report.Stay = append(e.report.Stay, e.notMoved()...)
		return e.report, nil
	}

	if err := e.evacuate(ctx); err != nil {
		return nil, stillInMaintenanceError(ctx, c, e.m, err)
	}
	e.silence(ctx)
	e.report.completed(c.Clock.Now().Sub(began))
	return e.report, nil
}

// An enableRun is one call of Enable.
type enableRun struct {
	c      *operation.Cluster
	s      cluster.State // from the start of the run
	m      Request
	node   cluster.Node
	log    *operation.EventLog
	report *Report
	// byPerson is false in a rolling update, which sets the flag noout and stops the left guests itself.
	byPerson bool

	rules     []pve.HARule
	requested bool // the maintenance was already requested before this run
	list      *GuestList
	leaving   []pve.Guest
}

// read reads the status and the rules of the HA manager, and the GuestList. It also corrects e.m.Leave: a guest that HA is moving cannot
// stay, and a guest that this maintenance has taken from HA does.
func (e *enableRun) read(ctx context.Context) error {
	manager, err := ReadHAManager(ctx, e.c, e.s.SourceNode)
	if err != nil {
		return err
	}
	e.requested = manager.Requested(e.m.Node) || isInOwnMaintenance(e.s, e.m.Node)
	if e.rules, err = migrate.ReadHARules(ctx, e.c, e.s.SourceNode); err != nil {
		return err
	}
	e.list = &GuestList{c: e.c, node: e.m.Node}
	if e.node.Name != "" { // only the name of an existing node is safe as part of a file path
		if e.list, err = ReadGuestList(ctx, e.c, e.m.Node); err != nil {
			return err
		}
	}

	isMovingAway := func(vmid int) bool {
		service := operation.HAServiceOf(e.s.HA, vmid)
		return service.Node == e.m.Node && service.State.Phase() == pve.HAMoving
	}
	e.m.Leave = slices.DeleteFunc(slices.Clone(e.m.Leave), isMovingAway)
	if e.requested {
		e.m.Leave = operation.Union(e.m.Leave, e.list.HAIgnored)
	}
	return nil
}

// cleanUp removes what earlier runs have left: outdated entries of the GuestList, HA states that no longer apply, and the locks
// of failed migrations.
func (e *enableRun) cleanUp(ctx context.Context) (err error) {
	if !e.requested {
		e.list.noticeOtherEnd()
	}
	if !e.requested && !e.list.EndedOffline { // the list is outdated: its maintenance was ended by other means
		e.list.forget()
	}
	if e.report.Stay, err = e.list.dropStarted(ctx, e.s); err != nil {
		return err
	}
	unlocked, err := e.list.removeStaleLocks(ctx, e.s, e.log)
	if err != nil {
		return stillInMaintenanceError(ctx, e.c, e.m, err)
	}
	e.report.Changed = len(unlocked) > 0

	if _, outdated := splitIDs(e.list.HAIgnored, e.m.Leave); outdated == nil {
		return nil
	}
	if err := e.list.returnToHA(ctx, e.m.Leave, e.log); err != nil {
		return err
	}
	e.s, err = e.c.ReadState(ctx)
	return err
}

// plan finds the guests that have to move.
func (e *enableRun) plan(ctx context.Context) (err error) {
	if e.node.Online {
		e.leaving, err = LeavingGuests(ctx, e.c, e.s, e.m)
	}
	return err
}

// isComplete reports whether the node is in maintenance mode, and no guest has to move.
func (e *enableRun) isComplete() bool {
	return e.requested && e.node.HA == pve.HANodeMaintenance && len(e.leaving) == 0 && len(busyServices(e.s, e.m)) == 0
}

// recheck handles a node that is already empty and in maintenance mode. It updates the GuestList, and checks that the moved guests run.
func (e *enableRun) recheck(ctx context.Context) (err error) {
	if e.node.Online {
		if err := e.remember(ctx); err != nil {
			return err
		}
	}
	if err := e.setNoout(ctx); err != nil {
		return err
	}
	if err := e.stopLeft(ctx); err != nil {
		return err
	}
	e.report.NotRunning, err = e.list.checkMoved(ctx)
	return err
}

// setNoout sets the flag noout for the node, and says so in the report.
func (e *enableRun) setNoout(ctx context.Context) error {
	if !e.byPerson {
		return nil
	}
	changed, err := e.list.setNoout(ctx, e.s, e.log)
	e.report.Changed = e.report.Changed || changed
	if len(e.list.Noout) > 0 {
		e.report.Noout = true
	}
	return err
}

// reasons returns the reasons to refuse the maintenance. If the maintenance was already requested, it still refuses for a guest that
// HA rules allow on no other node, because the wait for that guest would never end.
func (e *enableRun) reasons(ctx context.Context) (operation.Reasons, error) {
	if reasons := operation.OfflineReasons(e.s, e.m.Node); reasons != nil {
		return reasons, nil
	}
	if !e.requested {
		return maintenanceReasons(ctx, e.c, e.s, e.m, e.leaving)
	}
	if e.m.NoWait {
		return nil, nil
	}

	var reasons operation.Reasons
	stay := e.m.Leave
	for _, g := range e.leaving {
		if why := migrate.Pinned(e.rules, e.s, g); why != "" {
			reasons = append(reasons, cannotMoveReason(g, why)...)
			stay = operation.Union(stay, []int{g.VMID})
		}
	}
	return append(reasons, LeaveReasons(e.s, e.m.Leave, stay)...), nil
}

// remember saves the guests of the node in the GuestList, and takes those that stay from HA.
func (e *enableRun) remember(ctx context.Context) error {
	if err := e.list.remember(ctx, e.s, e.m); err != nil {
		return err
	}
	changed, err := e.list.takeFromHA(ctx, e.s, e.m.Leave, e.log)
	e.report.Changed = e.report.Changed || changed
	return err
}

// request saves the guests of the node in the GuestList, and then asks the HA manager for the maintenance mode.
func (e *enableRun) request(ctx context.Context) error {
	if err := e.remember(ctx); err != nil {
		return e.notRequestedError(err)
	}
	e.report.Changed = true
	if !e.requested {
		e.log.Change(e.m.Node, "put the node into maintenance mode")
		if err := setMaintenance(ctx, e.c, e.s, e.m.Node, true); err != nil {
			return e.notRequestedError(err)
		}
	}
	// Clear EndedOffline only after the maintenance is requested. If this run were interrupted while the maintenance is not requested
	// and EndedOffline is false, the next run would discard the list as outdated.
	e.list.EndedOffline = false
	if err := e.list.save(ctx); err != nil {
		return stillInMaintenanceError(ctx, e.c, e.m, err)
	}
	return nil
}

// notRequestedError adds the next step to an error that occurs before the maintenance is requested, if HA can be ignoring guests already.
func (e *enableRun) notRequestedError(err error) error {
	if len(e.list.HAIgnored) == 0 {
		return err
	}
	return operation.Unfinished(err, "the requested HA state of "+guestNames(e.s, e.list.HAIgnored)+" can be ignored",
		fmt.Sprintf("run this command again to continue, or restore that state with `quorate maintenance disable %s`", e.m.Node))
}

// stopLeft stops the guests that stay on the node, and names them in the report.
func (e *enableRun) stopLeft(ctx context.Context) error {
	if !e.byPerson || e.m.NoWait || !e.node.Online {
		return nil
	}
	changed, notes, err := e.list.stopLeft(ctx, e.log)
	e.report.Changed = e.report.Changed || changed
	for _, id := range e.list.Stopped {
		e.report.Stay = append(e.report.Stay, fmt.Sprintf("%s stays on %s, and is stopped for the work", guestNames(e.s, []int{id}), e.m.Node))
	}
	e.report.Stay = append(e.report.Stay, notes...)
	return err
}

// notMoved returns the sentences about the guests that a run with NoWait neither moves nor stops.
func (e *enableRun) notMoved() (sentences []string) {
	for _, g := range e.s.Running(e.m.Node) {
		if slices.Contains(e.m.Leave, g.VMID) {
			sentences = append(sentences, fmt.Sprintf("%s stays on %s and stops when the node shuts down", g, e.m.Node))
		}
	}

	withoutHA := slices.DeleteFunc(slices.Clone(e.leaving), e.s.UnderHA)
	if len(withoutHA) > 0 {
		sentences = append(sentences, fmt.Sprintf("not moved, because not under HA: %s; run this command without --no-wait to move them",
			forecast.WithMemory(withoutHA)))
	}
	return sentences
}

// evacuate waits until the guests have left the node, stops those that stay, and checks that the others run.
func (e *enableRun) evacuate(ctx context.Context) (err error) {
	if err := waitHAState(ctx, e.c, e.m.Node, pve.HANodeMaintenance, e.log); err != nil {
		return err
	}
	if e.report.Moved, err = evacuate(ctx, e.c, e.s.SourceNode, e.m, e.leaving, e.log); err != nil {
		return e.list.afterFailedMove(ctx, err, e.log)
	}
	if err := e.stopLeft(ctx); err != nil {
		return err
	}
	e.report.NotRunning, err = e.list.checkMoved(ctx)
	return err
}
