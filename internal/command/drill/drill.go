package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// A failure describes the fault that a drill causes on a node: the commands that cause it, and those that end it.
type failure struct {
	node string
	text string // the action, for the log: "reset the node"
	// commands run in order, and the last one causes the failure. Earlier ones prepare it, for example by starting the undo timer, which
	// ends the failure if the drill cannot. The list is empty if a person causes the failure.
	commands []nodes.Command
	// undo ends the failure with its first command, and stops the undo timer with the others. The list is empty if the drill cannot end the
	// failure, as after a reset.
	undo []nodes.Command
}

// A drill causes a failure, observes the cluster every second, and notes when each phase was first seen.
type drill struct {
	failure
	c        *operation.Cluster
	log      *operation.EventLog
	report   *DrillReport
	guests   []pve.Guest // HA guests that the failure affects
	alerts   *alertWatch // nil without a pager
	writer   *writer     // nil if writes are not measured
	accepted []string    // risks that the user has accepted; Ceph health checks named here are treated as muted

	background   sync.WaitGroup     // for the goroutine that runs the command that causes the failure
	result       chan error         // receives the result of the command that causes the failure
	failedAt     time.Time          // when the failure was caused
	observedAt   time.Time          // when the drill last tried to read the cluster
	last         view               // the result of the last successful read
	readErr      error              // why the last read failed; nil if it succeeded
	running      map[string]Service // the affected HA guests that run again, by HA resource ID
	blindTime    time.Duration      // the total time in which no node answered
	healthySince time.Time          // when the cluster became fully recovered, minus the blindTime until then; zero if it is not
}

// A view is what a node reports about the cluster.
type view struct {
	pve.Members
	ha   pve.HA
	ceph *pve.CephStatus // nil if Ceph does not answer
	at   time.Time       // when the last answer arrived; a wait for Ceph that ends without an answer does not count
}

// Time limits of drills.
const (
	// effectLimit is how long the drill waits for the cluster to notice a stopped OSD or a blocked link, including effectTime.
	effectLimit = 2 * time.Minute
	// effectTime is how long the drill keeps an OSD or a link down after the cluster has noticed it, so that later effects show.
	effectTime = 15 * time.Second
	// recoveryTime is how long the drill waits for the cluster to recover. It is long, because servers boot slowly.
	recoveryTime = 30 * time.Minute
	// peeringTime is how long placement groups may be inactive without failing the drill. They are inactive for a moment after
	// each change of the OSDs, and Ceph updates their reported state only every 5 s.
	peeringTime = 12 * time.Second
	// cephViewLimit limits the read of Ceph's status. Ceph does not answer during a monitor election, and that must not delay the
	// observation of nodes and guests.
	cephViewLimit = 3 * time.Second
)

// cause starts the failure. After an error, the caller has to check hasStarted. If that is false, the failure was not caused, and the
// caller must not undo it: an undo timer on the node may belong to another drill.
func (d *drill) cause(ctx context.Context) error {
	last := max(len(d.commands)-1, 0)
	preparations := d.commands[:last]
	if err := d.c.Run(ctx, d.node, preparations...); err != nil {
		return fmt.Errorf("%w; the drill did not start", err)
	}

	d.log.Change(d.node, d.text)
	d.failedAt = d.c.Clock.Now()
	d.observedAt = d.failedAt
	d.report.At = d.failedAt
	d.running = map[string]Service{}
	d.result = make(chan error, 1)

	runLastCommand := func() { d.result <- d.c.Run(ctx, d.node, d.commands[last]) }
	switch {
	case d.undo != nil: // the node stays reachable, so the command returns
		runLastCommand()
		return <-d.result
	case d.commands != nil: // the command takes the node down, so its SSH connection may hang
		d.startInBackground(ctx, runLastCommand)
	}
	return nil
}

// startInBackground calls run in a goroutine, and waits until it has ended or until sendTime has passed. The wait uses real time, not the
// cluster's clock, so that a simulated clock in a test does not advance before the command was sent.
func (d *drill) startInBackground(ctx context.Context, run func()) {
	const sendTime = 2 * time.Second // shorter than corosync's timeout, so the wait does not delay the first phase
	sending, ended := context.WithTimeout(ctx, sendTime)
	d.background.Go(func() {
		defer ended()
		run()
	})
	<-sending.Done()
}

func (d *drill) hasStarted() bool { return !d.failedAt.IsZero() }

// end runs the undo commands: the first ends the failure, and the others stop the undo timer. If a command fails, the rest is skipped,
// so that the timer can still end the failure. If stopTimer is true, the rest runs even after an error.
//
// The first command is sent even if this drill has lost the cluster lock. The others need the lock, because without it the timer may belong
// to another drill.
func (d *drill) end(ctx context.Context, stopTimer bool) (err error) {
	for i, command := range d.undo {
		if err != nil && !stopTimer {
			break
		}

		set := d.c.Nodes
		if i == 0 {
			set = d.c.Unguarded
		}
		_, commandErr := nodes.Run(ctx, set.Shell(d.node), command)
		err = cmp.Or(err, commandErr)
	}
	return err
}

// observeUntil observes the cluster every second until check reports done. Reaching the time limit is only a warning, so that the drill
// continues. An error means that the command that causes the failure has failed, or that ctx has ended.
func (d *drill) observeUntil(ctx context.Context, what string, limit time.Duration, check func() (done bool, missing []string)) error {
	p := wait.Poll{Clock: d.c.Clock, What: what, Every: time.Second, Limit: limit, Show: d.log.ShowWait(d.node)}
	err := p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if err := d.observe(ctx); err != nil {
			return false, "", err
		}
		done, missing := check()
		if d.readErr != nil {
			return done, "no node answers: " + d.readErr.Error(), nil
		}
		return done, strings.Join(missing, "; "), nil
	})
	if errors.Is(err, wait.ErrTimeout) {
		d.log.Warning(d.node, "", err.Error(), nil)
		return nil
	}
	return err
}

// observe reads the cluster once, and notes the alerts, restarted guests and phases that are new. If no node answers, it only notes that,
// and returns no error.
func (d *drill) observe(ctx context.Context) error {
	select {
	case err := <-d.result:
		var failed *nodes.CommandError
		// Only an exit code from 1 to 127 shows that the command has failed. A broken connection is expected when the node goes down, and a
		// shutdown can kill the command with a signal (128 and above).
		if errors.As(err, &failed) && failed.Code > 0 && failed.Code < 128 {
			return err
		}
	default:
	}

	defer d.writer.renewLease(ctx) // deferred, because this call can be slow and would make the times of the phases too long
	v, err := d.view(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}

	now := d.c.Clock.Now()
	if d.alerts != nil {
		d.alerts.observe(ctx, d, now)
	}

	before := d.observedAt
	d.observedAt = now
	d.readErr = err
	if err != nil {
		d.blindTime += now.Sub(before)
		return nil
	}

	d.last = v
	d.observeGuests(ctx)
	for i := range d.report.Phases {
		p := &d.report.Phases[i]
		if p.After == nil && p.seen(v) {
			p.setTime(v.at.Sub(d.failedAt))
			d.log.Change(d.node, fmt.Sprintf("after %s: %s (%s)", p.After, p.Text, p.Name))
		}
	}
	return nil
}

// view reads the state of the cluster from the current observer node. If that fails, another node becomes the observer.
func (d *drill) view(ctx context.Context) (v view, err error) {
	if d.report.Observer != "" {
		if v, err = d.viewFrom(ctx, d.report.Observer); err == nil {
			return v, nil
		}
	}
	m, merr := d.c.Members(ctx, d.node)
	if merr != nil {
		return v, errors.Join(err, merr)
	}
	d.report.Observer = m.Node
	return d.viewFrom(ctx, m.Node)
}

// viewWithCeph reads the state of the cluster as view does, but fails if Ceph does not answer.
func (d *drill) viewWithCeph(ctx context.Context) (view, error) {
	v, err := d.view(ctx)
	if err == nil && v.ceph == nil {
		err = errors.New("no answer from Ceph")
	}
	return v, err
}

// viewFrom reads the members, the HA state and Ceph's status from one node. It fails if that node has no quorum.
func (d *drill) viewFrom(ctx context.Context, node string) (v view, err error) {
	if v.Members, err = nodes.MembersAt(ctx, d.c.Nodes, node); err != nil {
		return v, err
	}
	if !v.Quorate {
		return v, fmt.Errorf("%s: %w", node, nodes.ErrNoQuorum)
	}

	if v.ha, err = d.c.StateReader().HA(ctx, node); err != nil {
		return v, err
	}
	// Drop the HA entries of nodes that are not cluster members. The HA manager can keep the last state of a node that was removed during
	// its maintenance, or while no manager ran (PVE::HA::NodeStatus).
	v.ha.Nodes = slices.DeleteFunc(v.ha.Nodes, func(n pve.HANode) bool {
		listed, _ := v.Has(n.Name)
		return !listed
	})
	v.at = d.c.Clock.Now()

	// An error leaves v.ceph nil, which means that Ceph does not answer.
	_ = operation.Within(ctx, cephViewLimit, func(ctx context.Context) error {
		ceph, err := pve.ReadCephStatus(ctx, d.c.Nodes.API(node), node)
		if err == nil {
			d.muteAccepted(ceph.Health.Checks)
			v.ceph = &ceph
			v.at = d.c.Clock.Now()
		}
		return err
	})
	return v, nil
}

// muteAccepted marks the Ceph health checks that the user has accepted as muted, so that the drill does not wait for them to clear.
func (d *drill) muteAccepted(checks map[string]pve.CephCheck) {
	for code, check := range checks {
		if slices.Contains(d.accepted, code) {
			check.Muted = pve.Bool{V: true, Known: true}
			checks[code] = check
		}
	}
}

// hasSeen reports whether a phase has happened.
func (d *drill) hasSeen(phase string) bool { return d.report.after(phase) != nil }

// finish completes the report: it fails the drill for each needed phase that did not happen and each bad phase that did, and adds the time
// in which no node answered.
func (d *drill) finish() {
	r := d.report
	r.end = operation.Seconds(d.observedAt.Sub(d.failedAt).Seconds())
	for _, p := range r.Phases {
		switch {
		case p.Needed && p.After == nil:
			r.Failed = append(r.Failed, "did not happen: "+p.Text)
		case p.Bad && p.After != nil:
			r.Failed = append(r.Failed, fmt.Sprintf("after %s: %s", p.After, p.Text))
		}
	}
	if d.blindTime > 0 {
		r.Blind = operation.SecondsOf(d.blindTime)
	}
}
