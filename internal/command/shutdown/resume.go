package shutdown

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Times of the unit on each node.
const (
	// stayOnTime is for a node that boots while another node has not finished going off. The booted node delays the start for this
	// long, because the other node may be about to tell the UPS to cut the power.
	stayOnTime = 3 * time.Minute
	// powerCutTime is how long a power cut is still expected after the last node has gone off. That node tells the UPS to cut the power.
	powerCutTime       = 90 * time.Second
	commandGracePeriod = 5 * time.Second  // how long a unit lets the command that made a request become the worker
	retryPause         = 30 * time.Second // how long the unit waits before it repeats an incomplete start
	unreadStateTimeout = 10 * time.Minute // how long Resume tries to read the state, before it leaves the start to the script
)

// maxStartFailures is the number of failed starts after which Resume returns the error.
const maxStartFailures = 3

// Resume carries out the wanted state of the cluster whenever no other process does. Unlike Run and Start, it does not ask for a
// state itself. The systemd unit of each node calls it during a shutdown, and after the next boot. It returns when the node has
// nothing left to do.
func Resume(ctx context.Context, c *operation.Cluster, node string) (*StartReport, error) {
	s := newSession(c, "start", node)
	if s.here == "" {
		return nil, errors.New("this machine is not a node of the cluster")
	}
	defer s.close()

	u := &unit{session: s, report: &StartReport{Cluster: c.Name}, wake: s.waker(), answered: c.Clock.Now()}
	s.exchangeWithAll(ctx)

	for {
		var over bool
		var err error
		if s.wanted().Off {
			over, err = u.serveOff(ctx)
		} else {
			over, err = u.serveOn(ctx)
		}
		if err == nil && !over {
			err = s.followWorker(ctx)
		}
		if over || err != nil {
			u.report.unfinished = err != nil || s.wanted().Off
			return u.report, err
		}
	}
}

// A unit holds the state of one call of Resume, which runs in the systemd unit of a node.
type unit struct {
	*session
	report      *StartReport
	wake        func(context.Context, []string)
	answered    time.Time // when an API and the state could last be read
	sawDone     time.Time // when the unit first saw, after a boot, that the shutdown is done
	sawStayNode time.Time // when the unit last saw another node that the shutdown has left on
	// retry is the earliest time of the next attempt to start the cluster.
	retry    time.Time
	failures int
}

// An offAction is what a unit does next while the cluster is wanted off.
type offAction int

const (
	offFollow       offAction = iota // another process works, or is about to
	offAwaitRequest                  // the shutdown is held
	offAfterBoot                     // the shutdown is done, and the node has booted since
	offAwaitSSH                      // it is not known whether the node has booted
	offStayOn
	offPowerOff // switch this node off, because the worker is gone or did not reach it
	offWork     // become the worker
)

// An offView is what a unit knows while the cluster is wanted off.
type offView struct {
	now            time.Time
	here           string
	request        request
	worker         worker
	hasOtherWorker bool
	booted         bool // this node has booted since the request to go off, see seesBoot
	hasRequest     bool // this node still has the request to go off in /run
}

// next decides what the unit does.
func (v offView) next() offAction {
	isDone := v.request.Phase == phaseDone
	switch {
	case v.request.Phase == phaseHeld:
		return offAwaitRequest
	case isDone && v.booted:
		return offAfterBoot
	case isDone && !v.hasRequest:
		return offAwaitSSH
	case v.hasOtherWorker && v.worker.Off:
		return offFollow
	case isDone && slices.Contains(v.request.Stay, v.here):
		return offStayOn
	case isDone:
		return offPowerOff
	// The worker of the shutdown is gone, or the command that made the request has not become the worker in time.
	case v.worker.Off || v.now.Sub(v.request.At) >= commandGracePeriod:
		return offWork
	}
	return offFollow
}

// serveOff does one round while the cluster is wanted off. over is true if the node goes off.
func (u *unit) serveOff(ctx context.Context) (over bool, err error) {
	view := offView{
		now:        u.Clock.Now(),
		here:       u.here,
		request:    u.wanted(),
		booted:     u.seesBoot(),
		hasRequest: u.peer(u.here).hasOffRequest,
	}
	view.worker, view.hasOtherWorker = u.otherWorker()
	u.answered = view.now
	if view.request.Phase != phaseDone {
		u.sawDone = time.Time{}
	}

	switch view.next() {
	case offAwaitRequest:
		u.waitFor(progress.Wait{For: "`quorate shutdown` or `quorate shutdown --undo`, because the shutdown was stopped"})
	case offAfterBoot:
		u.afterBoot(ctx, view.request)
	case offAwaitSSH:
		u.waitFor(progress.Wait{For: "this node to answer over SSH"})
	case offStayOn:
		u.waitFor(progress.Wait{For: "this node to go off, or the others to start"})
	case offPowerOff:
		u.log.Change(u.here, "power off")
		return true, u.switchOff(ctx, u.here)
	case offWork:
		return u.workOnShutdown(ctx)
	}
	return false, ctx.Err()
}

// workOnShutdown continues the shutdown as the worker. over is true if the node goes off.
func (u *unit) workOnShutdown(ctx context.Context) (over bool, err error) {
	u.log = u.Log("shutdown")
	err = u.newShutdownRun(request{}).work(ctx)
	if err == nil && !slices.Contains(u.wanted().Stay, u.here) {
		return true, nil
	}
	if err != nil && !mustEnd(ctx, err) {
		u.log.Warning("", "", err.Error(), nil)
	}
	if errors.Is(ctx.Err(), context.Canceled) { // the user has run `quorate operation stop`
		u.holdAfterInterrupt(ctx, u.wanted().ID)
	}
	u.log = u.Log("start")
	return false, ctx.Err()
}

// seesBoot reports whether this node has booted since the request to go off. The request is in /run, so a node that no longer has it
// has booted. If this node does not answer over SSH, its request cannot be read. The boot of any other node then counts instead.
func (u *unit) seesBoot() bool {
	booted := func(n string) bool { return u.peer(n).boot != "" && !u.peer(n).hasOffRequest }
	if booted(u.here) {
		return true
	}
	return !u.peer(u.here).answers && slices.ContainsFunc(u.answering(), booted)
}

// afterBoot does one round for a node that has booted since the shutdown r. It requests the start of the cluster once a power cut by
// the UPS is no longer expected.
func (u *unit) afterBoot(ctx context.Context, r request) {
	if u.sawDone.IsZero() {
		u.sawDone = u.Clock.Now()
	}

	u.exchangeWithAll(ctx)
	stillOn := slices.IndexFunc(u.Names, func(n string) bool { return u.peer(n).hasOffRequest })
	if slices.ContainsFunc(r.Stay, func(n string) bool { return n != u.here && u.peer(n).hasOffRequest }) {
		u.sawStayNode = u.Clock.Now()
	}

	// Wait for the nodes that still have the request to go off.
	if until := u.sawDone.Add(stayOnTime); stillOn >= 0 && u.Clock.Now().Before(until) {
		u.waitFor(progress.Wait{For: u.Names[stillOn] + " to go off, or `quorate shutdown --undo`", Until: until})
		return
	}

	// If the node that had to stay on has just gone off, it has probably told the UPS to cut the power.
	stayNodeAnswers := slices.ContainsFunc(r.Stay, func(n string) bool { return u.peer(n).answers })
	if until := u.sawStayNode.Add(powerCutTime); !stayNodeAnswers && u.Clock.Now().Before(until) {
		u.waitFor(progress.Wait{For: "the UPS to cut the power, or `quorate shutdown --undo`", Until: until})
		return
	}
	u.requestOnAfterBoot(ctx, r)
}

// An onAction is what a unit does next while the cluster is wanted on.
type onAction int

const (
	onWait         onAction = iota
	onFailDamaged           // the saved state is damaged
	onFailUnread            // the state could not be read for unreadStateTimeout
	onStartAsUsual          // the node is in no saved state, so its guests start as at a normal boot
	onWork                  // become the worker
)

// An onView is what a unit has read while the cluster is wanted on.
type onView struct {
	here       string
	quorate    bool
	online     bool // this node is online in the cluster
	state      savedState
	stateErr   error
	unanswered time.Duration // since an API and the state could last be read
}

// next decides what the unit does.
func (v onView) next() onAction {
	switch {
	case errors.Is(v.stateErr, errDamaged):
		return onFailDamaged
	case v.unanswered > unreadStateTimeout:
		return onFailUnread
	case !v.quorate || v.stateErr != nil:
		return onWait
	case v.state.Began.IsZero() || !slices.Contains(v.state.Nodes, v.here):
		return onStartAsUsual
	case v.state.OnlyLateNodesLeft && !v.online:
		return onWait
	}
	return onWork
}

// justEndedShutdown reports whether the worker w has just given up a shutdown, which happens after `quorate shutdown --undo`. A unit
// then waits, so that the process of `--undo` can become the worker of the start. silent is how long the record w has not changed.
func (w worker) justEndedShutdown(silent time.Duration) bool {
	return w.Ended && w.Off && !w.PoweringOff && silent < commandGracePeriod
}

// serveOn does one round while the cluster is wanted on. over is true if the node has nothing left to do.
func (u *unit) serveOn(ctx context.Context) (over bool, err error) {
	now := u.Clock.Now()
	w, works := u.otherWorker()
	_, silent := u.worker()
	if works || w.justEndedShutdown(silent) || now.Before(u.retry) {
		u.answered = now
		return false, nil
	}

	view := u.readOnView(ctx, now)
	switch view.next() {
	case onFailDamaged:
		return false, view.stateErr
	case onFailUnread:
		return false, errors.Join(errors.New("the state of the cluster cannot be read over SSH and the API"), view.stateErr)
	case onStartAsUsual:
		if w.Start != nil && !u.report.Started {
			u.report = w.Start
		}
		return u.startAsUsual(ctx)
	case onWork:
		return u.workOnStart(ctx)
	}
	return false, nil
}

// readOnView reads the saved state. Without quorum, it wakes the other nodes instead.
func (u *unit) readOnView(ctx context.Context, now time.Time) onView {
	u.findSourceNode(ctx)
	view := onView{here: u.here, quorate: u.quorate()}
	if view.quorate {
		view.state, _, view.stateErr = u.loadState(ctx)
	} else {
		u.wakeForQuorum(ctx, u.wake)
	}
	if view.stateErr == nil && u.reader() != "" {
		u.answered = now
	}
	view.unanswered = now.Sub(u.answered)
	view.online = u.online(u.here)
	return view
}

// workOnStart starts the cluster as the worker, unless a shutdown was requested or another process has become the worker meanwhile.
// over is true if the node has nothing left to do.
func (u *unit) workOnStart(ctx context.Context) (over bool, err error) {
	u.exchangeWithAll(ctx)
	if u.wanted().Off {
		return false, nil
	}
	if _, works := u.otherWorker(); works {
		return false, nil
	}

	report, err := u.start(ctx)
	switch {
	case mustEnd(ctx, err), errors.Is(err, errQuorumLost):
		return false, ctx.Err()
	case err == nil:
		u.report = report
		if state, err := u.clusterState(ctx); err == nil && !slices.Contains(state.Nodes, u.here) {
			return true, nil
		}
	case !errors.Is(err, errPending):
		u.failures++
		if u.failures == maxStartFailures {
			return false, err
		}
	}

	if err != nil {
		u.log.Warning("", "", err.Error(), nil)
	}
	u.retry = u.Clock.Now().Add(retryPause)
	return false, nil
}

// startAsUsual starts the guests of a node that still has startDropIn from a shutdown, but is in no saved state. It runs the task
// startall, as Proxmox VE does at a normal boot, and removes the files of the shutdown.
//
// While a task startall is already running, it does nothing. A second task would skip the guests that run, and with them their
// startup delays, so later guests would start too early.
func (u *unit) startAsUsual(ctx context.Context) (over bool, err error) {
	_, err = nodes.Read(ctx, nodes.WithTimeout(u.Nodes.Shell(u.here), answerTimeout), startDropIn)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}

	if runs, err := u.runsStartAll(ctx); runs || err != nil {
		return false, err
	}

	u.log.Change(u.here, "start the guests that start at boot")
	sent := false
	err = nodeAPI{u.session, u.here}.tryWays(ctx, guestStartTimeout, func(ctx context.Context, way pve.API) error {
		if sent { // the first request may have started the task, and only its reply was lost
			if runs, err := u.runsStartAll(ctx); runs || err != nil {
				return err
			}
		}
		sent = true
		return way.Do(ctx, "POST", pve.NodePath(u.here, "startall"), nil, nil)
	})
	if err != nil {
		return false, err
	}

	return true, errors.Join(u.cleanUp(ctx, u.here), u.run(ctx, u.here, nodes.RemoveFile(MetricsFile)))
}

// runsStartAll reports whether a task startall runs on this node.
func (u *unit) runsStartAll(ctx context.Context) (bool, error) {
	tasks, err := pve.RunningTasks(ctx, u.api(u.here), u.here)
	_, runs := nodeState{tasks: tasks}.task(anyGuest, pve.TaskStartAll)
	return runs, err
}
