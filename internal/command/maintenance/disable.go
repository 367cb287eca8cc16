package maintenance

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// Disable ends the maintenance mode of a node, and waits until the HA manager has moved its guests back. Guests without HA do not move
// back. Disable starts the guests that have stayed on the node, and lets HA manage them again.
func Disable(ctx context.Context, c *operation.Cluster, m Request) (*Report, error) {
	what := "end the maintenance of " + m.Node
	byPerson := c.Unguarded == nil // a rolling update calls Disable with the lock already taken
	c, s, unlock, err := Begin(ctx, c, "maintenance disable "+m.Node, what)
	if err != nil {
		return nil, err
	}
	defer unlock()

	d := &disableRun{c: c, s: s, m: m, began: c.Clock.Now(), report: &Report{Cluster: c.Name, Node: m.Node, guests: s.Guests}}
	if err := d.readHAManager(ctx); err != nil {
		return nil, err
	}

	node, exists := s.Node(m.Node)
	lacksForce := !node.Online && !m.Force
	if !exists || lacksForce {
		return nil, operation.Refuse(what, operation.OfflineReasons(s, m.Node))
	}

	if d.list, err = ReadGuestList(ctx, c, m.Node); err != nil {
		return nil, err
	}
	if !d.requested {
		d.list.noticeOtherEnd()
	}
	if byPerson {
		releaseFromRollingUpdate(ctx, c, s, m.Node)
	}

	d.log = c.Log("maintenance")
	switch {
	case !node.Online:
		err = d.endOffline(ctx)
	case d.hasEnded(node):
		err = d.completeEarlierRun(ctx)
	default:
		err = d.end(ctx)
	}
	if byPerson { // also if HA knows the node, because it can have got its first guest during the maintenance
		setSilence(ctx, c, s, m.Node, false, d.log)
	}
	if err != nil {
		return nil, err
	}
	return d.report, nil
}

// A disableRun is one call of Disable.
type disableRun struct {
	c      *operation.Cluster
	s      cluster.State // read once, at the start of the run
	m      Request
	began  time.Time
	log    *operation.EventLog
	report *Report
	list   *GuestList

	requested   bool        // the HA manager has a request for the maintenance of the node
	away        []string    // service IDs of the HA guests that the maintenance has moved away
	runningAway []pve.Guest // those of the moved HA guests that run; they also have to run after their return
}

// readHAManager reads whether the maintenance is requested, and which HA guests have left the node because of it.
func (d *disableRun) readHAManager(ctx context.Context) error {
	manager, err := ReadHAManager(ctx, d.c, d.s.SourceNode)
	if err != nil {
		return err
	}
	d.requested = manager.Requested(d.m.Node) || isInOwnMaintenance(d.s, d.m.Node)

	for _, service := range d.s.HA.Services {
		if manager.Services[service.SID].Home == d.m.Node {
			d.away = append(d.away, service.SID)
		}
	}
	for _, g := range d.s.Guests {
		if g.IsOn() && slices.Contains(d.away, g.SID()) {
			d.runningAway = append(d.runningAway, g)
		}
	}
	return nil
}

// endOffline ends the maintenance of a node that is offline.
func (d *disableRun) endOffline(ctx context.Context) error {
	if err := d.list.disableOffline(ctx, d.s, d.requested, d.report); err != nil {
		return operation.Unfinished(err, d.m.Node+" is offline, and its maintenance mode can still be requested", operation.RunAgain)
	}
	return d.unsetNoout(ctx)
}

// unsetNoout removes the flag noout if Enable has set it. On a node that is online, it first waits for the OSDs. With NoWait, the flag
// stays instead if one of them is down.
func (d *disableRun) unsetNoout(ctx context.Context) (err error) {
	if len(d.list.Noout) == 0 {
		return nil
	}
	d.report.Changed = true

	node, _ := d.s.Node(d.m.Node)
	switch {
	case !node.Online:
	case !d.m.NoWait:
		err = d.list.waitOSDs(ctx, d.log)
	case downOSDs(d.s, d.m.Node) != nil:
		d.report.Noout = true
		d.report.Stay = append(d.report.Stay, "OSDs of the node are down; run this command again without --no-wait to remove noout")
		return nil
	}

	if err == nil {
		err = d.list.unsetNoout(ctx, d.log)
	}
	if err != nil {
		state := append([]string{"the OSD flag noout can still be set for " + d.m.Node}, d.list.Describe(d.s)...)
		return operation.Unfinished(err, strings.Join(state, ", "), operation.RunAgain)
	}
	return nil
}

// hasEnded reports whether the maintenance is already over for the HA manager. A maintenance that was ended while the node was offline
// does not count, because its guests still have to be started.
func (d *disableRun) hasEnded(node cluster.Node) bool {
	return !d.requested && node.HA != pve.HANodeMaintenance && d.away == nil && !d.list.EndedOffline
}

// completeEarlierRun handles a maintenance that has already ended. An interrupted run may have left its GuestList behind, so
// completeEarlierRun restores the settings of the listed guests and checks that they run. It does not start the guests that a reboot
// has stopped, because a person may have ended the maintenance by other means.
func (d *disableRun) completeEarlierRun(ctx context.Context) (err error) {
	d.report.Changed = len(d.list.Describe(d.s)) > 0
	if err := d.list.restoreSettings(ctx, d.s, d.log); err != nil {
		return err
	}
	if err := d.unsetNoout(ctx); err != nil {
		return err
	}

	// Guests can still be on their way although d.away is empty: the HA manager forgets that a guest has left for a maintenance as
	// soon as it begins to move the guest back.
	isArriving := func(service pve.HAService) bool { return service.Target == d.m.Node }
	if !d.m.NoWait && slices.ContainsFunc(d.s.HA.Services, isArriving) {
		if err := WaitReturn(ctx, d.c, movesLimit); err != nil {
			return d.guestsNotBackError(ctx, err)
		}
	}

	if err := d.list.returnToHA(ctx, nil, d.log); err != nil {
		return err
	}
	if d.report.NotRunning, err = d.list.finish(ctx); err != nil {
		return err
	}
	isCompleted := d.report.Changed && !d.m.NoWait
	if d.list.repaired || isCompleted {
		d.report.completed(d.c.Clock.Now().Sub(d.began))
	}
	return nil
}

// end ends the maintenance of a node that is online. Unless NoWait is set, it waits for the guests, and checks that they run.
func (d *disableRun) end(ctx context.Context) (err error) {
	d.report.Changed = true
	if d.report.Stay, err = d.list.dropStarted(ctx, d.s); err != nil {
		return err
	}
	if !d.m.NoWait {
		if err := d.prepareGuests(ctx); err != nil {
			return stillInMaintenanceError(ctx, d.c, d.m, err)
		}
	}

	if d.requested {
		d.log.Change(d.m.Node, "end the maintenance mode")
		if err := setMaintenance(ctx, d.c, d.s, d.m.Node, false); err != nil {
			return err
		}
	}

	if err := d.unsetNoout(ctx); err != nil {
		return err
	}

	d.report.Stay = append(d.report.Stay, "guests that are not under HA do not move back")
	if d.m.NoWait {
		d.reportSkippedSteps()
		return nil
	}

	left := operation.Union(d.list.Left, d.list.Off)
	if err := d.waitGuestsBack(ctx); err != nil {
		return d.guestsNotBackError(ctx, err)
	}
	if left != nil && d.report.OK() {
		d.report.Stay = append(d.report.Stay, "the guests that have stayed on the node run: "+guestNames(d.s, left))
	}
	d.report.completed(d.c.Clock.Now().Sub(d.began))
	return nil
}

// prepareGuests does what has to happen while the node is still in maintenance mode: it unlocks guests whose migration has failed,
// starts the guests that have stayed, and saves which HA guests are going to return.
func (d *disableRun) prepareGuests(ctx context.Context) error {
	if _, err := d.list.removeStaleLocks(ctx, d.s, d.log); err != nil {
		return err
	}
	if err := d.list.AfterReboot(ctx, d.s, d.log); err != nil {
		return err
	}
	return d.list.rememberReturn(ctx, d.s, d.runningAway)
}

// reportSkippedSteps names what a run with NoWait leaves undone: settings that are not restored, and guests that are not started.
func (d *disableRun) reportSkippedSteps() {
	d.report.Stay = append(d.report.Stay, d.list.Describe(d.s)...)
	if len(d.list.Left)+len(d.list.Off) > 0 {
		d.report.Stay = append(d.report.Stay, "with --no-wait, the guests that stayed on the node are not started; run this command again without it")
	}
}

// waitGuestsBack waits until the HA manager has moved the guests back, and checks that all guests of the saved list run.
func (d *disableRun) waitGuestsBack(ctx context.Context) (err error) {
	watch := watchMoves(ctx, d.c, d.s.SourceNode, d.log, d.isTaskOfAwayGuest)
	if err := waitHAState(ctx, d.c, d.m.Node, pve.HANodeOnline, d.log); err != nil {
		return err
	}

	var notBack []string
	shownCount := -1 // guests that were back at the last progress event
	showProgress := func(now cluster.State) {
		d.report.Moved, notBack = d.locateAwayGuests(now)
		count := len(d.report.Moved)
		d.log.Percent = 100 * count / max(len(d.away), 1)
		if count != shownCount {
			shownCount = count
			d.log.Progress(d.m.Node, fmt.Sprintf("%d of %d HA guests moved back", count, len(d.away)))
		}
	}
	if err := waitReturn(ctx, d.c, movesLimit, watch, showProgress); err != nil {
		return err
	}

	// This comes after the return of the others. An affinity rule could otherwise pull a guest to one that is still away.
	if err := d.list.returnToHA(ctx, nil, d.log); err != nil {
		return err
	}

	d.report.Stay = append(d.report.Stay, notBack...)
	d.report.NotRunning, err = d.list.finish(ctx)
	return err
}

// isTaskOfAwayGuest reports whether a task belongs to a guest that the maintenance has moved away.
func (d *disableRun) isTaskOfAwayGuest(t pve.Task) bool {
	return slices.ContainsFunc(d.away, func(sid string) bool {
		id, _ := pve.ParseGuestID(sid)
		return strconv.Itoa(id.VMID) == string(t.ID)
	})
}

// locateAwayGuests returns the guests that are back on the node and started, and a sentence for each that is on another node.
func (d *disableRun) locateAwayGuests(now cluster.State) (back []MovedGuest, notBack []string) {
	for _, sid := range d.away {
		service, _ := now.HA.Service(sid)
		if service.Node != d.m.Node {
			notBack = append(notBack, fmt.Sprintf("%s stays on %s: the HA manager did not move it back", guestName(now.Guests, sid), service.Node))
		} else if service.State == pve.HAServiceStarted {
			back = append(back, MovedGuest{Guest: sid, Node: service.Node})
		}
	}
	return back, notBack
}

// guestsNotBackError adds the state and the next step to an error that occurs after the maintenance mode has ended. It first tries to let
// HA manage the left guests again, so that a guest that cannot return does not keep them without HA.
func (d *disableRun) guestsNotBackError(ctx context.Context, err error) error {
	if len(d.list.HAIgnored) > 0 && ctx.Err() == nil {
		s, readErr := d.c.ReadState(ctx)
		if n, _ := s.Node(d.m.Node); readErr == nil && n.HA != pve.HANodeMaintenance {
			_ = d.list.returnToHA(ctx, nil, d.log) // after an error, the state below names the guests
		}
	}

	state := append([]string{d.m.Node + " is no longer in maintenance mode"}, d.list.Describe(d.s)...)
	return operation.Unfinished(err, strings.Join(state, ", "), "run this command again to wait until its HA guests are back")
}
