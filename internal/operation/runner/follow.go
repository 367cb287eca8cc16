package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// The intervals and limits of a Follower.
const (
	followInterval    = 500 * time.Millisecond
	unitCheckInterval = 5 * time.Second // between two checks whether the unit runs
	// A unit counts as dead only after this many checks in a row, because systemd starts a unit some time after the request.
	maxDeadChecks = 3
	// noAnswerLimit is how long a Follower waits for a node that does not answer. For an operation that continues after a boot, the longer
	// rebootLimit applies instead.
	noAnswerLimit = 2 * time.Minute
)

// A Follower shows the progress of a unit.
type Follower struct {
	ID      string
	Kind    progress.Kind
	AtBoot  bool // the operation continues after a boot, so wait longer for a node that does not answer
	Node    string
	Shell   nodes.Shell     // runs commands on Node
	Cluster nodes.Shell     // runs commands on any node, to read and write /etc/pve
	Stop    <-chan struct{} // the caller closes it to stop the operation
	OnEvent func(ui.Event)
}

// A followState is the state of one call of Follow.
type followState struct {
	Follower
	dir        directory
	offset     int       // bytes of the events file that were passed on
	checked    time.Time // time of the last check whether the unit runs
	deadChecks int       // checks in a row that have found the unit stopped
	ifLost     string    // the advice in the last event on what to do if the node is lost (ui.Event.IfLost)
}

// Follow passes on all events of the operation, and returns its result. If ctx ends, the operation continues.
func (f Follower) Follow(ctx context.Context) (Result, error) {
	v := &followState{Follower: f, dir: directory{f.Shell, f.ID}}
	limit := noAnswerLimit
	if f.AtBoot {
		limit = rebootLimit
	}

	answered := time.Now()
	askedToStop := false
	for {
		select {
		case <-f.Stop:
			if !askedToStop { // a request that fails is repeated in the next round
				askedToStop = v.askToStop(ctx) == nil
			}
		default:
		}

		result, ended, err := v.poll(ctx)
		switch {
		case ended:
			if err != nil {
				v.retryLastEvents(ctx)
			}
			_ = v.dir.create(ctx, seenFile) // if this fails, `quorate status` only keeps showing the result for a day
			return result, nil
		case ctx.Err() != nil:
			return Result{}, v.stillRunningError(ctx, askedToStop)
		case err == nil && v.deadChecks >= maxDeadChecks:
			// The unit is dead. If it never started, its input file is still there and can have secrets, so remove it. If that fails, the
			// file disappears at the next boot.
			_, _ = run(ctx, f.Shell, nodes.RemoveFile(v.dir.inputFile()))
			return Result{}, operation.Unfinished(fmt.Errorf("the operation on %s has ended without a result", f.Node),
				fmt.Sprintf("`quorate status` shows what it has left, and `journalctl -u %s` on %s why it ended", v.dir.unit(), f.Node),
				operation.RunAgain)
		case err == nil:
			answered = time.Now()
		case time.Since(answered) > limit:
			return Result{}, operation.Unfinished(fmt.Errorf("no answer for %s from %s, which runs the operation: %w", limit, f.Node, err),
				"it is unknown whether the operation still runs", v.nextStep("run `quorate status`"))
		default:
			f.OnEvent(ui.Event{Time: time.Now(), Step: string(f.Kind), Node: f.Node, Event: ui.EventProgress,
				Seconds: time.Since(answered).Seconds(), Text: "waiting for this node, which runs the operation"})
			_ = wait.Sleep(ctx, unitCheckInterval)
		}

		_ = wait.Sleep(ctx, followInterval) // the next poll fails if ctx has ended
	}
}

// retryLastEvents reads the events of an operation that has ended, and warns if it cannot. It tries only briefly, because the result is
// known, and the operation may have powered off its node.
func (v *followState) retryLastEvents(ctx context.Context) {
	policy := wait.Policy{Tries: 3, Pauses: []time.Duration{followInterval}}
	if err := wait.Retry(ctx, policy, v.readEvents); err != nil {
		v.OnEvent(ui.Event{Time: time.Now(), Step: string(v.Kind), Node: v.Node, Event: ui.EventWarning,
			Text: "cannot read the last events of the operation: " + err.Error()})
	}
}

// stillRunningError returns the error of a client that stops following while the operation still runs.
func (v *followState) stillRunningError(ctx context.Context, askedToStop bool) error {
	state := "the operation continues on " + v.Node
	if askedToStop {
		state = "the operation on " + v.Node + " was asked to stop, and has not stopped yet"
	}
	return operation.Unfinished(ctx.Err(), state, v.nextStep("`quorate operation follow` shows it, and `quorate operation stop` stops it"))
}

// nextStep returns first, followed by the operation's advice for the loss of its node, if it has given any.
func (v *followState) nextStep(first string) string {
	if v.ifLost == "" {
		return first
	}
	return first + "; " + v.ifLost
}

// askToStop creates the stop file on the node of the unit. If that fails, it writes the request to /etc/pve through any node instead.
func (v *followState) askToStop(ctx context.Context) error {
	if v.dir.create(ctx, stopFile) == nil {
		return nil
	}
	return askToStop(ctx, v.Cluster, v.Kind, v.ID)
}

// poll passes on the new events, and returns the result if there is one. It reads the result before the events. In the other order, it
// could miss the last events of a unit that ends between the two reads. If ended is true, err is only about the events.
func (v *followState) poll(ctx context.Context) (result Result, ended bool, err error) {
	if time.Since(v.checked) >= unitCheckInterval {
		if err := v.checkUnit(ctx); err != nil {
			return result, false, err
		}
	}
	if ended, err = readFile(ctx, v.dir, resultFile, "exit", &result); err != nil {
		return result, false, err
	}
	return result, ended, v.readEvents(ctx)
}

// checkUnit counts the checks in a row that find the unit stopped. While the node boots or shuts down, a stopped unit does not count,
// because systemd can still start it.
func (v *followState) checkUnit(ctx context.Context) error {
	systemState, err := v.readState(ctx, nodes.SystemState())
	if err != nil {
		return err
	}
	unitState, err := v.readState(ctx, nodes.Query("systemctl", "is-active", v.dir.unit()))
	if err != nil {
		return err
	}

	v.checked = time.Now()
	bootsOrShutsDown := slices.Contains([]string{"initializing", "starting", "stopping"}, systemState)
	isStopped := unitState == "inactive" || unitState == "failed"
	if isStopped && !bootsOrShutsDown {
		v.deadChecks++
	} else {
		v.deadChecks = 0
	}
	return nil
}

// readState returns the state that a systemctl command prints. It ignores a non-zero exit code, because systemctl has one for most states.
func (v *followState) readState(ctx context.Context, c nodes.Command) (string, error) {
	state, err := run(ctx, v.Shell, c)
	if _, ran := errors.AsType[*nodes.CommandError](err); err != nil && !ran {
		return "", err
	}
	return strings.TrimSpace(state), nil
}

// readEvents passes on the events that the unit has added since the last call. It skips lines that are not valid JSON.
func (v *followState) readEvents(ctx context.Context) error {
	// `tail -c +N` starts at byte N, and counts from 1.
	text, err := run(ctx, v.Shell, nodes.Query("tail", "-c", "+"+strconv.Itoa(v.offset+1), v.dir.path(eventsFile)))
	if nodes.IsMissing(err, v.dir.path(eventsFile)) {
		return nil
	}
	if err != nil {
		return err
	}

	// The unit can be in the middle of a line. The next call reads that line from its start.
	text = text[:strings.LastIndexByte(text, '\n')+1]
	v.offset += len(text)
	for line := range strings.Lines(text) {
		var e ui.Event
		if json.Unmarshal([]byte(line), &e) == nil {
			v.ifLost = e.IfLost
			v.OnEvent(e)
		}
	}
	return nil
}
