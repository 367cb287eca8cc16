package shutdown

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
)

// A Shutdown switches the whole cluster off. Undo starts it again.
type Shutdown struct {
	Within  time.Duration // everything has to be off by then; 0 for no limit
	Here    string        // the node that runs the command and goes off last, "" if that is another machine
	StayOn  bool          // leave the last node on
	Local   nodes.Shell   // runs commands on this machine, if it is a node and its SSH does not answer; may be nil
	Confirm func(*ShutdownReport) (bool, error)
}

// Times of a shutdown.
const (
	taskTimeout     = 10 * time.Minute // until running tasks are cancelled, if there is no time limit
	disarmTimeout   = time.Minute      // the HA manager works in rounds of 10 s, and usually needs usualDisarmTime
	usualDisarmTime = 30 * time.Second
	haTimeout       = 3 * time.Minute  // if another node must become the HA master first
	guestTimeout    = 3 * time.Minute  // for a guest without "down" in its startup order, as in Proxmox VE
	forceStopTime   = 15 * time.Second // Proxmox VE needs it to stop a guest that does not react
	powerOffTimeout = 90 * time.Second // for all nodes to go off
)

// How a person ends a wait of the shutdown.
const undoHint = "`quorate shutdown --undo` starts everything again; `quorate shutdown --within 3m` switches off sooner"

// A shutdownRun is the work of switching the cluster off.
type shutdownRun struct {
	*session
	asked  request // what this process has asked for; zero in a unit
	seen   cluster.State
	state  savedState
	report *ShutdownReport

	stateErr      error    // why the state of the cluster could not be read; it must not be replaced then
	stateMayBeOld bool     // it was read without quorum or while pmxcfs restarted, and can lack an earlier shutdown
	merged        []string // nodes whose own state was read

	up          []string             // nodes that are online or answer
	nodes       map[string]nodeState // of up
	running     []Guest              // now, those that stop first at the beginning
	backupOnly  map[int]bool         // VMs that a backup has started
	orderUnread map[int]bool         // guests whose startup order could not be read yet
	saved       string               // the state as it was last saved
	prepared    map[string]string    // by node: what it has got for its next start

	stops      map[int]*guestStop // by VMID
	cancelled  []string           // UPIDs
	triedBoots []string           // nodes whose guests with "Start at boot" this worker has tried to read
	disarmed   bool               // HA has released its guests
	haRunsHere bool               // the services of HA still have to be stopped on the node of this process
}

func (s *session) newShutdownRun(asked request) *shutdownRun {
	return &shutdownRun{
		session:  s,
		asked:    asked,
		report:   &ShutdownReport{Cluster: s.Name},
		prepared: map[string]string{},
		stops:    map[int]*guestStop{},
	}
}

// request returns what d asks for at a time.
func (d Shutdown) request(s *session, at time.Time) request {
	r := request{At: at, Off: true}
	if d.Within > 0 {
		r.End = at.Add(d.Within).Round(0)
		r.Within = d.Within
	}
	if last := cmp.Or(s.here, s.reader()); d.StayOn && last != "" {
		r.Stay = []string{last}
	}
	return r
}

// Run switches the cluster off. With a time limit, a part that fails or takes too long does not stop it. If a shutdown is
// running, Run waits for it, and the earlier time limit counts. If ctx is cancelled, the shutdown stops until the next request.
func Run(ctx context.Context, c *operation.Cluster, d Shutdown) (*ShutdownReport, error) {
	if d.Confirm != nil {
		plan, err := Plan(ctx, c, d)
		if err != nil {
			return nil, err
		}
		if yes, err := d.Confirm(plan); err != nil || !yes {
			return nil, cmp.Or(err, operation.ErrNotConfirmed)
		}
	}

	began := c.Clock.Now()
	s := newSession(c, "shutdown", d.Here)
	s.local = d.Local
	defer s.close()

	readerStaysOn := d.StayOn && s.here == ""
	needsReader := d.Within == 0 || readerStaysOn
	if needsReader {
		s.exchangeWithAll(ctx)
		s.findReader(ctx)
	}
	if d.Within == 0 {
		if err := s.waitForOthers(ctx); err != nil {
			return nil, err
		}
		began = c.Clock.Now()
	}

	asked := d.request(s, began)
	if report := s.recentReport(ctx, asked); report != nil {
		report.Duration = operation.SecondsOf(c.Clock.Now().Sub(began))
		return report, nil
	}

	err := s.publishRequest(ctx, asked)
	if errors.Is(err, errNoNode) {
		s.newShutdownRun(asked).prepareHere(ctx) // the others can be off already
		return nil, err
	}

	report := &ShutdownReport{Cluster: c.Name}
	if err == nil {
		report, err = s.serveShutdown(ctx, asked)
	}
	if err == nil {
		report.Duration = operation.SecondsOf(c.Clock.Now().Sub(began))
		return report, nil
	}

	if errors.Is(ctx.Err(), context.Canceled) {
		s.holdAfterInterrupt(ctx, s.id)
	}
	wanted := s.wanted()
	if errors.Is(err, errNotBegun) {
		return nil, err
	}
	return report, unfinishedShutdown(err, wanted)
}

// unfinishedShutdown adds the state of the cluster and the next step to the error of a shutdown that has begun.
func unfinishedShutdown(err error, wanted request) error {
	switch {
	case !wanted.Off:
		return operation.Unfinished(err, "the cluster starts again", "wait until that command has finished, then run `quorate status`")
	case wanted.Phase == phaseHeld:
		return operation.Unfinished(err, "the cluster is partly switched off",
			"run this command again to continue, or `quorate shutdown --undo` to start everything again")
	}
	return operation.Unfinished(err, "the nodes continue the shutdown without this command",
		"nothing, or run `quorate shutdown --undo` on a node to start everything again")
}

// recentReport returns the report of a shutdown that has just switched off all nodes but those that stay on, as asked. NUT runs a
// second shutdown after the first one, and that should not use up the battery. If the nodes are still going off, it waits for them.
func (s *session) recentReport(ctx context.Context, asked request) *ShutdownReport {
	if s.here == "" || len(asked.Stay) == 0 {
		return nil
	}

	s.exchange(ctx, []string{s.here}, withholdDone)
	r := s.wanted()
	w, _ := s.worker()
	stayedOn := r.Phase == phaseDone && slices.Contains(r.Stay, s.here)
	hasRecentReport := w.Stop != nil && s.Clock.Now().Sub(w.Alive) <= time.Minute
	if !stayedOn || !hasRecentReport {
		return nil
	}

	if !w.Ended { // a new request could be undone, and the UPS would then not restart the nodes that are off
		v := s.newShutdownRun(asked)
		report := *w.Stop
		v.report = &report
		if v.followPowerOff(ctx) != nil {
			return nil
		}
		return v.report
	}
	return w.Stop
}

// waitForOthers takes the cluster lock like other operations, unless a shutdown or start has it.
func (s *session) waitForOthers(ctx context.Context) error {
	if !s.quorate() {
		return nil
	}
	state, _ := s.clusterState(ctx) // the plan reports its error
	inProgress := !state.Began.IsZero() && !state.OnlyLateNodesLeft
	if _, works := s.otherWorker(); works || inProgress {
		return nil
	}

	c := *s.Cluster
	c.Job = operation.Job{}
	var err error
	_, s.unlock, err = c.Lock(ctx, "switch the cluster off", nodes.LockRequest{For: "shutdown", Wait: s.Wait})
	return err
}

// serveShutdown does the work, or waits while another process does it.
func (s *session) serveShutdown(ctx context.Context, asked request) (*ShutdownReport, error) {
	firstWorker, _ := s.worker()
	report := &ShutdownReport{Cluster: s.Name}
	for {
		s.mergeOwnRequest(ctx, asked)
		r := s.wanted()
		w, works := s.otherWorker()

		// The nodes can still have the last record of the worker of an earlier shutdown.
		ofEarlierShutdown := firstWorker.PoweringOff && w.Since.Equal(firstWorker.Since)
		nodesGoOff := w.PoweringOff && w.Stop != nil && !ofEarlierShutdown
		switch {
		case nodesGoOff || r.Phase == phaseDone:
			v := s.newShutdownRun(asked)
			if nodesGoOff {
				v.report = w.Stop
			}
			v.prepareHere(ctx)
			return v.report, v.followPowerOff(ctx)
		case !r.Off:
			return report, errUndone
		case r.Phase == phaseHeld:
			return report, errHeld
		case !works || !w.Off: // no other process works on a shutdown
			v := s.newShutdownRun(asked)
			report = v.report
			if err := v.work(ctx); !errors.Is(err, errReplaced) {
				return report, err
			}
		}

		if err := s.followWorker(ctx); err != nil {
			return report, err
		}
		if s.here == "" && len(s.answering()) == 0 {
			return report, errNoNode
		}
	}
}

// staysUp returns whether a node answers and does not shut down.
func (s *session) staysUp(ctx context.Context, node string) bool {
	state, err := s.systemState(ctx, node)
	return err == nil && state != "stopping"
}

// systemState returns the state of systemd on a node.
func (s *session) systemState(ctx context.Context, node string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	out, err := nodes.Run(ctx, s.Nodes.Shell(node), nodes.SystemState())
	if _, ran := errors.AsType[*nodes.CommandError](err); ran {
		err = nil
	}
	return strings.TrimSpace(out), err
}

// errNotBegun is part of an error before the first change.
var errNotBegun = errors.New("the shutdown has not begun")

// work switches the cluster off as the worker. Without a time limit, an error stops the shutdown until the next request.
func (v *shutdownRun) work(ctx context.Context) error {
	if err := v.session.work(ctx, workOff, v.runSteps); err != nil {
		return err
	}

	v.prepareHere(ctx)
	return v.powerOffLast(ctx)
}

// runSteps carries out the shutdown until only the last node is on. With a time limit, the error of a step is only a warning.
// Without one, the error puts the shutdown on hold until the next request.
func (v *shutdownRun) runSteps(ctx context.Context) error {
	steps := []func(context.Context) error{v.begin, v.endTasks, v.disarm, v.stopGuests, v.finishDisarm, v.setNoout, v.powerOff}
	for _, step := range steps {
		v.waitFor(progress.Wait{})
		err := v.confirmWorker(ctx)
		if err == nil {
			err = step(ctx)
		}

		switch {
		case mustEnd(ctx, err):
			return err
		case v.hasTimeLimit():
			v.warn(err)
		case err != nil:
			v.holdAfterError(ctx)
			return err
		}
	}
	return nil
}

// confirmWorker is that of the session. Two requests that were made at the same time both count.
func (v *shutdownRun) confirmWorker(ctx context.Context) error {
	err := v.session.confirmWorker(ctx)
	if err == nil {
		v.mergeOwnRequest(ctx, v.asked)
	}
	return err
}

// begin reads what runs, and saves it.
func (v *shutdownRun) begin(ctx context.Context) error {
	v.findReader(ctx)
	v.takeLock(ctx, "shutdown")
	err := v.plan(ctx, v.wanted())
	v.report.Planned = false

	// With a time limit, the shutdown continues after an error, so it saves the part of the plan that could be read.
	if err == nil || v.hasTimeLimit() {
		err = errors.Join(err, v.confirmWorker(ctx))
	}
	continuesAnyway := v.hasTimeLimit() && !mustEnd(ctx, err)
	if err == nil || continuesAnyway {
		err = errors.Join(err, v.save(ctx))
	}

	if err != nil && !v.hasTimeLimit() && !mustEnd(ctx, err) {
		return fmt.Errorf("%w: %w", errNotBegun, err)
	}
	return err
}

// warn adds an error to the report, if there is one.
func (v *shutdownRun) warn(err error) {
	if err != nil && !slices.Contains(v.report.Warnings, err.Error()) {
		v.log.Warning("", "", err.Error(), nil)
		v.report.Warnings = append(v.report.Warnings, err.Error())
	}
}

// hasTimeLimit reports whether the shutdown has a time limit. A newer request can set one.
func (v *shutdownRun) hasTimeLimit() bool { return !v.wanted().End.IsZero() }

// nodeTime is the part of a time limit in which the nodes go off.
func powerOffReserve(within time.Duration) time.Duration { return min(powerOffTimeout, within/2) }

// timeLeft is the time until the limit, without the time that the nodes need to go off.
func (v *shutdownRun) timeLeft() time.Duration {
	r := v.wanted()
	if r.End.IsZero() {
		return math.MaxInt64
	}
	return max(r.End.Sub(v.Clock.Now())-powerOffReserve(r.Within), 0)
}

// until returns a wait of the shutdown that ends after d.
func (v *shutdownRun) newWait(what string, d time.Duration) progress.Wait {
	return progress.Wait{For: what, Until: v.Clock.Now().Add(d), End: undoHint}
}
