package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/operate"
	"github.com/quorate/quorate/provision"
)

// A longOperation runs as a unit of systemd on a node. Its options O go there as JSON, so they have no secrets and no functions.
type longOperation[O any] struct {
	kind   progress.Kind
	name   string // unique; a unit of an earlier release can still use it
	atBoot bool   // it continues after a boot of its node
	do     func(context.Context, *operate.Cluster, O) (operate.Report, error)
}

// A unitOperation is a longOperation with any options.
type unitOperation interface {
	is(name string) bool
	doJSON(context.Context, *operate.Cluster, json.RawMessage) (operate.Report, error)
}

// longOperations are all that a unit can run.
func longOperations() []unitOperation {
	return []unitOperation{
		rollingOperation(),
		enableMaintenanceOperation(),
		disableMaintenanceOperation(),
	}
}

func (o longOperation[O]) is(name string) bool { return o.name == name }

func (o longOperation[O]) doJSON(ctx context.Context, c *operate.Cluster, text json.RawMessage) (operate.Report, error) {
	var options O
	if err := json.Unmarshal(text, &options); err != nil {
		return nil, fmt.Errorf("options of %s: %w", o.name, err)
	}
	return o.do(ctx, c, options)
}

// reportOf converts the results of an operation. A nil pointer becomes no report.
func reportOf[R interface {
	comparable
	operate.Report
}](report R, err error) (operate.Report, error) {
	var none R
	if report == none {
		return nil, err
	}
	return report, err
}

// A longRequest is one call of a longOperation.
type longRequest[O any] struct {
	command string // for people, without "quorate"
	options O
	// prepare returns command and options if they depend on the cluster. It may be nil.
	prepare  func(context.Context, *operate.Cluster) (command string, options O, err error)
	confirm  func(context.Context, *operate.Cluster) error // shows the plan and asks; may be nil
	attached bool                                          // run it in this process
	avoid    string                                        // a node that should not run it
}

// run asks for the confirmation, starts the operation, shows its progress and writes its report.
func (o longOperation[O]) run(f *connectionFlags, stdout, stderr io.Writer, call longRequest[O]) (int, error) {
	return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
		command, options := call.command, call.options
		if call.prepare != nil {
			var err error
			if command, options, err = call.prepare(d.interruptible, d.cluster); err != nil {
				return d.fail(err)
			}
		}
		encoded, err := json.Marshal(options)
		if err != nil {
			return d.fail(err)
		}
		r := runner.Request{
			ID: runner.NewID(time.Now()), Kind: o.kind, Name: o.name, Command: command, Options: encoded,
			Nodes: d.cluster.Names, Transport: *f.via, Who: caller(), Wait: d.cluster.Wait, AtBoot: o.atBoot,
		}
		var host runner.Host
		var noHost error
		if !call.attached {
			host, noHost = findHost(d.interruptible, d.cluster, call.avoid)
		}
		warn := func(why error) {
			fmt.Fprintf(stderr, "quorate: this operation ends if the terminal is closed: %s\n", plaintext.Line(d.redact.Clean(plain(why))))
		}
		if noHost != nil && d.interruptible.Err() == nil && !errors.Is(noHost, runner.ErrNoNode) {
			warn(noHost)
		}
		if call.confirm != nil {
			planned := *d.cluster
			planned.Here = cmp.Or(host.Node, planned.Here)
			planned.Job.AtBoot = o.atBoot && host.Node != ""
			if err := call.confirm(d.interruptible, &planned); err != nil {
				return d.fail(err)
			}
		}
		if host.Node != "" {
			deadline, _ := ctx.Deadline()
			r.Timeout = time.Until(deadline)
			err := runner.Start(d.interruptible, host, r)
			if err == nil {
				return d.follow(ctx, runner.Follower{ID: r.ID, Kind: r.Kind, AtBoot: r.AtBoot, Node: host.Node}, true)
			}
			if d.interruptible.Err() != nil {
				return d.fail(err)
			}
			warn(err)
		}
		machine, _ := os.Hostname() // only for people
		attached := runner.Attached{Host: cmp.Or(d.cluster.Here, machine), Cluster: d.anyNode(), Redact: d.redact, OnEvent: d.cluster.OnEvent}
		return d.write(attached.Run(d.untilHangup(), r, func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (runner.Report, error) {
			c := *d.cluster
			c.Job = job
			c.OnEvent = onEvent
			return o.do(ctx, &c, options)
		}))
	})
}

// caller returns who runs this command, for the message of other runs about the lock.
func caller() string {
	machine, _ := os.Hostname() // only for people
	return cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), "root") + "@" + machine
}

// findHost returns the node for the unit, which must have this version of the program.
func findHost(ctx context.Context, c *operate.Cluster, avoid string) (runner.Host, error) {
	return runner.ChooseHost(ctx, operationOf(c), avoid, exactVersion())
}

// exactVersion is the same for the programs of one release, on all systems.
func exactVersion() string { return version.Version + " " + version.GetRevision() }

// follow shows a unit until it ends. With stops, the first Ctrl-C stops the operation. Other signals end only this command: a node
// sends them to all programs when it reboots.
func (d *display) follow(ctx context.Context, f runner.Follower, stops bool) (int, error) {
	// The unit ends by itself at the timeout, and its result says what it has left.
	following, leave := context.WithCancel(context.WithoutCancel(ctx))
	defer leave()
	defer context.AfterFunc(ctx, func() {
		if !stops || errors.Is(ctx.Err(), context.Canceled) { // by the second signal
			leave()
		}
	})()
	stop := make(chan struct{})
	defer context.AfterFunc(d.stop, func() {
		if stops && errors.Is(context.Cause(d.stop), errCtrlC) {
			close(stop)
		} else {
			leave()
		}
	})()
	f.Shell = d.cluster.Nodes.Shell(f.Node)
	f.Cluster = d.anyNode()
	f.Stop = stop
	f.OnEvent = d.cluster.OnEvent
	result, err := f.Follow(following)
	if err != nil {
		return d.fail(err)
	}
	return d.write(result)
}

// untilHangup returns a context that also ends when the terminal is closed, so that the operation can clean up. With nohup(1) it
// does not.
func (d *display) untilHangup() context.Context {
	if signal.Ignored(syscall.SIGHUP) {
		return d.interruptible
	}
	ctx, cancel := context.WithCancelCause(d.interruptible)
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	go func() {
		select {
		case <-hangup:
			cancel(runner.ErrHangup)
		case <-ctx.Done():
		}
		<-d.interruptible.Done() // the shell sends the signal again
		signal.Stop(hangup)
	}()
	return ctx
}

// anyNode reaches the cluster file system.
func (d *display) anyNode() nodes.Shell { return runner.ClusterShell(operationOf(d.cluster)) }

// write writes the result of an operation, and returns its exit code and its error.
func (d *display) write(r runner.Result) (int, error) {
	d.printer.Close()
	var err error
	switch d.format {
	case provision.FormatText:
		_, err = io.WriteString(provision.Screen(d.stdout), plaintext.Lines(r.Text))
	case provision.FormatJSONL:
		_, err = io.WriteString(d.stdout, r.JSONLine)
	default:
		_, err = io.WriteString(d.stdout, r.JSON)
	}
	if err != nil {
		r.Exit = exitFailed
	}
	if r.Error != "" {
		err = errors.Join(errors.New(r.Error), err)
	}
	return r.Exit, err
}
