package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
)

// Limits of a unit.
const (
	maxStarts       = 10               // starts of a unit, including those after crashes and boots
	firstStartLimit = 10 * time.Minute // from the request until the first start of the unit
	rebootLimit     = 20 * time.Minute // for a reboot of the node that runs the unit
	resumeLimit     = 30 * time.Minute // until a resumed operation has the lock again
	// resumePause is the pause between two attempts of a resumed operation.
	resumePause = 10 * time.Second
	pauseLimit  = 10 * time.Second // for the operation to release the lock when the node shuts down
	finishLimit = 10 * time.Second // for writing the last record
	seenLimit   = 3 * time.Second  // for the client to read the result
)

// A Unit is the process that systemd runs for an operation.
type Unit struct {
	ID     string
	Node   string
	Shell  nodes.Shell // runs commands on this node
	Redact *ui.Redactor
	// Work returns the operation of a request. It is called again for each attempt.
	Work    func(Request) Work
	OnEvent func(ui.Event) // writes each event to the journal of systemd
}

// LocalUnit returns the Unit with this ID on the node that runs this process. The caller sets Redact, Work and OnEvent.
func LocalUnit(id string) (Unit, error) {
	host, err := os.Hostname()
	if err != nil {
		return Unit{}, err
	}
	node, _, _ := strings.Cut(host, ".") // Proxmox VE names a node after its host name without the domain
	return Unit{ID: id, Node: node, Shell: LocalShell{Node: node}}, nil
}

// starts is the content of startsFile: what a unit has saved about its earlier starts.
type starts struct {
	Count     int  `json:"count"`
	Announced bool `json:"announced"` // the operation has had the cluster lock, so it may have changed the cluster
	// Published is true if the record of the operation has got its serial number.
	Published bool `json:"published"`
}

// A unitRun is one start of a Unit.
type unitRun struct {
	Unit
	dir       directory
	request   Request
	input     []byte // Request.Input, which is not in the request file
	starts    starts
	publisher *publisher
	paused    atomic.Bool // the node shuts down, so no more events are sent

	// ifLost is the operation's latest advice on what to do if this node is lost. The client keeps only the advice of the last event, so
	// send repeats it in each later event. It is not saved, so a new start of the unit begins without it.
	ifLost atomic.Pointer[string]
}

// Serve runs the operation, or continues it. ctx ends when systemd stops the unit. After an error, systemd starts the unit again.
func (u Unit) Serve(ctx context.Context) error {
	terminated := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	v := &unitRun{Unit: u, dir: directory{u.Shell, u.ID}}
	if ended, err := v.load(ctx); ended || err != nil {
		return err
	}

	work, cancel := context.WithDeadline(ctx, v.request.Made.Add(v.request.Timeout))
	defer cancel()
	v.publisher = newPublisher(u.Shell, v.request, u.Node, v.dir.unit(), u.Redact, cancel)
	v.publisher.resumes = v.starts.Published
	endPublishing := v.publisher.start(ctx)
	defer endPublishing()

	stopIfAsked := func(ctx context.Context) {
		if asked, _ := v.dir.has(ctx, stopFile); asked { // after an error, the next call reads it again
			cancel()
		}
	}
	stopIfAsked(ctx)
	defer runPeriodically(ctx, time.Second, stopIfAsked)()

	results := make(chan Result, 1)
	go func() {
		report, err := v.runAttempts(work)
		results <- resultOf(report, err, u.Redact)
	}()
	select {
	case <-terminated:
	case result := <-results:
		endPublishing()
		// When the node shuts down, other services can stop before this unit, and make the operation fail. Do not report that as its
		// result: the operation continues after the boot.
		if result.Error != "" && v.continuesAtBoot(ctx) {
			v.pause(ctx)
			return nil
		}
		return v.finish(ctx, result)
	}

	// systemd stops the unit. If the operation continues after the boot, it only gets some time to release the cluster lock.
	if v.continuesAtBoot(ctx) {
		v.pause(ctx)
		cancel()
		select {
		case <-results:
		case <-time.After(pauseLimit):
		}
		return nil
	}

	// The operation has to stop for good. Create the stop file first: if systemd kills this process before there is a result, the file
	// keeps the next boot from continuing the operation.
	_ = v.dir.create(ctx, stopFile)
	cancel()
	result := <-results
	endPublishing()
	return v.finish(ctx, result)
}

// load reads the request, and counts this start of the unit. If there is no request, or if there is a result already, nothing is left to
// do. load then removes the unit, and ended is true.
func (v *unitRun) load(ctx context.Context) (ended bool, err error) {
	found, err := readFile(ctx, v.dir, requestFile, "id", &v.request)
	if err != nil {
		return false, err
	}
	hasResult, err := v.dir.has(ctx, resultFile)
	if err != nil {
		return false, err
	}
	if !found || hasResult {
		// Without a request, it is unknown whether the unit file is in /etc or in /run. Assume /etc, because a file in /run disappears at
		// the next boot anyway.
		atBoot := v.request.AtBoot || !found
		return true, v.dir.removeUnit(ctx, Request{AtBoot: atBoot})
	}

	if _, err := readFile(ctx, v.dir, startsFile, "count", &v.starts); err != nil {
		return false, err
	}
	v.starts.Count++
	return false, v.dir.write(ctx, startsFile, v.starts)
}

// continuesAtBoot reports whether the node shuts down, and the operation continues afterwards.
func (v *unitRun) continuesAtBoot(ctx context.Context) bool {
	state, _ := run(ctx, v.Shell, nodes.SystemState()) // ignore the error: the command fails for each state except "running"
	return v.request.AtBoot && strings.TrimSpace(state) == "stopping"
}

// pause tells the client and `quorate status` that the node reboots, and that the operation continues afterwards.
func (v *unitRun) pause(ctx context.Context) {
	v.send(ui.Event{Time: time.Now(), Step: string(v.request.Kind), Node: v.Node, Event: ui.EventChange,
		Text: "the node shuts down; the operation continues after its boot, and `quorate operation follow` shows it"})
	v.paused.Store(true)
	v.publisher.update(func() { v.publisher.record.Back = time.Now().Add(rebootLimit) })
	ctx, cancel := context.WithTimeout(ctx, finishLimit)
	defer cancel()
	v.publisher.publish(ctx)
}

// send writes an event to the journal, and adds it to the file that the client reads. An error of that file is ignored.
func (v *unitRun) send(e ui.Event) {
	if v.paused.Load() {
		return
	}
	e = v.Redact.CleanEvent(e)
	v.OnEvent(e)

	if e.IfLost != "" {
		v.ifLost.Store(&e.IfLost)
	} else if advice := v.ifLost.Load(); advice != nil {
		e.IfLost = *advice
	}

	// A line break also precedes the event, because a power cut can have left half a line at the end of the file.
	if line, err := json.Marshal(e); err == nil {
		_, _ = run(context.Background(), v.Shell, nodes.AppendFile(v.dir.path(eventsFile), fmt.Appendf(nil, "\n%s\n", line)))
	}
}

// runAttempts calls the operation until it has a result. It calls the operation again after an error in two cases:
//   - The operation has lost the cluster lock, for example to `quorate shutdown`, and Request.AtBoot is set.
//   - A resumed operation has failed before it got the lock, for example without quorum. It is tried for resumeLimit at most.
func (v *unitRun) runAttempts(ctx context.Context) (Report, error) {
	resumed := v.starts.Count > 1
	if err := v.checkStart(resumed); err != nil {
		return nil, err
	}
	if v.request.HasInput {
		var err error
		if v.input, err = v.dir.takeInput(ctx); err != nil {
			return nil, err
		}
	}

	limit := time.Now().Add(resumeLimit)
	for ctx.Err() == nil {
		report, locked, err := v.attempt(ctx, resumed)
		switch {
		case err == nil:
			return report, nil
		case ctx.Err() != nil, errors.Is(err, errReplaced), errors.Is(err, context.Canceled):
			return report, explainTimeout(ctx, v.unfinishedIfResumed(resumed, err))
		case v.request.AtBoot && errors.Is(err, nodes.ErrLockLost):
			limit = time.Now().Add(resumeLimit)
		// Give up, unless this is a resumed operation that has not got the lock yet and still has time.
		case !resumed || locked || time.Now().After(limit):
			return report, v.unfinishedIfResumed(resumed, err)
		}

		resumed = true
		v.send(ui.Event{Time: time.Now(), Step: string(v.request.Kind), Event: ui.EventRetry, Text: operation.Cause(err)})
		_ = wait.Sleep(ctx, resumePause)
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, v.unfinished(fmt.Errorf("the operation has reached its --timeout of %s", v.request.Timeout.Round(time.Minute)))
	}
	return nil, v.unfinished(ctx.Err())
}

// checkStart returns an error if this start of the unit must not run the operation.
func (v *unitRun) checkStart(resumed bool) error {
	switch {
	case v.starts.Count > maxStarts:
		return v.unfinished(fmt.Errorf("the operation was started %d times and never ended; see `journalctl -u %s` on %s",
			maxStarts, v.dir.unit(), v.Node))
	case !resumed && time.Since(v.request.Made) > firstStartLimit:
		// The client was killed after it had enabled the unit, and a later boot has started the unit.
		return errors.New("the operation did not start in time; nothing was changed")
	case resumed && v.request.HasInput: // the first start has removed the input
		return v.unfinished(fmt.Errorf("the operation was killed or has crashed; see `journalctl -u %s` on %s", v.dir.unit(), v.Node))
	}
	return nil
}

// attempt calls the operation once. locked reports whether the operation has got the cluster lock in this call.
func (v *unitRun) attempt(ctx context.Context, resumed bool) (_ Report, locked bool, _ error) {
	job := operation.Job{
		ID:      v.ID,
		Who:     v.request.Who,
		AtBoot:  v.request.AtBoot,
		Resumed: resumed,
		Waiting: v.publisher.waiting,
	}

	job.Announce = func(ctx context.Context) error {
		if locked {
			return nil
		}
		if err := v.publisher.announce(ctx, v.starts.Published); err != nil {
			return err
		}
		locked = true
		v.starts.Announced = true
		v.starts.Published = v.starts.Published || v.publisher.hasSerialNumber()
		_ = v.dir.write(ctx, startsFile, v.starts) // if this fails, a later start does not check whether it was replaced
		return nil
	}

	request := v.request
	request.Input = v.input
	report, err := v.Work(request)(ctx, job, func(e ui.Event) {
		v.publisher.observe(e)
		v.send(e)
	})
	return report, locked, err
}

// unfinishedIfResumed returns v.unfinished(err) if the operation is resumed. It returns err unchanged if the operation is not resumed, or
// if err is an *operation.UnfinishedError already.
func (v *unitRun) unfinishedIfResumed(resumed bool, err error) error {
	if _, has := errors.AsType[*operation.UnfinishedError](err); has || !resumed {
		return err
	}
	return v.unfinished(err)
}

// unfinished wraps err in an *operation.UnfinishedError if this or an earlier start of the unit has had the cluster lock. That start may
// have changed the cluster, even if err says that nothing was changed.
func (v *unitRun) unfinished(err error) error {
	if !v.starts.Announced {
		return err
	}
	next := "run this command again to continue"
	if errors.Is(err, errReplaced) {
		next = "see `quorate operation follow` for the newer command"
	}
	return operation.Unfinished(err, "the operation is not finished; `quorate status` shows what it has left", next)
}

// finish writes the result to the record and to the result file, and removes the unit.
func (v *unitRun) finish(ctx context.Context, result Result) error {
	publish := func(seen bool) {
		ctx, cancel := context.WithTimeout(ctx, finishLimit)
		defer cancel()
		v.publisher.finish(ctx, result, seen)
	}
	publish(false)

	// From here on, errors are only warnings. If this function returned an error, systemd would start the unit again. If the result file is
	// missing too, that start would repeat the operation.
	writeErr := v.dir.write(ctx, resultFile, result)
	removeErr := v.dir.removeUnit(ctx, v.request)
	if v.waitSeen(ctx) {
		publish(true)
	}

	if err := errors.Join(writeErr, removeErr, v.removeOldOperations(ctx)); err != nil {
		v.OnEvent(ui.Event{Time: time.Now(), Node: v.Node, Event: ui.EventWarning, Text: v.Redact.Clean(err.Error())})
	}
	return nil
}

// waitSeen reports whether a client reads the result within seenLimit.
func (v *unitRun) waitSeen(ctx context.Context) bool {
	poll := wait.Poll{Every: 250 * time.Millisecond, Limit: seenLimit}
	err := poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		seen, _ := v.dir.has(ctx, seenFile) // after an error, the next round reads the file again
		return seen, "", nil
	})
	return err == nil
}

// removeOldOperations removes the directories of operations that are older than 90 days.
func (v *unitRun) removeOldOperations(ctx context.Context) error {
	find := nodes.Change("find", operationsDir, "-mindepth", "1", "-maxdepth", "1", "-mtime", "+90", "-exec", "rm", "-rf", "{}", "+")
	_, err := run(ctx, v.Shell, find)
	return err
}
