package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/provision"
)

func newOperationCommands(app *kingpin.Application) []subcommand {
	parent := app.Command("operation", "Follow or stop an operation that runs on a node. This is a rolling update, a maintenance, a shutdown, or the replacement of a disk or a node.")
	return []subcommand{newFollowCommand(parent), newStopCommand(parent), newUnitCommand(parent), newUnitCheckCommand(parent)}
}

func newFollowCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("follow", "Show the progress and the result of the last operation. Has the output and the exit code of the command that started it. Ctrl-C ends only the display.")
	f := newRunningClusterFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
			r, err := d.client().LastUnit()
			if err != nil {
				return d.fail(err)
			}
			code, err := d.write(d.client().Watch(ctx, r))

			if r.Ended && code == r.Exit {
				// The user has seen the result. If marking it fails, `quorate status` only keeps showing it for a day.
				_ = runner.MarkSeen(d.interruptible, runner.ClusterShell(d.cluster), r)
			}
			return code, err
		})
	}}
}

func newStopCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("stop", "Stop the operation that runs, as Ctrl-C does. Does not take its changes back.")
	f := newRunningClusterFlags(c, provision.FormatText)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return withDisplay(f, stdout, stderr, func(_ context.Context, d *display) (int, error) {
			r, now, found, err := runner.ChooseRecord(d.interruptible, d.cluster)
			if err != nil {
				return d.fail(err)
			}

			if !found || r.Ended {
				printText(stdout, "No operation runs\n")
				return 0, runner.ForgetResults(d.interruptible, runner.ClusterShell(d.cluster))
			}

			if err := runner.Stop(d.interruptible, d.cluster.Nodes, runner.ClusterShell(d.cluster), r, now); err != nil {
				return d.fail(err)
			}
			if r.State(now) == progress.Silent {
				printText(stdout, "`quorate %s` does not continue; `quorate status` shows what it has left\n", r.Command)
			} else {
				printText(stdout, "`quorate %s` on %s was asked to stop; `quorate status` shows when it has stopped, and what it has left\n", r.Command, r.Host)
			}
			return 0, nil
		})
	}}
}

// newUnitCommand adds the hidden command `operation run`, which the systemd unit of an operation runs.
func newUnitCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("run", "Run an operation as a unit of systemd.").Hidden()
	id := c.Arg("id", "ID of the operation.").Required().String()
	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
		defer stop()
		unit, err := runner.LocalUnit(*id)
		if err != nil {
			return exitFailed, err
		}

		connector := newNodeConnector(stderr)
		login := runner.NewLogin(connector.connect, localMembers)
		defer login.Close()
		journal := &ui.Printer{Out: stderr}
		defer startRefresh(ctx, journal)()

		unit.Redact = connector.redact
		unit.OnEvent = journal.Print
		unit.Work = func(r runner.Request) runner.Work {
			if r.Name == replacementName {
				return connector.replacementWork(r)
			}
			return login.Work(r, unitOperations())
		}
		return 0, unit.Serve(ctx)
	}}
}

// unitOperations returns all operations that a unit can run, except the replacement of a disk or a node.
func unitOperations() []runner.AnyOperation {
	return []runner.AnyOperation{
		rollingOperation(),
		enableMaintenanceOperation(),
		disableMaintenanceOperation(),
	}
}

// newUnitCheckCommand adds the hidden command `operation check`. A client runs it over SSH to find out whether this node can run the
// unit of an operation.
func newUnitCheckCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("check", "Show the version, if this node can log in to the others without a person.").Hidden()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		login := runner.NewLogin(newNodeConnector(stderr).connect, localMembers)
		defer login.Close()
		if err := login.Check(context.Background()); err != nil {
			return runner.ExitNotReady, err
		}
		_, err := io.WriteString(stdout, runner.ReadyText(runner.ExactVersion()))
		return 0, err
	}}
}
