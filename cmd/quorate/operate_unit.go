package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
)

func newOperationCommands(app *kingpin.Application) []subcommand {
	parent := app.Command("operation", "Follow or stop an operation that runs on a node. This is a rolling update, a maintenance, a shutdown, or the replacement of a disk or a node.")
	return []subcommand{newFollowCommand(parent), newStopCommand(parent), newUnitCommand(parent), newUnitCheckCommand(parent)}
}

func newFollowCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("follow", "Show the progress and the result of the last operation. Has the output and the exit code of the command that started it. Ctrl-C ends only the display.")
	f := newLivingFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
			r, _, found, err := runner.ChooseRecord(d.interruptible, d.cluster)
			switch {
			case err != nil:
				return d.fail(err)
			case !found:
				return d.fail(errors.New("no operation has run on this cluster"))
			case r.Unit == "":
				return d.fail(fmt.Errorf("`quorate %s` was run in a terminal on %s, and its output is only there; `quorate status` shows whether it still runs", r.Command, r.Host))
			}
			code, err := d.write(d.follow(ctx, runner.Follower{ID: r.ID, Kind: r.Kind, AtBoot: !r.Ended, Node: r.Host, OnEvent: d.cluster.OnEvent}, false))

			if r.Ended && code == r.Exit {
				_ = runner.MarkSeen(d.interruptible, d.anyNode(), r) // else `quorate status` shows the result for a day
			}
			return code, err
		})
	}}
}

func newStopCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("stop", "Stop the operation that runs, as Ctrl-C does. Does not take its changes back.")
	f := newLivingFlags(c, provision.FormatText)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return withDisplay(f, stdout, stderr, func(_ context.Context, d *display) (int, error) {
			r, now, found, err := runner.ChooseRecord(d.interruptible, d.cluster)
			if err != nil {
				return d.fail(err)
			}

			if !found || r.Ended {
				say(stdout, "No operation runs\n")
				return 0, runner.ForgetResults(d.interruptible, d.anyNode())
			}

			if err := runner.Stop(d.interruptible, d.cluster.Nodes, d.anyNode(), r, now); err != nil {
				return d.fail(err)
			}
			if r.State(now) == progress.Silent {
				say(stdout, "`quorate %s` does not continue; `quorate status` shows what it has left\n", r.Command)
			} else {
				say(stdout, "`quorate %s` on %s was asked to stop; `quorate status` shows when it has stopped, and what it has left\n", r.Command, r.Host)
			}
			return 0, nil
		})
	}}
}

// newUnitCommand is what the unit of an operation runs.
func newUnitCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("run", "Run an operation as a unit of systemd.").Hidden()
	id := c.Arg("id", "ID of the operation.").Required().String()
	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
		defer stop()
		host, err := os.Hostname()
		if err != nil {
			return exitFailed, err
		}
		node, _, _ := strings.Cut(host, ".") // as Proxmox VE does
		login := newNodeLogin(stderr)
		defer login.close()
		journal := &ui.Printer{Out: stderr}
		defer refresh(ctx, journal)()
		unit := runner.Unit{ID: *id, Node: node, Shell: runner.LocalShell{Node: node}, Redact: login.redact, OnEvent: journal.Print, Work: login.work}
		return 0, unit.Serve(ctx)
	}}
}

// A nodeLogin connects from this node to all nodes, with the SSH key of root. It needs neither a person nor an ssh-agent.
type nodeLogin struct {
	redact *ui.Redactor
	stderr io.Writer
	fleets chan *nodes.Fleet // has that of the last attempt
}

func newNodeLogin(stderr io.Writer) *nodeLogin {
	return &nodeLogin{redact: &ui.Redactor{}, stderr: stderr, fleets: make(chan *nodes.Fleet, 1)}
}

func (l *nodeLogin) close() {
	select {
	case fleet := <-l.fleets:
		_ = fleet.Close() // always nil
	default:
	}
}

// describe returns a connection that has no fleet yet. It reads the nodes again, because their addresses are complete only with quorum.
func (l *nodeLogin) describe(ctx context.Context, transport string) (connection, error) {
	dir, err := (&connectionFlags{state: new(string)}).stateDir()
	if err != nil {
		return connection{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	file, err := provision.FileFromCluster(ctx, provision.OnThisNode(), dir)
	if err != nil {
		return connection{}, err
	}
	terminal := &provision.Terminal{In: os.Stdin, Out: l.stderr}
	how := provision.Connection{
		Via: transport, StateDir: dir, Tickets: true, Now: time.Now, Confirm: terminal.HostKeys(false),
		Log: slog.New(slog.NewTextHandler(l.stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
	}
	return connection{spec: file, terminal: terminal, redact: l.redact, dir: dir, how: how}, nil
}

func (l *nodeLogin) connect(ctx context.Context, transport string) (*operation.Cluster, error) {
	c, err := l.describe(ctx, transport)
	if err != nil {
		return nil, err
	}
	fleet, err := provision.Connect(ctx, c.spec, c.terminal, c.redact, c.how)
	if err != nil {
		return nil, err
	}
	l.close()
	l.fleets <- fleet
	name, names := c.spec.Metadata.Name, c.spec.NodeNames()
	cluster := operation.NewCluster(name, names, fleet, wait.WallClock{})
	cluster.OwnNode = runner.OwnNode(ctx, localMembers, name, names)
	return cluster, nil
}

// work returns the operation of a request.
func (l *nodeLogin) work(r runner.Request) runner.Work {
	if r.Name == replacementName {
		return l.replacementWork(r)
	}

	return func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (runner.Report, error) {
		all := longOperations()
		i := slices.IndexFunc(all, func(o unitOperation) bool { return o.is(r.Name) })
		if i < 0 {
			return nil, fmt.Errorf("this version of quorate cannot run the operation %q", r.Name)
		}

		if err := r.CheckQuorum(ctx, job, localMembers); err != nil {
			return nil, err
		}
		c, err := l.connect(ctx, r.Transport)
		if err != nil {
			return nil, err
		}

		c.Names = r.Nodes
		c.Wait = r.Wait || job.Resumed
		c.Job = job
		c.OnEvent = onEvent
		return all[i].doJSON(ctx, c, r.Options)
	}
}

// localMembers reads the members of the cluster as this node sees them.
func localMembers(ctx context.Context, limit time.Duration) (pve.Members, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	text, err := provision.OnThisNode()(ctx, ".members")
	if err != nil {
		return pve.Members{}, err
	}
	return pve.ParseMembers(text)
}

// check logs in to all nodes that are online.
func (l *nodeLogin) check(ctx context.Context) error {
	m, err := localMembers(ctx, time.Minute)
	if err != nil {
		return err
	}
	c, err := l.connect(ctx, nodes.ViaSSH)
	if err != nil {
		return err
	}
	return runner.CheckLogins(ctx, c.Nodes, m)
}

// newUnitCheckCommand tells a command whether a unit on this node could do its work.
func newUnitCheckCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("check", "Show the version, if this node can log in to the others without a person.").Hidden()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 12*time.Second) // the command waits for 15 s
		defer cancel()
		login := newNodeLogin(stderr)
		defer login.close()
		if err := login.check(ctx); err != nil {
			return runner.ExitNotReady, err
		}
		_, err := io.WriteString(stdout, runner.ReadyText(exactVersion()))
		return 0, err
	}}
}
