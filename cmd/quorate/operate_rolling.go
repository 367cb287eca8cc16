package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/rolling"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/provision"
)

func newRollingUpdateCommand(app *kingpin.Application) subcommand {
	c := app.Command("rolling-update", "Update the nodes one after the other. For each node: install the updates, and reboot if there is a new kernel. Before a reboot, the guests move to other nodes, and afterwards the HA guests move back. Stops at the first node that fails; run it again to continue.")
	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)
	c.GetFlag("timeout").Default("12h")
	names := c.Flag("nodes", "Update only these nodes.").PlaceHolder("NODE,…").String()
	reboot := c.Flag("reboot", "Reboot each node: auto (only for a new kernel), always, never.").Default(rolling.RebootAuto).Enum(rolling.RebootAuto, rolling.RebootAlways, rolling.RebootNever)
	leave := c.Flag("leave", "Guests that stay on their node, with or without HA. They are shut down before its reboot, and start again after it.").PlaceHolder("GUEST,…").String()
	accept := acceptFlag(c)
	plan := c.Flag("plan", "Only show the plan, from the current package lists. Changes nothing.").Bool()
	yes := yesFlag(c)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		guests, err := parseLeaveFlag(*leave)
		if err != nil {
			return exitSyntax, err
		}
		o := rollingOptions{Nodes: splitList(*names), Reboot: *reboot, Accept: splitList(*accept)}

		if *plan {
			return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*rolling.Report, error) {
				cluster.Nodes = nodes.ReadOnly(cluster.Nodes)
				if o.Leave, err = cluster.VMIDs(ctx, guests); err != nil {
					return nil, err
				}
				// The order of the nodes depends on which node would run the update. So make the plan as if this process ran on that node.
				if host, err := runner.ChooseHost(ctx, cluster, ""); err == nil {
					cluster.OwnNode = host.Node
					cluster.Job.AtBoot = true
				}
				return rolling.Plan(ctx, cluster, o.update())
			})
		}

		call := runner.Call[rollingOptions]{}
		call.Prepare = func(ctx context.Context, cluster *operation.Cluster) (command string, _ rollingOptions, err error) {
			o.Leave, err = cluster.VMIDs(ctx, guests)
			return o.command(), o, err
		}
		if !*yes {
			call.Confirm = func(ctx context.Context, cluster *operation.Cluster, o *rollingOptions) error {
				return confirmRollingUpdate(ctx, cluster, o, stderr)
			}
		}
		return runLongOperation(f, stdout, stderr, rollingOperation(), call)
	}}
}

// confirmRollingUpdate shows the plan and asks. It sets o.NoReboot, so that the update reboots a node only if the shown plan says so.
func confirmRollingUpdate(ctx context.Context, cluster *operation.Cluster, o *rollingOptions, stderr io.Writer) error {
	makePlan := rolling.RefreshAndPlan
	if !ui.IsTerminal(os.Stdin) { // the confirmation will fail, so do not even refresh the package lists
		makePlan = rolling.Plan
	}
	plan, err := makePlan(ctx, cluster, o.update())
	if err != nil {
		return err
	}
	o.NoReboot = plan.WithoutReboot()
	return confirm(ctx, stderr, plan, "Update these nodes?")
}

// rollingOptions are the flags of a rolling update, as they are sent to its unit.
type rollingOptions struct {
	Nodes  []string `json:"nodes,omitempty"`
	Reboot string   `json:"reboot"`
	Leave  []int    `json:"leave,omitempty"`
	Accept []string `json:"accept,omitempty"`

	NoReboot []string `json:"noReboot,omitempty"` // the nodes that have no reboot in the confirmed plan
}

func (o rollingOptions) update() rolling.Update {
	return rolling.Update{Nodes: o.Nodes, Reboot: o.Reboot, Leave: o.Leave, Accept: o.Accept, NoReboot: o.NoReboot}
}

// command returns the command line, without "quorate", with which a person continues this update.
func (o rollingOptions) command() string {
	text := "rolling-update" + listFlag("--nodes", o.Nodes)
	if o.Reboot != rolling.RebootAuto {
		text += " --reboot " + o.Reboot
	}
	return text + listFlag("--leave", o.Leave) + listFlag("--accept", o.Accept)
}

func rollingOperation() runner.Operation[rollingOptions] {
	do := func(ctx context.Context, c *operation.Cluster, o rollingOptions) (runner.Report, error) {
		return runner.ReportOf(rolling.Run(ctx, c, o.update()))
	}
	return runner.Operation[rollingOptions]{Kind: progress.RollingUpdate, Name: "rolling-update", AtBoot: true, Do: do}
}

// listFlag returns a flag for a command line, such as " --nodes pve1,pve2", or "" if there are no values.
func listFlag[T string | int](flag string, values []T) string {
	if len(values) == 0 {
		return ""
	}
	var words []string
	for _, v := range values {
		words = append(words, fmt.Sprint(v))
	}
	return " " + flag + " " + strings.Join(words, ",")
}
