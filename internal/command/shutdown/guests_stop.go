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
	maxStopAllTime = time.Minute      // each guest gets at least this time, whatever its order
	minGuestTime   = 10 * time.Second // for a guest, even if the time limit has passed
	askInterval    = 20 * time.Second
)

// lastCall is the time before the guests are stopped by force at which the order ends, and all that still run shut down.
func stopAllTime(within time.Duration) time.Duration {
	return min(maxStopAllTime, max(within-powerOffReserve(within)-forceStopTime, 0)*2/3)
}

// inLastCall reports whether the order has ended.
func (v *shutdownRun) isTimeToStopAll() bool {
	return v.timeLeft() <= forceStopTime+stopAllTime(v.wanted().Within)
}

// A guestStop is the shutdown of one guest.
type guestStop struct {
	began  time.Time
	asked  time.Time // last
	killed time.Time

	resumes  int  // requests to a paused VM to continue
	isPaused bool // it is stopped at once, because it cannot be resumed
	stopped  bool
}

// stopGuests shuts down one group of the startup order after the other. Near the time limit, it no longer waits for a group.
func (v *shutdownRun) stopGuests(ctx context.Context) (err error) {
	defer func() { err = v.whileWaiting(ctx, err) }()
	began := v.Clock.Now()
	for {
		left, err := v.readRemainingGuests(ctx)
		if err != nil {
			return err
		}

		now := v.Clock.Now()
		silent := slices.DeleteFunc(slices.Clone(v.up), func(n string) bool { return v.nodes[n].err == nil })
		timeForSilent := min(guestTimeout-now.Sub(began), v.timeLeft())
		booting := v.mayBeBooting()
		switch {
		case len(left) > 0:
			v.stopNext(ctx, left)
		case len(v.endingTasks()) > 0 && now.Sub(began) < forceStopTime && v.timeLeft() > 0: // a backup can start its guest again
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

// readLeft reads the nodes, and returns the guests that the shutdown still waits for.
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
		} else if s.stopped && v.timeLeft() > forceStopTime { // it was started again
			delete(v.stops, vmid)
		}
	}

	// The shutdown gives up on a guest that still runs long after it was stopped by force.
	now := v.Clock.Now()
	return slices.DeleteFunc(slices.Clone(v.running), func(g Guest) bool {
		s := v.stops[g.VMID]
		return s != nil && !s.killed.IsZero() && now.Sub(s.killed) >= forceStopTime
	}), nil
}

// stopDuringDisarm does one round while HA is not disarmed yet. If HA would start its guests again, they wait, and so do the later
// groups.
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

// bootPatience is how long a shutdown waits for nodes that may be booting.
const bootWaitTimeout = time.Minute

// mayBeBooting returns the nodes that are not back yet, if this shutdown has ended the start after an earlier one. A node that
// gets no request would start its guests.
func (v *shutdownRun) mayBeBooting() []string {
	since := v.wanted().Since
	if !v.state.Began.Before(since) || v.Clock.Now().Sub(since) >= bootWaitTimeout {
		return nil
	}
	return exclude(v.state.Nodes, v.up)
}

// reportRunning returns an error if guests can still run.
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

// due returns the guests whose turn it is, and those that are shutting down.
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

// stopNext does one round for the guests that still run.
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

// planStops begins or continues the shutdown of guests, and returns the calls for that.
func (v *shutdownRun) planStops(ctx context.Context, due []Guest) (calls []func() error) {
	isNew := func(g Guest) bool { return v.stops[g.VMID] == nil }
	if len(v.stops) > 0 && slices.ContainsFunc(due, isNew) {
		v.flushMounts(ctx) // one of them can be the server of a storage, or the router to it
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

// carryOut makes the calls of planStops at the same time.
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

// reportForced notes once that a guest is stopped without its shutdown.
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

// overdue reports whether the time limit of the shutdown leaves the guest no more time.
func (s guestStop) isOverdue(now time.Time, timeout, timeLeft time.Duration) bool {
	return timeLeft <= forceStopTime && now.Sub(s.began) >= min(minGuestTime, timeout)
}

// next decides what to do for a guest with this timeout. hasTask is true while a task shuts it down.
func (s guestStop) next(now time.Time, timeout time.Duration, overdue, hasTask bool) stopAction {
	waited := now.Sub(s.began)
	switch {
	case !s.killed.IsZero():
		return stopWait
	case overdue, waited >= timeout+forceStopTime:
		return stopKill
	case waited >= timeout && !hasTask && !s.asked.IsZero(): // its task has ended without success
		return stopKill
	case now.Sub(s.asked) < askInterval:
		return stopWait
	}
	return stopAsk
}

// advanceStop notes the next action for a guest that shuts down, and returns the call that carries it out, or nil.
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

// requestShutdown asks a guest that has no shutdown task to shut down. It moves s.asked back if the next request has to come
// earlier than usual.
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

// askGuest asks a guest to shut down. Proxmox VE gets the timeout of the guest, and not the time limit: the power can return.
func (v *shutdownRun) askGuest(ctx context.Context, g Guest, timeout time.Duration) error {
	current := v.nodes[g.Node].guest(g.VMID)
	if current.Kind == pve.KindContainer && current.Lock.IsSet() { // Proxmox VE would refuse the request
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

// pressButton asks a guest to shut down, without a task and without HA. It fails if the guest has just stopped.
func (s *session) pressPowerButton(ctx context.Context, g Guest) {
	if g.Kind == pve.KindContainer {
		_ = s.run(ctx, g.Node, signalContainer(g))
		return
	}

	_ = s.pressVMPowerButton(ctx, g)
}

// pressAgain presses the power button of a VM again. A VM that was still booting has not noticed the first request, and a
// second task would wait for the first.
func (s *session) pressVMPowerButton(ctx context.Context, g Guest) error {
	if g.Kind == "qemu" {
		_ = operation.Within(ctx, answerTimeout, func(ctx context.Context) error { // it fails if the VM has just stopped
			return s.api(g.Node).Do(ctx, "POST", guestPath(g.Node, g.Kind, g.VMID, "monitor"), pve.Params{"command": "system_powerdown"}, nil)
		})
	}
	return nil
}
