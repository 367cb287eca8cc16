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

// A failure is what a drill causes on a node, and how it ends it.
type failure struct {
	node string
	text string // what happens: "reset the node"
	// The last command causes the failure. The one before arms a timer that ends it if the drill cannot. There are none if a
	// person causes the failure.
	commands []nodes.Command
	// The first command ends the failure, the others stop the timer. There are none if the drill cannot end it.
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
	accepted []string    // risks; the drill does not wait for the health checks among them

	background   sync.WaitGroup     // for the goroutine that runs the command that causes the failure
	result       chan error         // receives the result of the command that causes the failure
	failedAt     time.Time          // when the failure was caused
	observedAt   time.Time          // when the drill last tried to read the cluster
	last         view               // the result of the last successful read
	readErr      error              // why the last read failed; nil if it succeeded
	running      map[string]Service // the affected HA guests that run again, by HA resource ID
	blindTime    time.Duration      // the total time in which no node answered
	healthySince time.Time          // since when the cluster has been fully recovered; zero if it is not
}

// A view is what a node reports about the cluster.
type view struct {
	pve.Members
	ha   pve.HA
	ceph *pve.CephStatus // nil if Ceph does not answer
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

// cause starts the failure. An error before d.started means that nothing was changed.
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

// startInBackground returns when run has ended, or after sendTime. That is real time: a simulated clock must not run ahead of the command.
func (d *drill) startInBackground(ctx context.Context, run func()) {
	const sendTime = 2 * time.Second // corosync needs longer to give up a node
	sending, ended := context.WithTimeout(ctx, sendTime)
	d.background.Go(func() {
		defer ended()
		run()
	})
	<-sending.Done()
}

func (d *drill) hasStarted() bool { return !d.failedAt.IsZero() }

// end ends the failure. The first command is sent even if the run has lost the cluster lock. The others are not, because the
// timer may then belong to another drill. If the failure cannot be ended, its timer has to stay, except with stopTimer.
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

// observeUntil observes the cluster every second until check returns true. At the time limit, it warns of what is missing, and the drill
// continues. It fails if the failure could not be caused.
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

// observe notes what is new. It is no error if no node answers.
func (d *drill) observe(ctx context.Context) error {
	select {
	case err := <-d.result:
		var failed *nodes.CommandError
		// Other errors come from the connection, which ends with the node. A shutdown can also end the command by a signal.
		if errors.As(err, &failed) && failed.Code > 0 && failed.Code < 128 {
			return err
		}
	default:
	}

	defer d.writer.renewLease(ctx) // after the phases, whose times it must not change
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
			p.After = operation.SecondsOf(now.Sub(d.failedAt))
			p.Slow = p.limit > 0 && now.Sub(d.failedAt) > p.limit
			d.log.Change(d.node, fmt.Sprintf("after %s: %s (%s)", p.After, p.Text, p.Name))
		}
	}
	return nil
}

// view reads from the last observer, or from another node if it does not answer.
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

// viewWithCeph is view, and fails if Ceph does not answer.
func (d *drill) viewWithCeph(ctx context.Context) (view, error) {
	v, err := d.view(ctx)
	if err == nil && v.ceph == nil {
		err = errors.New("no answer from Ceph")
	}
	return v, err
}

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
	// A node that was removed during its maintenance, or while no manager ran, can keep its last state (PVE::HA::NodeStatus).
	v.ha.Nodes = slices.DeleteFunc(v.ha.Nodes, func(n pve.HANode) bool {
		listed, _ := v.Has(n.Name)
		return !listed
	})

	_ = operation.Within(ctx, cephViewLimit, func(ctx context.Context) error {
		ceph, err := pve.ReadCephStatus(ctx, d.c.Nodes.API(node), node)
		if err == nil {
			d.muteAccepted(ceph.Health.Checks)
			v.ceph = &ceph
		}
		return err
	})
	return v, nil
}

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

// finish adds to the report what was seen.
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
