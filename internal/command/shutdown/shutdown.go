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
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/ui/progress"
)

// A Shutdown switches the whole cluster off. Start starts it again.
type Shutdown struct {
	Within  time.Duration // time limit until all nodes are off; 0 for no limit
	Here    string        // the node that runs the command, and goes off last; "" if the command runs outside the cluster
	StayOn  bool          // leave the last node on, for example so that it can tell the UPS to cut the power
	ByUPS   bool          // the UPS asks, so the return of the power cancels the shutdown
	Local   nodes.Shell   // runs commands on Here without SSH, in case its SSH does not answer; may be nil
	Confirm func(*ShutdownReport) (bool, error)
}

// Times of a shutdown.
const (
	taskTimeout   = 10 * time.Minute // the longest wait for running tasks, before they are cancelled
	disarmTimeout = time.Minute      // reserved for disarming HA, when the time for running tasks is computed
	// usualDisarmTime is how long disarming HA normally takes. The HA manager works in rounds of 10 s.
	usualDisarmTime = 30 * time.Second
	haTimeout       = 3 * time.Minute  // for a wait for HA; long enough for another node to become the HA master first
	guestTimeout    = 3 * time.Minute  // for a guest without "down" in its startup order, as in Proxmox VE
	forceStopTime   = 15 * time.Second // Proxmox VE needs this long to stop a guest that does not react
	powerOffTimeout = 90 * time.Second // for all nodes to go off
)

// undoHint tells the user how to end a wait of the shutdown.
const undoHint = "`quorate shutdown --undo` starts everything again; `quorate shutdown --within 3m` switches off sooner"

// A shutdownRun holds what one worker knows while it switches the cluster off.
type shutdownRun struct {
	*session
	asked request // the request that this process has made; zero if the process is the unit of a node
	// seen is the cluster as the method plan has read it, at the beginning of the run.
	seen   cluster.State
	state  savedState
	report *ShutdownReport

	stateErr      error    // why stateFile could not be read; save then replaces the file only if it is damaged
	stateMayBeOld bool     // stateFile was read without quorum or while pmxcfs restarted, so an earlier shutdown may be missing
	merged        []string // nodes whose nodeStateFile was merged into state

	up          []string             // nodes that are online in the cluster or answer over SSH
	nodes       map[string]nodeState // the tasks and guests of each node in up
	running     []Guest              // the guests that run now, in the order in which they stop
	backupOnly  map[int]bool         // VMs that are off, and have a QEMU process only for a backup
	orderUnread map[int]bool         // guests whose startup order could not be read yet
	saved       string               // state as JSON, as it was last written to stateFile
	prepared    map[string]string    // by node: a fingerprint of the files that were written there for its next boot

	pendingNetworks []string // nodes with a pending network configuration that the shutdown sets aside

	pagersDoneAt time.Time // when the pagers have had the time to report the shutdown, which they see in MetricsFile

	stops      map[int]*guestStop // by VMID
	cancelled  []string           // UPIDs of the tasks that the shutdown has cancelled
	triedBoots []string           // nodes whose guests with "Start at boot" this worker has tried to read
	disarmed   bool               // HA is disarmed, and no longer manages the guests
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

// request returns the request to switch the cluster off, as made at the given time.
func (d Shutdown) request(s *session, at time.Time) request {
	r := request{At: at, Off: true, ByUPS: d.ByUPS}
	if d.Within > 0 {
		r.End = at.Add(d.Within).Round(0)
		r.Within = d.Within
	}
	if last := cmp.Or(s.here, s.reader()); d.StayOn && last != "" {
		r.Stay = []string{last}
	}
	return r
}

// Run switches the cluster off. With a time limit, it continues after a step that fails or takes too long. If another shutdown is
// already running, Run waits for that one, and the earlier of the two time limits applies. If ctx is cancelled, the shutdown is put
// on hold until the next request.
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

	// Find a node whose API answers only if it is needed here: for the cluster lock, or as the node that stays on.
	readerStaysOn := d.StayOn && s.here == ""
	needsReader := d.Within == 0 || readerStaysOn
	if needsReader {
		s.exchangeWithAll(ctx)
		s.findSourceNode(ctx)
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
		s.newShutdownRun(asked).prepareHere(ctx) // the other nodes may be off already, and this one must still be prepared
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
		s.handOver(ctx, asked)
	}
	wanted := s.wanted()
	if errors.Is(err, errNotBegun) {
		return nil, err
	}
	return report, unfinishedShutdown(err, wanted)
}

// handOver prepares the nodes if this process has to end before it has done that, for example because its own node reboots. Only the
// unit of a prepared node can continue the shutdown.
func (s *session) handOver(ctx context.Context, asked request) {
	w, works := s.otherWorker()
	hasSuccessor := works && w.Off
	if !s.wanted().isStopping() || s.hasPrepared || hasSuccessor {
		return
	}

	ctx, cancel := operation.AfterEnd(ctx)
	defer cancel()
	if err := s.work(ctx, workOff, s.newShutdownRun(asked).begin); err != nil {
		s.log.Warning("", "", "the other nodes may not continue the shutdown: "+err.Error(), nil)
	}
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

// recentReport recognizes a repeated shutdown. NUT (the UPS software) runs a second shutdown right after the first one, and repeating
// the work would use up the battery. So if a shutdown has just finished and has left this node on, and the request asked also leaves a
// node on, recentReport returns the report of the finished shutdown. Otherwise it returns nil. If the other nodes are still going off,
// recentReport waits for them.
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

	// The worker still waits for the other nodes to go off. Wait too, but make no new request. If a new request were undone, the UPS
	// would not cut the power, and the nodes that are off need that power cut to boot again.
	if !w.Ended {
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

// waitForOthers waits for the cluster lock and takes it, so that the shutdown does not interrupt another operation. It does nothing
// without quorum, or if a shutdown or start is in progress, which can hold the lock itself.
func (s *session) waitForOthers(ctx context.Context) error {
	if !s.quorate() {
		return nil
	}
	state, _ := s.clusterState(ctx) // plan reads the state again, and reports the error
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

// serveShutdown switches the cluster off as the worker, or waits while another process is the worker. It returns when the nodes go
// off, or when the shutdown has failed, is undone or is put on hold.
func (s *session) serveShutdown(ctx context.Context, asked request) (*ShutdownReport, error) {
	firstWorker, _ := s.worker()
	report := &ShutdownReport{Cluster: s.Name}
	for {
		s.mergeOwnRequest(ctx, asked)
		r := s.wanted()
		w, works := s.otherWorker()

		// The nodes can still have the last record of the worker of an earlier shutdown. Its power-off must not count for this shutdown.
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

// staysUp reports whether a node answers over SSH and is not shutting down.
func (s *session) staysUp(ctx context.Context, node string) bool {
	state, err := s.systemState(ctx, node)
	return err == nil && state != "stopping"
}

// systemState returns the output of `systemctl is-system-running` on a node, such as "starting", "running" or "stopping". The exit
// status is ignored, because it is 0 only for "running".
func (s *session) systemState(ctx context.Context, node string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	out, err := nodes.Run(ctx, s.Nodes.Shell(node), nodes.SystemState())
	if _, ran := errors.AsType[*nodes.CommandError](err); ran {
		err = nil
	}
	return strings.TrimSpace(out), err
}

// errNotBegun is wrapped in an error that occurs before the shutdown has changed anything.
var errNotBegun = errors.New("the shutdown has not begun")

// work makes this process the worker, carries out the shutdown, and switches the last node off.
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

// confirmWorker calls session.confirmWorker. It then merges the request of this process into the newest one: if two commands have
// made a request at the same time, only one was kept, but the options of both must apply.
func (v *shutdownRun) confirmWorker(ctx context.Context) error {
	err := v.session.confirmWorker(ctx)
	if err == nil {
		v.mergeOwnRequest(ctx, v.asked)
	}
	return err
}

// begin takes the cluster lock, reads the cluster, and saves the state that the start needs.
func (v *shutdownRun) begin(ctx context.Context) error {
	v.findSourceNode(ctx)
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
		v.pagersDoneAt = v.Clock.Now().Add(pager.ShutdownReportTime)
		if err == nil || v.hasTimeLimit() {
			v.setPendingNetworksAside(ctx)
		}
	}

	if err != nil && !v.hasTimeLimit() && !mustEnd(ctx, err) {
		return fmt.Errorf("%w: %w", errNotBegun, err)
	}
	return err
}

// warn logs err and adds it to the warnings of the report, unless it is nil or already there.
func (v *shutdownRun) warn(err error) {
	if err != nil && !slices.Contains(v.report.Warnings, err.Error()) {
		v.log.Warning("", "", err.Error(), nil)
		v.report.Warnings = append(v.report.Warnings, err.Error())
	}
}

// hasTimeLimit reports whether the shutdown has a time limit. The answer can change during a run, because a newer request can add one.
func (v *shutdownRun) hasTimeLimit() bool { return !v.wanted().End.IsZero() }

// powerOffReserve returns the last part of a time limit, which is reserved for the power-off of the nodes.
func powerOffReserve(within time.Duration) time.Duration { return min(powerOffTimeout, within/2) }

// timeLeft returns the time until the nodes have to begin their power-off. Without a time limit, it returns the largest duration.
func (v *shutdownRun) timeLeft() time.Duration {
	r := v.wanted()
	if r.End.IsZero() {
		return math.MaxInt64
	}
	return max(r.End.Sub(v.Clock.Now())-powerOffReserve(r.Within), 0)
}

// newWait describes a wait of the shutdown that lasts at most d, for the progress display.
func (v *shutdownRun) newWait(what string, d time.Duration) progress.Wait {
	return progress.Wait{For: what, Until: v.Clock.Now().Add(d), End: undoHint}
}
