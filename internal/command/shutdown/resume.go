package shutdown

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// Times of the unit on each node.
const (
	// stayOnTime is how long a node that has booted waits while another one is still on after a shutdown. That node may be about
	// to tell the UPS to cut the power.
	stayOnTime = 3 * time.Minute
	// powerCutTime is how long after that node has gone off the UPS can still cut the power.
	powerCutTime = 90 * time.Second
	commandFirst = 5 * time.Second  // for the command that has made a request to become the worker
	retryPause   = 30 * time.Second // between two starts that were not complete
	apiPatience  = 10 * time.Minute // until the script of the node takes over
)

// Resume makes no request, and carries out the wanted state if no other process does. The unit of a node calls it during a
// shutdown, and after the next boot. It returns when the node has nothing left to do.
func Resume(ctx context.Context, c *operation.Cluster, node string) (*StartReport, error) {
	s := newSession(c, "start", node)
	if s.here == "" {
		return nil, errors.New("this machine is not a node of the cluster")
	}
	defer s.close()
	u := &unit{session: s, report: &StartReport{Cluster: c.Name}, wake: s.waker(), answered: c.Clock.Now()}
	s.sync(ctx)
	for {
		var over bool
		var err error
		if s.wanted().Off {
			over, err = u.serveOff(ctx)
		} else {
			over, err = u.serveOn(ctx)
		}
		if err == nil && !over {
			err = s.follow(ctx)
		}
		if over || err != nil {
			return u.report, err
		}
	}
}

// A unit is one call of Resume.
type unit struct {
	*session
	report   *StartReport
	wake     func(context.Context, []string)
	answered time.Time // when an API and the state could last be read
	sawDone  time.Time // when it first saw a shutdown that is done
	sawOn    time.Time // when it last saw a node that stays on after that shutdown
	retry    time.Time
	failures int
}

// serveOff does one round while the cluster is wanted off. over is true if the node goes off.
func (u *unit) serveOff(ctx context.Context) (over bool, err error) {
	r := u.wanted()
	w, works := u.otherWorks()
	u.answered = u.Clock.Now()
	if r.Phase != done {
		u.sawDone = time.Time{}
	}
	switch {
	case r.Phase == held:
		u.waitFor(progress.Wait{For: "`quorate shutdown` or `quorate shutdown --undo`, because the shutdown was stopped"})
	case r.Phase == done && u.seesBoot():
		u.afterBoot(ctx, r)
	case r.Phase == done && !u.peer(u.here).off:
		u.waitFor(progress.Wait{For: "this node to answer over SSH"})
	case works && w.Off:
	case r.Phase == done && slices.Contains(r.Stay, u.here):
		u.waitFor(progress.Wait{For: "this node to go off, or the others to start"})
	case r.Phase == done: // its worker is gone, or did not reach this node
		u.log.Change(u.here, "power off")
		return true, u.switchOff(ctx, u.here)
	case w.Off || u.Clock.Now().Sub(r.At) >= commandFirst:
		u.log = u.Log("shutdown")
		err := u.newShutdownRun(request{}).work(ctx)
		if err == nil && !slices.Contains(u.wanted().Stay, u.here) {
			return true, nil
		}
		if err != nil && !mustEnd(ctx, err) {
			u.log.Warning("", "", err.Error(), nil)
		}
		if errors.Is(ctx.Err(), context.Canceled) { // by `quorate operation stop`
			u.holdAfterInterrupt(ctx, u.wanted().ID)
		}
		u.log = u.Log("start")
	}
	return false, ctx.Err()
}

// seesBoot reports whether this node has booted since the request to go off. If its SSH does not answer, the others cannot read its
// request, so the boot of any node counts.
func (u *unit) seesBoot() bool {
	booted := func(n string) bool { return u.peer(n).boot != "" && !u.peer(n).off }
	return booted(u.here) || !u.peer(u.here).answers && slices.ContainsFunc(u.answering(), booted)
}

// afterBoot ends the shutdown for a node that has booted since: when all nodes have gone off, or after stayOnTime.
func (u *unit) afterBoot(ctx context.Context, r request) {
	if u.sawDone.IsZero() {
		u.sawDone = u.Clock.Now()
	}
	u.sync(ctx)
	on := slices.IndexFunc(u.Names, func(n string) bool { return u.peer(n).off })
	if slices.ContainsFunc(r.Stay, func(n string) bool { return n != u.here && u.peer(n).off }) {
		u.sawOn = u.Clock.Now()
	}
	if until := u.sawDone.Add(stayOnTime); on >= 0 && u.Clock.Now().Before(until) {
		u.waitFor(progress.Wait{For: u.Names[on] + " to go off, or `quorate shutdown --undo`", Until: until})
		return
	}
	stayed := slices.ContainsFunc(r.Stay, func(n string) bool { return u.peer(n).answers })
	if until := u.sawOn.Add(powerCutTime); !stayed && u.Clock.Now().Before(until) {
		u.waitFor(progress.Wait{For: "the UPS to cut the power, or `quorate shutdown --undo`", Until: until})
		return
	}
	u.amend(ctx, func(now *request) bool {
		same := now.At.Equal(r.At)
		*now = request{ID: u.id, At: now.At}
		return same
	})
}

// serveOn does one round while the cluster is wanted on. over is true if the node has nothing left to do.
func (u *unit) serveOn(ctx context.Context) (over bool, err error) {
	now := u.Clock.Now()
	w, works := u.otherWorks()
	if _, silent := u.worker(); works || w.Ended && w.Off && !w.Final && silent < commandFirst || now.Before(u.retry) {
		u.answered = now
		return false, nil
	}
	quorate := u.hasQuorum(ctx, u.wake)
	var state savedState
	if quorate {
		state, _, err = u.loadState(ctx)
	}
	switch {
	case errors.Is(err, errDamaged):
		return false, err
	case err == nil && u.reader() != "":
		u.answered = now
	case now.Sub(u.answered) > apiPatience:
		return false, errors.Join(errors.New("the state of the cluster cannot be read over SSH and the API"), err)
	}
	switch {
	case !quorate || err != nil:
		return false, nil
	case state.Began.IsZero() || !slices.Contains(state.Nodes, u.here):
		if w.Start != nil && !u.report.Started {
			u.report = w.Start
		}
		return u.startAsUsual(ctx)
	case state.Late && !u.online(u.here):
		return false, nil
	}
	if u.sync(ctx); u.wanted().Off {
		return false, nil
	}
	if _, works := u.otherWorks(); works {
		return false, nil
	}
	report, err := u.start(ctx)
	switch {
	case mustEnd(ctx, err), errors.Is(err, errQuorumLost):
		return false, ctx.Err()
	case err == nil:
		u.report = report
		if again, err := u.clusterState(ctx); err == nil && !slices.Contains(again.Nodes, u.here) {
			return true, nil
		}
	case !errors.Is(err, errPending):
		if u.failures++; u.failures == 3 {
			return false, err
		}
	}
	if err != nil {
		u.log.Warning("", "", err.Error(), nil)
	}
	u.retry = u.Clock.Now().Add(retryPause)
	return false, nil
}

// startAsUsual does what Proxmox VE does at a boot, if the node still has the drop-in of a shutdown that no longer has a state.
// It waits for a task startall that runs: a second one would skip the guests that run, and with them the pauses of the order.
func (u *unit) startAsUsual(ctx context.Context) (over bool, err error) {
	err = u.run(ctx, u.here, nodes.ReadFile(startDropIn))
	if _, missing := errors.AsType[*nodes.CommandError](err); missing {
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
		if sent { // perhaps only the reply was lost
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
	_, runs := nodeState{tasks: tasks}.task(0, "startall")
	return runs, err
}
