package main

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision"
)

func newMigrateCommand(app *kingpin.Application) subcommand {
	c := app.Command("migrate", "Move a guest to another node. Measures the duration and the downtime. Checks first whether the migration can work.")
	guest := c.Arg("guest", "Guest to move: its ID, such as vm:100, qemu/100 or 100, or its name.").Required().String()
	target := c.Arg("node", "Node that the guest moves to.").Required().String()
	probe := probeFlag(c)
	budget := c.Flag("budget", "Maximum times; the exit code is 6 if one is exceeded. Names: downtime (measured by QEMU), gap (measured by --probe), duration.").PlaceHolder("downtime=500ms,…").String()
	accept := acceptFlag(c)
	rounds := c.Flag("bench", "Move a running VM back and forth N times between two nodes, and measure each migration: migrate --bench 5 GUEST NODE NODE.").PlaceHolder("N").Int()
	back := c.Arg("other", "Second node, only with --bench.").String()
	rates := c.Flag("writes", "With --bench: MiB of memory that the guest writes per second during the migrations. With several values, such as 0,50,200, all migrations are repeated for each value. Needs the guest agent.").Default("0").Strings()
	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON, provision.FormatJSONL)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if _, err := pve.ParseGuestSelector(*guest); err != nil {
			return exitSyntax, err
		}
		b, err := operation.ParseBudget(*budget, migrate.BudgetDowntime, migrate.BudgetGap, migrate.BudgetDuration)
		if err != nil {
			return exitSyntax, err
		}
		if (*rounds > 0) != (*back != "") {
			return exitSyntax, errors.New("--bench needs two nodes, and two nodes need --bench: `quorate migrate --bench 5 100 pve1 pve2`")
		}

		if *rounds > 0 {
			bench := migrate.MigrationBench{Guest: *guest, Nodes: [2]string{*target, *back}, Rounds: *rounds, Probe: newProber(*probe), Accept: splitList(*accept)}
			if bench.Rates, err = parseNumbers("--writes", strings.Join(*rates, ","), "whole numbers in MiB/s, such as 0,50,200"); err != nil {
				return exitSyntax, err
			}
			return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*migrate.BenchReport, error) {
				return migrate.Bench(ctx, cluster, bench)
			})
		}

		m := migrate.Move{Guest: *guest, Target: *target, Budget: b, Probe: newProber(*probe), Accept: splitList(*accept)}
		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*migrate.MoveReport, error) {
			r, err := migrate.Run(ctx, cluster, m)
			if err != nil {
				return nil, err
			}
			return r, nil
		})
	}}
}
