package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// A Client is the command that the user has typed: it starts an operation, follows it, and handles the signals meanwhile.
//
// The ctx of its methods is that of the whole command, which ends at --timeout or at the second signal.
type Client struct {
	Cluster   *operation.Cluster
	Transport string // how a unit reaches the Proxmox VE API: nodes.ViaAPI or nodes.ViaSSH
	Redact    *ui.Redactor
	Stderr    io.Writer // gets the warning that an operation runs without a unit

	Interrupt     context.Context // the result of WatchInterrupts: it ends only at the first signal
	Interruptible context.Context // ends at the first signal or with the command
}

// ChooseHost selects the node that will run the operation as a systemd unit. It takes the node avoid only if no other node can.
//
// If no node can, Node is empty in the result, and a warning gives the reason. After an interrupt or ErrNoNode there is no warning, because
// the operation reports those errors itself.
func (c Client) ChooseHost(avoid string) Host {
	host, err := ChooseHost(c.Interruptible, c.Cluster, avoid)
	if err != nil && c.Interruptible.Err() == nil && !errors.Is(err, ErrNoNode) {
		c.WarnAttached(ui.PlainError(err.Error()))
	}
	return host
}

// WarnAttached warns that the operation runs in this process, and therefore ends with the terminal.
func (c Client) WarnAttached(why string) {
	fmt.Fprintf(c.Stderr, "quorate: this operation ends if the terminal is closed: %s\n", plaintext.Line(c.Redact.Clean(why)))
}

// RunUnit starts the unit of a request on host, and follows it. If ran is false, nothing was changed, and the caller has to do the
// work with RunAttached.
func (c Client) RunUnit(ctx context.Context, host Host, r Request, onEvent func(ui.Event)) (_ Result, ran bool) {
	if host.Node == "" {
		return Result{}, false
	}

	deadline, _ := ctx.Deadline()
	r.Timeout = time.Until(deadline)
	if err := Start(c.Interruptible, host, r); err != nil {
		if c.Interruptible.Err() != nil {
			return c.failure(err), true
		}
		c.WarnAttached(ui.PlainError(err.Error()))
		return Result{}, false
	}

	follower := Follower{ID: r.ID, Kind: r.Kind, AtBoot: r.AtBoot, Node: host.Node, OnEvent: onEvent}
	result := c.follow(ctx, follower, asStarter)
	if result.Declined {
		c.WarnAttached(host.Node + " cannot run it: " + result.Error)
	}
	return result, !result.Declined
}

// RunAttached runs an operation in this process.
func (c Client) RunAttached(r Request, work Work) Result {
	attached := Attached{Host: c.Machine(), Cluster: ClusterShell(c.Cluster), Redact: c.Redact, OnEvent: c.Cluster.OnEvent}
	return attached.Run(UntilHangup(c.Interruptible), r, work)
}

// LastUnit returns the record of the running or the latest operation (see Choose). It fails if there is no record. It also fails if the
// operation ran in a terminal, because there is then no unit to follow.
func (c Client) LastUnit() (progress.Record, error) {
	r, _, found, err := ChooseRecord(c.Interruptible, c.Cluster)
	switch {
	case err != nil:
		return r, err
	case !found:
		return r, errors.New("no operation has run on this cluster")
	case r.Unit == "":
		return r, fmt.Errorf("`quorate %s` was run in a terminal on %s, and its output is only there; `quorate status` shows whether it still runs",
			r.Command, r.Host)
	}
	return r, nil
}

// Watch follows a unit that another command has started, and returns its result. A signal ends only this command, not the operation.
func (c Client) Watch(ctx context.Context, r progress.Record) Result {
	follower := Follower{ID: r.ID, Kind: r.Kind, AtBoot: !r.Ended, Node: r.Host, OnEvent: c.Cluster.OnEvent}
	return c.follow(ctx, follower, asWatcher)
}

// A followRole says whether the command that follows a unit has also started it.
type followRole int

const (
	asStarter followRole = iota // the first Ctrl-C stops the operation
	asWatcher                   // Ctrl-C ends only the command
)

// follow passes on the events of a unit until it ends. SIGTERM ends only this command and never the operation, because a node sends
// that signal to all programs when it reboots.
func (c Client) follow(ctx context.Context, f Follower, role followRole) Result {
	following, leave := context.WithCancel(context.WithoutCancel(ctx))
	defer leave()

	// ctx ends at the second signal or at --timeout. Stop following then, with one exception: the command that has started the unit
	// continues after --timeout. The unit has the same deadline, and its result says what is unfinished.
	onCommandEnd := func() {
		isSecondSignal := errors.Is(ctx.Err(), context.Canceled)
		if role == asWatcher || isSecondSignal {
			leave()
		}
	}
	defer context.AfterFunc(ctx, onCommandEnd)()

	stop := make(chan struct{})
	onFirstSignal := func() {
		if role == asStarter && errors.Is(context.Cause(c.Interrupt), errCtrlC) {
			close(stop)
		} else {
			leave()
		}
	}
	defer context.AfterFunc(c.Interrupt, onFirstSignal)()

	f.Shell = c.Cluster.Nodes.Shell(f.Node)
	f.Cluster = ClusterShell(c.Cluster)
	f.Stop = stop
	result, err := f.Follow(following)
	if err != nil {
		return c.failure(err)
	}
	return result
}

// failure returns an error of the command itself as a result without secrets.
func (c Client) failure(err error) Result {
	return Result{Exit: operation.ExitCode(err, nodes.Unreachable), Error: c.Redact.Clean(err.Error())}
}

// Machine returns the name of the machine that runs the command, for messages.
func (c Client) Machine() string {
	name, _ := os.Hostname() // after an error, the message only lacks the name
	return cmp.Or(c.Cluster.OwnNode, name)
}

// Caller returns USER@HOST of this command. Other runs show it when they find the cluster lock taken.
func Caller() string {
	machine, _ := os.Hostname() // after an error, the message only lacks the name
	return cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), "root") + "@" + machine
}
