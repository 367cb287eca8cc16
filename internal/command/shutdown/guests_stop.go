package shutdown

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Times of a guest that shuts down.
const (
	maxStopAllTime = time.Minute      // the upper bound of stopAllTime
	minGuestTime   = 10 * time.Second // the time that a guest gets to shut down even if the time limit has passed
	// askInterval is the time after which a guest that still runs is asked again to shut down.
	askInterval = 20 * time.Second
)

// stopAllTime returns the length of the last phase for the guests, in a shutdown with the time limit within. In that phase, the
// startup order no longer applies, and all remaining guests shut down together. At its end, they are stopped by force. The phase takes
// two thirds of the time that the guests have, and at most maxStopAllTime.
func stopAllTime(within time.Duration) time.Duration {
	return min(maxStopAllTime, max(within-powerOffReserve(within)-forceStopTime, 0)*2/3)
}

// isTimeToStopAll reports whether the time limit is so near that all remaining guests have to shut down together, whatever their order.
func (v *shutdownRun) isTimeToStopAll() bool {
	return v.timeLeft() <= forceStopTime+stopAllTime(v.wanted().Within)
}

// A guestStop is the shutdown of one guest.
type guestStop struct {
	began time.Time
	asked time.Time // when the guest was last asked to shut down
	// killed is when the guest was stopped by force, or zero.
	killed time.Time

	resumes  int  // how often the VM was asked to resume, because it was paused
	isPaused bool // the VM is paused and cannot be resumed, so Proxmox VE stops it at once
	stopped  bool
}

// stopGuests shuts the guests down, one group of the startup order after the other. Near the time limit, all remaining guests shut
// down together. It also waits a while for nodes that do not answer or may be booting, because guests can run there.
func (v *shutdownRun) stopGuests(ctx context.Context) (err error) {
	defer func() { err = v.whileWaiting(ctx, err) }()
	began := v.Clock.Now()
	for {
		left, err := v.readRemainingGuests(ctx)
		if err != nil {
			return err
		}

		now := v.Clock.Now()
		// A silent node is on, but its guests cannot be read. It gets as long to answer as a guest gets by default to shut down.
		silent := slices.DeleteFunc(slices.Clone(v.up), func(n string) bool { return v.nodes[n].err == nil })
		timeForSilent := min(guestTimeout-now.Sub(began), v.timeLeft())
		booting := v.mayBeBooting()
		switch {
		case v.waitsForPagers(ctx, left):
			v.waitFor(progress.Wait{For: "the pagers to report the shutdown", Until: v.pagersDoneAt, End: undoHint})
		case len(left) > 0:
			v.stopNext(ctx, left)
		case len(v.endingTasks()) > 0 && now.Sub(began) < forceStopTime && v.timeLeft() > 0: // a backup that ends may restart its guest
			v.waitFor(progress.Wait{For: "the cancelled tasks to end", Until: began.Add(forceStopTime), End: undoHint})
		case len(silent) > 0 && timeForSilent > 0:
			until := now.Add(timeForSilent).Truncate(time.Minute)
			v.waitFor(progress.Wait{For: strings.Join(silent, ", ") + " to answer", Until: until, End: undoHint})
		case len(booting) > 0 && v.timeLeft() > 0:
			until := v.wanted().Since.Add(bootWaitTimeout)
			v.waitFor(progress.Wait{For: strings.Join(booting, ", ") + " to boot, so that no guest starts there", Until: until, End: undoHint})
			v.exchange(ctx, booting, withholdDone)
		default:
			return v.reportRunning(silent)
		}

		if err := v.Clock.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// readRemainingGuests reads the nodes again, and returns the running guests that the shutdown still waits for.
func (v *shutdownRun) readRemainingGuests(ctx context.Context) ([]Guest, error) {
	if err := v.refresh(ctx); err != nil {
		return nil, err
	}
	if err := v.confirmWorker(ctx); err != nil {
		return nil, err
	}
	v.cancelLateBackups(ctx)

	for vmid, s := range v.stops {
		if !slices.ContainsFunc(v.running, func(g Guest) bool { return g.VMID == vmid }) {
			s.stopped = true
		} else if s.stopped && v.timeLeft() > forceStopTime { // the guest was started again, so its shutdown begins anew
			delete(v.stops, vmid)
		}
	}

	// Give up on a guest that still runs forceStopTime after it was stopped by force.
	now := v.Clock.Now()
	return slices.DeleteFunc(slices.Clone(v.running), func(g Guest) bool {
		s := v.stops[g.VMID]
		return s != nil && s.hasFailed(now)
	}), nil
}

// stopDuringDisarm does one round of stopping guests while HA is not disarmed yet. haRestarts says that HA would restart a guest that
// goes off. In that case the HA guests have to wait, and so do the guests that stop after them in the startup order. A guest that is
// already shutting down continues to do so.
func (v *shutdownRun) stopDuringDisarm(ctx context.Context, haRestarts bool) error {
	left, err := v.readRemainingGuests(ctx)
	if err != nil {
		return err
	}

	due := v.dueGuests(left)
	isNew := func(g Guest) bool { return v.stops[g.VMID] == nil }
	firstOfHA := slices.IndexFunc(due, func(g Guest) bool { return isNew(g) && v.mayBeManaged(g) })
	if firstOfHA >= 0 && haRestarts {
		order := due[firstOfHA].Order
		due = slices.DeleteFunc(due, func(g Guest) bool {
			waitsForHA := v.mayBeManaged(g) || g.Order < order
			return isNew(g) && waitsForHA
		})
	}

	v.runStopCalls(ctx, due, v.planStops(ctx, due))

	return nil
}

// bootWaitTimeout is how long a shutdown waits for nodes that may be booting.
const bootWaitTimeout = time.Minute

// mayBeBooting returns the nodes that an earlier shutdown has switched off and that are not back yet. They matter if this shutdown has
// interrupted the start after that earlier one: they may be booting, and would start their guests if they missed the new request. The
// result is empty once bootWaitTimeout is over.
func (v *shutdownRun) mayBeBooting() []string {
	since := v.wanted().Since
	// The saved state is from an earlier shutdown only if it is older than the request.
	if !v.state.Began.Before(since) || v.Clock.Now().Sub(since) >= bootWaitTimeout {
		return nil
	}
	return exclude(v.state.Nodes, v.up)
}

// reportRunning lists the guests that may still run in the report, and returns an error if there are any. silent are the nodes whose
// guests could not be read.
func (v *shutdownRun) reportRunning(silent []string) (err error) {
	v.report.Unstopped = nil
	for _, n := range silent {
		v.report.Unstopped = append(v.report.Unstopped, "the guests of "+n)
		err = errors.Join(err, fmt.Errorf("%s does not answer, and its guests can still run: %w", n, v.nodes[n].err))
	}
	for _, g := range v.running {
		if !slices.Contains(silent, g.Node) {
			v.report.Unstopped = append(v.report.Unstopped, g.String())
			err = errors.Join(err, fmt.Errorf("%s on %s cannot be stopped", g, g.Node))
		}
	}
	return err
}

// dueGuests selects the guests that have to shut down now. left has the remaining guests, in the order in which they stop. The first
// group of the startup order is due, and so is each guest whose shutdown has begun. Near the time limit, all guests are due.
func (v *shutdownRun) dueGuests(left []Guest) (due []Guest) {
	n := firstGroupSize(left)
	if v.isTimeToStopAll() {
		n = len(left)
	}

	for i, g := range left {
		if i < n || v.stops[g.VMID] != nil {
			due = append(due, g)
		}
	}

	return due
}

// stopNext does one round of stopping guests: it begins or continues the shutdown of those that are due, and shows the wait for them.
func (v *shutdownRun) stopNext(ctx context.Context, left []Guest) {
	due := v.dueGuests(left)
	calls := v.planStops(ctx, due)

	// Show the wait. It ends with the last timeout of a guest, or when the nodes have to begin their power-off.
	var until time.Time
	var names []string
	for _, g := range due {
		names = append(names, g.String())
		if end := v.stops[g.VMID].began.Add(g.timeout()); end.After(until) {
			until = end
		}
	}
	if r := v.wanted(); !r.End.IsZero() && r.End.Add(-powerOffReserve(r.Within)).Before(until) {
		until = r.End.Add(-powerOffReserve(r.Within))
	}
	v.waitFor(progress.Wait{For: human.ShortList(names) + " to shut down", Until: until, End: undoHint})

	v.runStopCalls(ctx, due, calls)
}

// planStops decides the next action for each guest in due, and returns the calls that carry these actions out.
func (v *shutdownRun) planStops(ctx context.Context, due []Guest) (calls []func() error) {
	isNew := func(g Guest) bool { return v.stops[g.VMID] == nil }
	if len(v.stops) > 0 && slices.ContainsFunc(due, isNew) {
		v.flushMounts(ctx) // a guest that stops now may be the server of a network mount, or the router to it
	}

	now := v.Clock.Now()
	for _, g := range due {
		if isNew(g) {
			v.stops[g.VMID] = &guestStop{began: now}
			limit := min(g.timeout(), max(v.timeLeft()-forceStopTime, minGuestTime).Round(time.Second))
			v.log.Change(g.Node, fmt.Sprintf("shut down %s, for at most %s", g, limit))
		}
		if call := v.advanceStop(ctx, g, v.stops[g.VMID]); call != nil {
			calls = append(calls, call)
		}
	}

	return calls
}

// runStopCalls runs the calls from planStops at the same time. Their errors are only warnings.
func (v *shutdownRun) runStopCalls(ctx context.Context, due []Guest, calls []func() error) {
	if err := parallel.Each(calls, func(call func() error) error { return call() }); ctx.Err() == nil {
		v.warn(err)
	}

	for _, g := range due {
		if v.stops[g.VMID].isPaused {
			v.reportForced(g, "is paused")
		}
	}
}

// reportForced logs and reports, once for each guest, that the guest is stopped by force.
func (v *shutdownRun) reportForced(g Guest, why string) {
	if !slices.Contains(v.report.Forced, g.String()) {
		v.report.Forced = append(v.report.Forced, g.String())
		v.log.Change(g.Node, "stop "+g.String()+", which "+why)
	}
}

// A stopAction is the next thing to do for a guest that shuts down.
type stopAction int

const (
	stopWait stopAction = iota
	stopAsk
	stopKill
)

// hasFailed reports whether a guest that still runs should be off by now, because it was stopped by force.
func (s guestStop) hasFailed(now time.Time) bool {
	return !s.killed.IsZero() && now.Sub(s.killed) >= forceStopTime
}

// isOverdue reports whether the guest has to be stopped by force now to meet the time limit of the shutdown. A guest always gets
// minGuestTime first, or its own timeout if that is shorter.
func (s guestStop) isOverdue(now time.Time, timeout, timeLeft time.Duration) bool {
	return timeLeft <= forceStopTime && now.Sub(s.began) >= min(minGuestTime, timeout)
}

// next returns the next action for a guest with this shutdown timeout. overdue is the result of isOverdue. hasTask is true while a
// task of Proxmox VE shuts the guest down.
func (s guestStop) next(now time.Time, timeout time.Duration, overdue, hasTask bool) stopAction {
	waited := now.Sub(s.began)
	switch {
	case !s.killed.IsZero():
		return stopWait
	case overdue, waited >= timeout+forceStopTime:
		return stopKill
	case waited >= timeout && !hasTask && !s.asked.IsZero(): // the shutdown task has ended, and the guest still runs
		return stopKill
	case now.Sub(s.asked) < askInterval:
		return stopWait
	}
	return stopAsk
}

// advanceStop decides the next action for a guest that shuts down, and records it in s. It returns the call that carries the action
// out, or nil if there is nothing to do or the node does not answer.
func (v *shutdownRun) advanceStop(ctx context.Context, g Guest, s *guestStop) func() error {
	now := v.Clock.Now()
	node := v.nodes[g.Node]
	waited := now.Sub(s.began)
	task, hasTask := node.stopTask(g.VMID)
	overdue := s.isOverdue(now, g.timeout(), v.timeLeft())
	outOfTime := overdue || waited >= g.timeout()
	if outOfTime && node.err == nil && !v.backupOnly[g.VMID] {
		v.reportForced(g, "does not react")
	}

	action := s.next(now, g.timeout(), overdue, hasTask)
	if action == stopKill {
		s.killed = now
	}
	if action == stopWait || node.err != nil {
		return nil
	}
	if action == stopKill {
		return func() error {
			if hasTask { // the shutdown task holds the lock of the guest
				_ = v.cancel(ctx, task) // the task may have ended by now
			}
			return v.run(ctx, g.Node, nodes.Detach(nodes.StopGuest(g.Kind, g.VMID)))
		}
	}

	s.asked = now
	if hasTask {
		return func() error { return v.pressVMPowerButton(ctx, g) }
	}

	return func() error { return v.requestShutdown(ctx, g, s, now) }
}

// requestShutdown asks a guest that has no shutdown task to shut down. The next request normally follows askInterval after s.asked. If
// it has to come sooner, requestShutdown sets s.asked to an earlier time.
func (v *shutdownRun) requestShutdown(ctx context.Context, g Guest, s *guestStop, now time.Time) error {
	current := v.nodes[g.Node].guest(g.VMID)
	if v.resumeFirst(ctx, current, s) {
		s.asked = time.Time{} // ask in the next round
		return nil
	}

	waited := now.Sub(s.began)
	err := v.askGuest(ctx, g, max(g.timeout()-waited, time.Second))
	if v.mayBeManaged(g) { // for an HA guest, Proxmox VE only queues the request for the HA master, and there may be no master
		v.pressPowerButton(ctx, g)
	}

	// A request that skips the lock of a VM, or that goes over SSH, has no reply. It is repeated soon, like one that has failed.
	skipsLock := g.Kind == "qemu" && current.Lock.IsSet()
	unconfirmed := skipsLock || v.firstWay(g.Node) == wayOverSSH
	if nodes.Passing(err) || unconfirmed {
		s.asked = now.Add(2*pollInterval - askInterval) // ask again after two rounds
	}
	return err
}

// askGuest asks a guest to shut down. Proxmox VE stops the guest by force after timeout. The caller does not shorten timeout to fit
// the time limit of the shutdown: if the power returns and the shutdown is undone, the guest needs no forced stop. Instead,
// advanceStop stops the guest by force when the time limit is reached.
func (v *shutdownRun) askGuest(ctx context.Context, g Guest, timeout time.Duration) error {
	current := v.nodes[g.Node].guest(g.VMID)
	if current.Kind == pve.KindContainer && current.Lock.IsSet() { // Proxmox VE refuses to shut down a locked container
		return v.run(ctx, g.Node, signalContainer(g))
	}
	api, p := v.apiSkippingLock(current, pve.Params{"timeout": int(timeout.Seconds()), "forceStop": true})
	return operation.Within(ctx, timeout+2*forceStopTime, func(ctx context.Context) error {
		return api.Do(ctx, "POST", guestPath(g.Node, g.Kind, g.VMID, "status/shutdown"), p, nil)
	})
}

// signalContainer asks a container to shut down, without Proxmox VE.
func signalContainer(g Guest) nodes.Command {
	return nodes.Change("lxc-stop", "--name", strconv.Itoa(g.VMID), "--nokill", "--nowait")
}

// pressPowerButton asks a guest directly to shut down, without a task of Proxmox VE and without HA. Errors are ignored, because the
// call fails if the guest has just stopped.
func (s *session) pressPowerButton(ctx context.Context, g Guest) {
	if g.Kind == pve.KindContainer {
		_ = s.run(ctx, g.Node, signalContainer(g))
		return
	}

	_ = s.pressVMPowerButton(ctx, g)
}

// pressVMPowerButton presses the ACPI power button of a VM through the QEMU monitor. It does nothing for a container, and always
// returns nil. It repeats a request to shut down, because a VM that was still booting has missed the first one. A second shutdown task
// would not help, because it would only wait for the first task.
func (s *session) pressVMPowerButton(ctx context.Context, g Guest) error {
	if g.Kind == "qemu" {
		_ = operation.Within(ctx, answerTimeout, func(ctx context.Context) error { // the call fails if the VM has just stopped
			return s.api(g.Node).Do(ctx, "POST", guestPath(g.Node, g.Kind, g.VMID, "monitor"), pve.Params{"command": "system_powerdown"}, nil)
		})
	}
	return nil
}
