package main

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/provision"
)

func newMaintenanceCommands(app *kingpin.Application) []subcommand {
	parent := app.Command("maintenance", "Put a node into maintenance mode, or end it.")
	enable := parent.Command("enable", "Move all guests away from a node. Puts the node into maintenance mode, moves the guests without HA too, and waits until no guest runs on the node.")
	disable := parent.Command("disable", "End the maintenance mode of a node. Waits until the HA manager has moved the HA guests back.")
	accept := acceptFlag(enable)
	leave := enable.Flag("leave", "Guests that stay on the node, with or without HA. They are shut down, and start again at the end of the maintenance.").PlaceHolder("GUEST,…").String()
	return []subcommand{
		newMaintenance(enable, enableMaintenanceOperation(), accept, leave),
		newMaintenance(disable, disableMaintenanceOperation(), new(string), new(string)), // disable has neither --accept nor --leave
	}
}

func enableMaintenanceOperation() runner.Operation[maintenance.Request] {
	do := func(ctx context.Context, c *operation.Cluster, m maintenance.Request) (runner.Report, error) {
		return runner.ReportOf(maintenance.Enable(ctx, c, m))
	}
	return runner.Operation[maintenance.Request]{Kind: progress.Maintenance, Name: "maintenance enable", AtBoot: true, Do: do}
}

func disableMaintenanceOperation() runner.Operation[maintenance.Request] {
	do := func(ctx context.Context, c *operation.Cluster, m maintenance.Request) (runner.Report, error) {
		return runner.ReportOf(maintenance.Disable(ctx, c, m))
	}
	return runner.Operation[maintenance.Request]{Kind: progress.Maintenance, Name: "maintenance disable", AtBoot: true, Do: do}
}

// newMaintenance adds the flags that `maintenance enable` and `maintenance disable` share. accept and leave point to the values of
// --accept and --leave.
func newMaintenance(c *kingpin.CmdClause, o runner.Operation[maintenance.Request], accept, leave *string) subcommand {
	f := newRunningClusterFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)
	c.GetFlag("timeout").Default("5h") // longer than the 4 hours that the guests get to move
	node := c.Arg("node", "Name of the node.").Required().String()
	var waitGiven bool
	wait := c.Flag("wait", "Wait until the guests have moved. If you give --wait, the command also waits for another run that is changing the cluster.").Default("true").IsSetByUser(&waitGiven).Bool()
	force := c.Flag("force", "Continue even if the cluster may lose quorum or access to data.").Bool()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		guests, err := parseLeaveFlag(*leave)
		if err != nil {
			return exitSyntax, err
		}

		// --wait has two meanings. It is on by default, and then waits for the guests. Given explicitly, it also waits for other runs.
		waitsForOtherRuns := waitGiven && *wait
		f.wait = &waitsForOtherRuns
		m := maintenance.Request{Node: *node, Accept: splitList(*accept), Force: *force, NoWait: !*wait}
		call := runner.Call[maintenance.Request]{Attached: m.NoWait, Avoid: m.Node}
		call.Prepare = func(ctx context.Context, cluster *operation.Cluster) (command string, _ maintenance.Request, err error) {
			m.Leave, err = cluster.VMIDs(ctx, guests)
			command = o.Name + " " + m.Node + listFlag("--leave", m.Leave) + listFlag("--accept", m.Accept)
			return command, m, err
		}
		return runLongOperation(f, stdout, stderr, o, call)
	}}
}

// acceptFlag adds --accept. With it, the user names risks in spite of which the operation may run.
func acceptFlag(c *kingpin.CmdClause) *string {
	return c.Flag("accept", "Risks to accept, separated by commas. Names: "+strings.Join(operation.Acceptable(), ", ")+", or the code of a Ceph health check.").PlaceHolder("NAME,…").String()
}

// parseNumbers parses the list of integers in text, which is the value of flag. what describes the expected values in the error.
func parseNumbers(flag, text, what string) (out []int, err error) {
	for _, w := range splitList(text) {
		n, err := strconv.Atoi(w)
		if err != nil {
			return nil, fmt.Errorf("%s %s: use %s", flag, w, what)
		}
		out = append(out, n)
	}
	return out, nil
}

// parseLeaveFlag parses the value of --leave.
func parseLeaveFlag(text string) (guests []pve.GuestSelector, err error) {
	for _, part := range strings.Split(text, ",") {
		// Try the whole part first, because one guest can contain a space: vm:100 (mail).
		if g, err := pve.ParseGuestSelector(part); err == nil {
			guests = append(guests, g)
			continue
		}
		for _, word := range strings.Fields(part) {
			g, err := pve.ParseGuestSelector(word)
			if err != nil {
				return nil, fmt.Errorf("--leave: %w", err)
			}
			guests = append(guests, g)
		}
	}
	return guests, nil
}
