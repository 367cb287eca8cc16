package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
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
	command  string // for people, without "quorate"
	options  O
	confirm  func(context.Context, *operate.Cluster) error // shows the plan and asks; may be nil
	attached bool                                          // run it in this process
	avoid    string                                        // a node that should not run it
}

// run asks for the confirmation, starts the operation, shows its progress and writes its report.
func (o longOperation[O]) run(f *connectionFlags, stdout, stderr io.Writer, call longRequest[O]) (int, error) {
	options, err := json.Marshal(call.options)
	if err != nil {
		return exitFailed, err
	}
	return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
		r := runner.Request{
			ID: runner.NewID(time.Now()), Kind: o.kind, Name: o.name, Command: call.command, Options: options,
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
		if noHost != nil && d.interruptible.Err() == nil && !errors.Is(noHost, errNoNode) {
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
			return o.do(ctx, &c, call.options)
		}))
	})
}

// caller returns who runs this command, for the message of other runs about the lock.
func caller() string {
	machine, _ := os.Hostname() // only for people
	return cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), "root") + "@" + machine
}

// errNoNode means that no node has answered with quorum. The operation reports why.
var errNoNode = errors.New("no node answers")

// findHost returns the node for the unit. On a node, that is this one. Otherwise the node of the HA manager is preferred, because
// a rolling update takes it last anyway.
func findHost(ctx context.Context, c *operate.Cluster, avoid string) (runner.Host, error) {
	if c.Here != "" {
		program, err := os.Executable()
		if err != nil {
			return runner.Host{}, err
		}
		return runner.FindHost(ctx, c.Nodes, []string{c.Here}, []string{program}, exactVersion())
	}
	core := &operation.Cluster{Name: c.Name, Names: c.Names, Nodes: c.Nodes, Clock: c.Clock}
	m, err := core.Members(ctx)
	if err != nil {
		return runner.Host{}, errNoNode
	}
	master := ""
	if ha, err := core.StateReader().HA(ctx, m.Node); err == nil {
		master = ha.Master
	}
	var names []string
	for _, n := range m.Nodes {
		if n.Online.V && slices.Contains(c.Names, n.Name) {
			names = append(names, n.Name)
		}
	}
	rank := func(node string) int {
		switch node {
		case avoid:
			return 2
		case master:
			return 0
		}
		return 1
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
	return runner.FindHost(ctx, c.Nodes, names, nodes.ProgramPaths(), exactVersion())
}

// exactVersion is the same for the programs of one release, on all systems.
func exactVersion() string { return version.Version + " " + version.GetRevision() }

// ownNode returns the node of the cluster on which this program runs, "" on another machine. The host name is not enough: a node
// of another cluster can have the same one.
func ownNode(ctx context.Context, clusterName string, names []string) string {
	m, err := localMembers(ctx, 3*time.Second)
	if err != nil { // pmxcfs is stopped or hangs, or this is no node
		if _, err := os.Stat("/var/lib/pve-cluster"); errors.Is(err, fs.ErrNotExist) {
			return ""
		}
		host, _ := os.Hostname() // "" is no node
		m = pve.Members{Name: clusterName}
		m.Node, _, _ = strings.Cut(host, ".")
	}
	if m.Name != clusterName || !slices.Contains(names, m.Node) {
		return ""
	}
	return m.Node
}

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

// anyNode reaches the cluster file system, first on this node.
func (d *display) anyNode() nodes.Shell {
	names := slices.Clone(d.cluster.Names)
	if i := slices.Index(names, d.cluster.Here); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	return runner.AnyNode(d.cluster.Nodes, names)
}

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
