package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
)

func newOperateCommands(app *kingpin.Application) []subcommand {
	return slices.Concat(
		[]subcommand{newStatusCommand(app)},
		newForecastCommands(app),
		[]subcommand{newHistoryCommand(app), newReportCommand(app), newMigrateCommand(app)},
		newMaintenanceCommands(app),
		[]subcommand{newRollingUpdateCommand(app), newShutdownCommand(app)},
		newOperationCommands(app),
		newDrillCommands(app),
		newBackupCommands(app),
	)
}

// withCluster connects to the cluster, runs an operation in this process, shows its progress and writes its report. After an interrupt, the
// operation stops waiting, but the Proxmox VE tasks that it has started continue.
func withCluster[R interface {
	comparable
	runner.Report
}](f *connectionFlags, stdout, stderr io.Writer, do func(context.Context, *operation.Cluster) (R, error)) (int, error) {
	return withDisplay(f, stdout, stderr, func(_ context.Context, d *display) (int, error) {
		report, err := do(runner.UntilHangup(d.interruptible), d.cluster)
		d.printer.Close()

		var none R
		if report != none {
			if werr := f.writeResult(stdout, report); werr != nil {
				return exitFailed, errors.Join(err, werr)
			}
		}

		if err != nil {
			return d.fail(err)
		}
		if report != none && !report.OK() {
			return exitVerify, nil
		}
		return 0, nil
	})
}

// A display is a connection to a cluster together with the output of a command: the progress events and the result.
type display struct {
	connection
	cluster       *operation.Cluster
	interruptible context.Context // ends at the first interrupt
	printer       *ui.Printer
	stdout        io.Writer
	stderr        io.Writer
	format        string
}

// withDisplay connects to the cluster, and calls do with a display. The context of do ends at --timeout or at the second interrupt.
func withDisplay(f *connectionFlags, stdout, stderr io.Writer, do func(context.Context, *display) (int, error)) (int, error) {
	return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
		d, end := newDisplay(ctx, f, conn, stdout, stderr, false)
		defer end()
		return do(ctx, d)
	})
}

// newDisplay returns a display that shows events until end is called. If percent is true, each line begins with the percentage of the
// run that is done.
func newDisplay(ctx context.Context, f *connectionFlags, conn connection, stdout, stderr io.Writer, percent bool) (_ *display, end func()) {
	interruptible, cancel := context.WithCancel(ctx)
	context.AfterFunc(conn.interrupt, cancel)

	printer := &ui.Printer{Out: conn.redact.Writer(stderr), Terminal: isTerminal(stderr), Verbose: *f.verbose, Percent: percent}
	endRefresh := startRefresh(ctx, printer) // ctx outlasts the first interrupt, so the waits of the cleanup are shown too
	onEvent := printer.Print
	if *f.format == provision.FormatJSONL {
		onEvent = ui.JSONLines(conn.redact.Writer(stdout))
	}

	name, names := conn.spec.Metadata.Name, conn.spec.NodeNames()
	cluster := operation.NewCluster(name, names, observeForNotice(conn.fleet, stderr), wait.WallClock{})
	cluster.OnEvent = onEvent
	cluster.Wait = f.wait != nil && *f.wait
	cluster.OwnNode = runner.OwnNode(ctx, localMembers, name, names)
	cluster.AlertsFile = localAlertsFile(f, conn, stderr)

	d := &display{
		connection:    conn,
		cluster:       cluster,
		interruptible: interruptible,
		printer:       printer,
		stdout:        stdout,
		stderr:        stderr,
		format:        *f.format,
	}
	return d, func() {
		endRefresh()
		cancel()
	}
}

// startRefresh runs printer.Refresh in the background until stop is called. Refresh keeps showing what the command is waiting for.
func startRefresh(ctx context.Context, printer interface{ Refresh(context.Context) }) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { printer.Refresh(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// fail clears the progress line. It returns the exit code for err, and err without secrets.
func (d *display) fail(err error) (int, error) {
	d.printer.Close()
	return operation.ExitCode(err, nodes.Unreachable), errors.New(d.redact.Clean(err.Error()))
}

// writeText writes a result for people. On a terminal with colors, it highlights the parts of the text that verdicts name.
func (f *connectionFlags) writeText(w io.Writer, text string, verdicts []ui.Highlight) error {
	text = plaintext.Lines(text)
	if f.colour(w) {
		text = ui.Colored(text, verdicts)
	}
	_, err := io.WriteString(ui.Screen(w), text)
	return err
}

// writeCompactJSON writes v as indented JSON on a terminal, and otherwise as one line.
func writeCompactJSON(w io.Writer, v any) error {
	if isTerminal(w) {
		return ui.WriteJSON(w, v)
	}
	return ui.WriteJSONLine(w, v)
}

// writeResult writes a report in the format of --output. A report that does not support that format is written as JSON.
func (f *connectionFlags) writeResult(w io.Writer, r runner.Report) error {
	switch *f.format {
	case provision.FormatText:
		var verdicts []ui.Highlight
		if v, ok := r.(interface{ Highlights() []ui.Highlight }); ok {
			verdicts = v.Highlights()
		}
		return f.writeText(w, r.Text(), verdicts)
	case provision.FormatJSONL: // the report is the last line, after one line for each event
		return ui.WriteJSONLine(w, r)
	case provision.FormatJUnit:
		if j, ok := r.(interface{ WriteJUnit(io.Writer) error }); ok {
			return j.WriteJUnit(w)
		}
	case provision.FormatHTML:
		if h, ok := r.(interface{ WriteHTML(io.Writer) error }); ok {
			return h.WriteHTML(w)
		}
	}
	return ui.WriteJSON(w, r)
}

// confirm shows a plan and asks. The error is operation.ErrNotConfirmed if the answer is not yes, or if ctx ends first.
func confirm(ctx context.Context, stderr io.Writer, plan runner.Report, question string) error {
	fmt.Fprint(stderr, plaintext.Lines(plan.Text()))
	if !ui.IsTerminal(os.Stdin) {
		return errors.New("cannot ask for confirmation without a terminal; add --yes")
	}
	terminal := &provision.Terminal{In: os.Stdin, Out: stderr, Stop: ctx.Done()}
	yes, err := terminal.Confirm(question)
	if err != nil {
		return err
	}
	if !yes {
		return operation.ErrNotConfirmed
	}
	return nil
}

// A numberValue is a kingpin.Value for an integer argument. Its error names the argument, unlike that of kingpin's own Int.
type numberValue struct {
	name string
	to   *int
}

func (n numberValue) String() string { return strconv.Itoa(*n.to) }

func (n numberValue) Set(text string) (err error) {
	if *n.to, err = strconv.Atoi(text); err != nil {
		return fmt.Errorf("%s %q is not a number", n.name, text)
	}
	return nil
}

func numberArg(c *kingpin.CmdClause, name, help string) *int {
	n := numberValue{name, new(int)}
	c.Arg(name, help).Required().SetValue(n)
	return n.to
}
