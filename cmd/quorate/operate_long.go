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
	"github.com/quorate/quorate/provision"
)

// A longOperation runs as a unit of systemd on a node. Its options O go there as JSON, so they have no secrets and no functions.
type longOperation[O any] struct {
	kind   progress.Kind
	name   string // unique; a unit of an earlier release can still use it
	atBoot bool   // it continues after a boot of its node
	do     func(context.Context, *operation.Cluster, O) (runner.Report, error)
}

// A unitOperation is a longOperation with any options.
type unitOperation interface {
	is(name string) bool
	doJSON(context.Context, *operation.Cluster, json.RawMessage) (runner.Report, error)
}

// longOperations are all that a unit can run, beside a replacement.
func longOperations() []unitOperation {
	return []unitOperation{
		rollingOperation(),
		enableMaintenanceOperation(),
		disableMaintenanceOperation(),
	}
}

func (o longOperation[O]) is(name string) bool { return o.name == name }

func (o longOperation[O]) doJSON(ctx context.Context, c *operation.Cluster, text json.RawMessage) (runner.Report, error) {
	var options O
	if err := json.Unmarshal(text, &options); err != nil {
		return nil, fmt.Errorf("options of %s: %w", o.name, err)
	}
	return o.do(ctx, c, options)
}

// reportOf converts the results of an operation. A nil pointer becomes no report.
func reportOf[R interface {
	comparable
	runner.Report
}](report R, err error) (runner.Report, error) {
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
	prepare  func(context.Context, *operation.Cluster) (command string, options O, err error)
	confirm  func(context.Context, *operation.Cluster, *O) error // shows the plan, asks, and can restrict the options to it; may be nil
	attached bool                                                // run it in this process
	avoid    string                                              // a node that should not run it
}

// run asks for the confirmation, starts the operation, shows its progress and writes its report.
func (o longOperation[O]) run(f *connectionFlags, stdout, stderr io.Writer, call longRequest[O]) (int, error) {
	return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
		command, options := call.command, call.options
		var err error
		if call.prepare != nil {
			if command, options, err = call.prepare(d.interruptible, d.cluster); err != nil {
				return d.fail(err)
			}
		}

		r := runner.Request{
			ID: runner.NewID(time.Now()), Kind: o.kind, Name: o.name, Command: command,
			Nodes: d.cluster.Names, Transport: *f.via, Who: caller(), Wait: d.cluster.Wait, AtBoot: o.atBoot,
		}
		var host runner.Host
		if !call.attached {
			host = d.chooseHost(call.avoid)
		}

		if call.confirm != nil {
			planned := *d.cluster
			planned.OwnNode = cmp.Or(host.Node, planned.OwnNode)
			planned.Job.AtBoot = o.atBoot && host.Node != ""
			if err := call.confirm(d.interruptible, &planned, &options); err != nil {
				return d.fail(err)
			}
		}

		if r.Options, err = json.Marshal(options); err != nil {
			return d.fail(err)
		}

		if result, ran := d.runUnit(ctx, host, r, d.cluster.OnEvent); ran {
			return d.write(result)
		}
		return d.write(d.runAttached(r, func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (runner.Report, error) {
			c := *d.cluster
			c.Job = job
			c.OnEvent = onEvent
			return o.do(ctx, &c, options)
		}))
	})
}

// chooseHost selects the node that runs the operation as a systemd unit. If it finds none, Node is empty in the result. It then
// prints a warning, except after an interrupt or runner.ErrNoNode.
func (d *display) chooseHost(avoid string) runner.Host {
	host, err := findHost(d.interruptible, d.cluster, avoid)
	if err != nil && d.interruptible.Err() == nil && !errors.Is(err, runner.ErrNoNode) {
		d.warnAttached(plain(err))
	}
	return host
}

func (d *display) warnAttached(why string) {
	fmt.Fprintf(d.stderr, "quorate: this operation ends if the terminal is closed: %s\n", plaintext.Line(d.redact.Clean(why)))
}

// runUnit starts the unit of a request and follows it. If ran is false, nothing was changed, and the command has to do the work.
func (d *display) runUnit(ctx context.Context, host runner.Host, r runner.Request, onEvent func(ui.Event)) (_ runner.Result, ran bool) {
	if host.Node == "" {
		return runner.Result{}, false
	}
	deadline, _ := ctx.Deadline()
	r.Timeout = time.Until(deadline)
	if err := runner.Start(d.interruptible, host, r); err != nil {
		if d.interruptible.Err() != nil {
			return d.failure(err), true
		}
		d.warnAttached(plain(err))
		return runner.Result{}, false
	}
	result := d.follow(ctx, runner.Follower{ID: r.ID, Kind: r.Kind, AtBoot: r.AtBoot, Node: host.Node, OnEvent: onEvent}, true)
	if result.Declined {
		d.warnAttached(host.Node + " cannot run it: " + result.Error)
	}
	return result, !result.Declined
}

// runAttached runs an operation in this process.
func (d *display) runAttached(r runner.Request, work runner.Work) runner.Result {
	attached := runner.Attached{Host: d.machine(), Cluster: d.anyNode(), Redact: d.redact, OnEvent: d.cluster.OnEvent}
	return attached.Run(d.untilHangup(), r, work)
}

// machine returns the name of this machine.
func (d *display) machine() string {
	name, _ := os.Hostname() // only for people
	return cmp.Or(d.cluster.OwnNode, name)
}

// failure returns an error of this command as a result.
func (d *display) failure(err error) runner.Result {
	code, err := d.fail(err)
	return runner.Result{Exit: code, Error: err.Error()}
}

// caller returns who runs this command, for the message of other runs about the lock.
func caller() string {
	machine, _ := os.Hostname() // only for people
	return cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), "root") + "@" + machine
}

// findHost returns the node for the unit, which must have this version of the program.
func findHost(ctx context.Context, c *operation.Cluster, avoid string) (runner.Host, error) {
	return runner.ChooseHost(ctx, c, avoid, exactVersion())
}

// exactVersion is the same for the programs of one release, on all systems.
func exactVersion() string { return version.Version + " " + version.GetRevision() }

// follow shows a unit until it ends. With stops, the first Ctrl-C stops the operation. Other signals end only this command: a node
// sends them to all programs when it reboots.
func (d *display) follow(ctx context.Context, f runner.Follower, stops bool) runner.Result {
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
	result, err := f.Follow(following)
	if err != nil {
		return d.failure(err)
	}
	return result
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
func (d *display) anyNode() nodes.Shell { return runner.ClusterShell(d.cluster) }

// write writes the result of an operation, and returns its exit code and its error.
func (d *display) write(r runner.Result) (int, error) {
	d.printer.Close()
	if d.format != provision.FormatText {
		fmt.Fprint(d.stderr, plaintext.Lines(r.Note))
	}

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
