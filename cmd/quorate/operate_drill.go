package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/drill"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision"
)

func newDrillCommands(app *kingpin.Application) []subcommand {
	c := app.Command("drill", "Cause a real failure and measure the recovery. Ends the failure afterwards. Checks first that the cluster keeps quorum and access to its data.")
	return []subcommand{
		newNodeDownDrill(c.Command("golden-path", "Test live migration, failover and alerts in one run. Creates a test VM, moves it live to a node, and takes that node down. Checks that HA restarts the VM, that its data is unchanged, and that an alert fires. Removes the VM at the end."), drill.NodeDown{Golden: true}),
		newNodeDownDrill(c.Command("node-down", "Take a node down and measure the recovery."), drill.NodeDown{}),
		newDrillOSD(c),
		newDrillNetwork(c),
		newDrillStorage(c),
	}
}

// newNodeDownDrill adds the flags of the drills that take a node down. d has the settings that are fixed for the command.
func newNodeDownDrill(c *kingpin.CmdClause, d drill.NodeDown) subcommand {
	c.Arg("node", "Node to take down.").Required().StringVar(&d.Node)
	confirmed := c.Flag("i-understand", "Confirm with the name of the node: the command really takes it down.").Required().PlaceHolder("NODE").String()
	c.Flag("way", "How to take the node down: hard (reset), poweroff (at once), shutdown (orderly), isolate (block corosync), disconnect (block all networks), migration (reset while a test VM migrates away), manual (you pull the plug).").Default(drill.WayHard).EnumVar(&d.Way, drill.Ways()...)
	if !d.Golden {
		c.Flag("vm", "Create a test VM under HA, check after the failover that its data is unchanged, and remove it.").BoolVar(&d.VM)
		c.Flag("any", "Continue even if no HA guest runs on the node.").BoolVar(&d.Any)
	}
	accept := acceptFlag(c)
	c.Flag("lose-guests", "Continue even if guests without HA run on the node. They stay off until the node is back.").BoolVar(&d.LoseGuests)
	probe := probeFlag(c)
	alertmanager := c.Flag("alertmanager", "Alertmanager to check for the alert. Default: the pager on the nodes of the cluster.").Envar(alertmanagerVariable).PlaceHolder("URL").String()
	prometheus := c.Flag("prometheus", "Prometheus that sends alerts to this Alertmanager.").Envar(prometheusVariable).PlaceHolder("URL").String()
	budget := c.Flag("budget", "Maximum times; the exit code is 6 if one is exceeded. Names: recovery (until all HA guests run again), back (until the node is online again), gap (measured by --probe), pause (the longest wait of a write to Ceph).").PlaceHolder("recovery=240s,…").String()

	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJUnit, provision.FormatHTML)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		var err error
		if d.Budget, err = operation.ParseBudget(*budget, drill.BudgetRecovery, drill.BudgetBack, migrate.BudgetGap, drill.BudgetPause); err != nil {
			return exitSyntax, err
		}
		if *confirmed != d.Node {
			return exitSyntax, fmt.Errorf("this command really takes %[1]s down; add --i-understand %[1]s to confirm", d.Node)
		}
		if (*alertmanager == "") != (*prometheus == "") {
			return exitSyntax, fmt.Errorf("give both --alertmanager and --prometheus, or none of them; %s and %s count as these flags", alertmanagerVariable, prometheusVariable)
		}

		if *alertmanager != "" {
			own := prom.Direct(strings.TrimSuffix(*prometheus, "/"), strings.TrimSuffix(*alertmanager, "/")).WithLocalLogins().WithBundleNames()
			d.Pager = &own
		}
		d.Probe = newProber(*probe)
		d.Accept = splitList(*accept)

		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*drill.DrillReport, error) {
			return drill.RunNodeDown(ctx, cluster, d)
		})
	}}
}

func probeFlag(c *kingpin.CmdClause) *string {
	return c.Flag("probe", "Address and TCP port of a service in the guest. The command connects to it every 100 ms and shows the longest time without an answer. Default port: 22.").PlaceHolder("ADDRESS[:PORT]").String()
}

// newProber returns the probe for the value of --probe, or nil if that is empty.
func newProber(address string) operation.Prober {
	if address == "" {
		return nil
	}
	return operation.NewTCPProbe(address)
}

func newDrillOSD(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("osd", "Stop an OSD and measure the recovery. Shows how long the detection and the recovery take and how long writes wait, and starts the OSD again.")
	osd := c.Arg("id", "OSD to stop: osd.3 or 3.").Required().String()
	var id pve.OSDID
	budget := c.Flag("budget", "Maximum times; the exit code is 6 if one is exceeded. Names: down, up and clean (since the OSD was stopped), pause (the longest wait of a write).").PlaceHolder("clean=120s,…").String()
	command := newSimpleDrill(c, budget, drill.OSDBudgets(), func(ctx context.Context, cluster *operation.Cluster, b operation.Budget, accept []string) (*drill.DrillReport, error) {
		return drill.OSDDown(ctx, cluster, int(id), b, accept...)
	})
	return subcommand{c, func(stdout, stderr io.Writer) (_ int, err error) {
		if id, err = pve.ParseOSDID(*osd); err != nil {
			return exitSyntax, err
		}
		return command.run(stdout, stderr)
	}}
}

func newDrillNetwork(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("network", "Block a corosync link of a node. Checks that the cluster stays together over the other links, and unblocks the link.")
	node := c.Arg("node", "Name of the node.").Required().String()
	link := numberArg(c, "link", "Number of the link: 0, 1, …")
	budget := c.Flag("budget", "Maximum times since the link was blocked; the exit code is 6 if one is exceeded. Names: down, up.").PlaceHolder("down=5s,…").String()
	return newSimpleDrill(c, budget, drill.LinkBudgets(), func(ctx context.Context, cluster *operation.Cluster, b operation.Budget, accept []string) (*drill.DrillReport, error) {
		return drill.LinkDown(ctx, cluster, *node, *link, b, accept...)
	})
}

func newDrillStorage(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("storage", "Measure the latency of writes to Ceph, at rest and under a limited load. Uses test images, and stops the load if the cluster becomes unhealthy.")
	var d drill.Storage
	c.Flag("storage", "Storage of type rbd. Default: the first one by name.").PlaceHolder("NAME").StringVar(&d.Storage)
	c.Flag("node", "Node that writes. Default: the first one with OSDs.").PlaceHolder("NODE").StringVar(&d.Node)
	c.Flag("rate", "MiB that the load writes in a second, from 1 to 500. It overwrites an image of 256 MiB.").Default("20").IntVar(&d.Rate)
	durationVar(c.Flag("time", "How long to measure at rest, and then under load; from 5s to 10m.").Default("30s"), &d.Time)
	budget := c.Flag("budget", "Maximum times; the exit code is 6 if one is exceeded. Names: rest and load (the 99th percentile of each), pause (the longest wait of a write).").PlaceHolder("load=50ms,…").String()
	command := newSimpleDrill(c, budget, drill.StorageBudgets(), func(ctx context.Context, cluster *operation.Cluster, b operation.Budget, accept []string) (*drill.DrillReport, error) {
		d.Budget = b
		d.Accept = accept
		return drill.RunStorage(ctx, cluster, d)
	})
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if err := d.Validate(); err != nil {
			return exitSyntax, err
		}
		return command.run(stdout, stderr)
	}}
}

// newSimpleDrill adds the flags that `drill osd`, `drill network` and `drill storage` share. budget points to the value of --budget, and
// known are the names that it may have. The returned subcommand parses that value, connects to the cluster, and calls do.
func newSimpleDrill(c *kingpin.CmdClause, budget *string, known []string, do func(context.Context, *operation.Cluster, operation.Budget, []string) (*drill.DrillReport, error)) subcommand {
	accept := acceptFlag(c)
	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJUnit, provision.FormatHTML)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		b, err := operation.ParseBudget(*budget, known...)
		if err != nil {
			return exitSyntax, err
		}
		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*drill.DrillReport, error) {
			return do(ctx, cluster, b, splitList(*accept))
		})
	}}
}
