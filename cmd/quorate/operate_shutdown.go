package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/provision"
)

func newShutdownCommand(app *kingpin.Application) subcommand {
	c := app.Command("shutdown", "Switch the whole cluster off: guests, Ceph and nodes. Shows the order and the longest time first, and asks. When the nodes start again, the same guests start. If the command was interrupted, run it again, or take it back with --undo. docs/guides/power-off.md describes how a UPS can call it.")
	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)
	limit := durationFlag(c.Flag("within", "Switch everything off within this time, for a UPS. Guests that do not stop in their part of it are stopped like by a power failure, and warnings do not end the shutdown.").PlaceHolder("8m"))
	stay := c.Flag("stay-on", "Leave the node on that runs the command, so that it can switch off the UPS.").Bool()
	plan := c.Flag("plan", "Only show the plan. Changes nothing.").Bool()
	undo := c.Flag("undo", "End a running shutdown, and start everything that it has stopped. Waits for quorum.").Bool()
	skip := c.Flag("skip-missing", "With --undo: do not wait for nodes and storages that are missing. Their guests start when they are back.").Bool()
	byUPS := c.Flag("by-ups", "For the script of a UPS. With --undo, cancel a shutdown only if each request for it had this flag too.").Bool()
	resume := c.Flag("resume", "Continue the shutdown or the start, without a new request. The unit of each node runs this.").Hidden().Bool()
	yes := yesFlag(c)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		isNewShutdown := !*undo && !*resume
		hasShutdownFlags := *plan || *stay || *limit != 0
		hasConflict := hasShutdownFlags && !isNewShutdown
		if hasConflict || *limit < 0 {
			return exitSyntax, errors.New("--undo cannot be used with --within, --stay-on or --plan, and --within must be positive")
		}
		if *skip && !*undo {
			return exitSyntax, errors.New("--skip-missing needs --undo")
		}

		d := shutdown.Shutdown{Within: *limit, StayOn: *stay, ByUPS: *byUPS}
		// d.Local lets the shutdown run commands and write files on this machine. Allow that only on a real Proxmox VE node, which is
		// recognized by its unit pve-guests.service.
		if _, err := os.Stat("/lib/systemd/system/pve-guests.service"); err == nil {
			d.Local = runner.LocalShell{Node: "this node"}
		}
		if *plan {
			return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*shutdown.ShutdownReport, error) {
				return status.PlanShutdown(ctx, cluster, d)
			})
		}

		// An earlier release makes pve-guests.service run --undo at boot. That call must act as --resume. It is recognized by the value of
		// PVE_LOG_ID.
		isUndoAtBoot := *undo && os.Getenv("PVE_LOG_ID") == "pve-guests"
		var call shutdownCall
		var do shutdownFunc
		switch {
		case *resume || isUndoAtBoot:
			call.Command = "shutdown --resume"
			do = func(ctx context.Context, cluster *operation.Cluster) (runner.Report, error) {
				return runner.ReportOf(shutdown.Resume(ctx, cluster, cluster.OwnNode))
			}
		case *undo:
			call.Command = "shutdown --undo"
			do = func(ctx context.Context, cluster *operation.Cluster) (runner.Report, error) {
				return runner.ReportOf(shutdown.Start(ctx, cluster, shutdown.StartOptions{SkipMissing: *skip, ByUPS: *byUPS}))
			}
		default:
			call = newShutdownCall(d, *yes, stderr)
			do = func(ctx context.Context, cluster *operation.Cluster) (runner.Report, error) {
				return runner.ReportOf(shutdown.Run(ctx, cluster, d))
			}
		}

		// A shutdown must not depend on another process, so it runs in this one. If this process ends, the shutdown units of the
		// nodes continue the work.
		call.Attached = true
		return runLongOperation(f, stdout, stderr, shutdownOperation(do), call)
	}}
}

// A shutdownCall has no options, because a shutdown always runs in the process of the command.
type shutdownCall = runner.Call[struct{}]

// A shutdownFunc shuts the cluster down, or starts it again.
type shutdownFunc func(context.Context, *operation.Cluster) (runner.Report, error)

// newShutdownCall returns the call that switches the cluster off. Without yes, it first shows the plan and asks.
func newShutdownCall(d shutdown.Shutdown, yes bool, stderr io.Writer) shutdownCall {
	call := shutdownCall{Command: "shutdown"}
	if d.Within > 0 {
		call.Command += " --within " + d.Within.String()
	}
	if !yes {
		call.Confirm = func(ctx context.Context, cluster *operation.Cluster, _ *struct{}) error {
			plan, err := status.PlanShutdown(ctx, cluster, d)
			if err != nil {
				return err
			}
			return confirm(ctx, stderr, plan, "Switch the cluster off?")
		}
	}
	return call
}

// shutdownOperation returns an operation that continues when its terminal is lost. That is likely during a shutdown: the user's connection
// often leads through a guest, such as a VPN, and the shutdown stops that guest.
func shutdownOperation(do shutdownFunc) runner.Operation[struct{}] {
	return runner.Operation[struct{}]{
		Kind: progress.Shutdown,
		Name: "shutdown",
		Do: func(ctx context.Context, cluster *operation.Cluster, _ struct{}) (runner.Report, error) {
			signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
			return do(ctx, cluster)
		},
	}
}
