package main

import (
	"context"
	"io"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/command/audit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/command/whatif"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision"
)

func newForecastCommands(app *kingpin.Application) []subcommand {
	return []subcommand{newWhatIfCommand(app), newAuditCommand(app), newAcceptCommand(app)}
}

func newWhatIfCommand(app *kingpin.Application) subcommand {
	c := app.Command("what-if", "Show what happens if nodes or OSDs fail. Shows for each guest on which node it starts, or why it stays off, "+
		"and whether Ceph keeps its data available and can rebuild it. Changes nothing.")
	lost := c.Arg("node|osd.N", "Nodes and OSDs that fail at the same time. Default: each node in turn.").Strings()
	f := newMonitoredFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		m, err := f.chosen(stderr)
		if err != nil {
			return lookupFailure(err)
		}
		if m != nil {
			query := url.Values{nodestatus.LoseParameter: *lost}
			if len(*lost) == 0 {
				query.Set(nodestatus.LoseParameter, "")
			}
			return f.reportFromExporter(stdout, m, query, func(a nodestatus.Answer) (runner.Report, error) {
				return whatif.OfExporter(a, m.Name, *lost)
			})
		}

		return withCluster(f.connectionFlags, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*whatif.Report, error) {
			cluster.Nodes = nodes.ReadOnly(cluster.Nodes)
			return whatif.Run(ctx, cluster, *lost)
		})
	}}
}

func newAuditCommand(app *kingpin.Application) subcommand {
	c := app.Command("audit", "List the risks of an outage or of data loss. Shows the consequence and the repair of each. "+
		"Changes nothing.")
	f := newRunningClusterFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) { return withCluster(f, stdout, stderr, runAudit) }}
}

func runAudit(ctx context.Context, cluster *operation.Cluster) (*audit.Report, error) {
	cluster.Nodes = nodes.ReadOnly(cluster.Nodes)
	report, err := status.Read(ctx, cluster)
	if err != nil {
		return nil, err
	}
	return audit.Run(ctx, cluster, report.State(), localMetrics(ctx, check.TokenServices(ctx, check.TokenServicesDir))...)
}

// localMetrics returns the metrics of the exporters with only a token that run on this machine. It changes the working directory for a
// moment, because their flags have relative paths.
func localMetrics(ctx context.Context, services []check.TokenService) (all []collector.MetricSet) {
	before, err := os.Getwd()
	if err != nil {
		return nil
	}

	for _, s := range services {
		if os.Chdir(s.Dir) != nil {
			continue
		}
		if program, err := parseServeFlags(s.Flags()); err == nil {
			all = append(all, check.RunningMetrics(ctx, *program))
		}
		_ = os.Chdir(before) // the audit opens no further file
	}
	return all
}

// setupCheckLimit is the time limit for each of the checks at the end of `quorate setup`: the firewall and the count of risks.
const setupCheckLimit = 2 * time.Minute

// printRiskCount runs an audit at the end of `quorate setup`, and writes the number of risks. If the audit fails, it writes a note and
// returns no error, because the setup has succeeded. where has the flags with which `quorate audit` finds the same cluster.
func printRiskCount(ctx context.Context, w io.Writer, s *provisionSession, where string) {
	ctx, cancel := context.WithTimeout(ctx, setupCheckLimit)
	defer cancel()
	report, err := runAudit(ctx, operation.NewCluster(s.Spec.Metadata.Name, s.Spec.NodeNames(), s.Nodes, s.Clock))
	switch {
	case err != nil:
		printText(w, "The risks of the cluster were not counted; `quorate audit%s` shows why.\n", where)
	case report.OK() && len(report.NotChecked) == 0:
		printText(w, "%s.\n", report.Summary())
	default:
		printText(w, "%s: see `quorate audit%s`.\n", report.Summary(), where)
	}
}

func newAcceptCommand(app *kingpin.Application) subcommand {
	c := app.Command("accept", "Accept a risk for the whole cluster. It stays visible, but does not change exit codes. "+
		"The alerts HAFailoverImpossible and CephRebuildImpossible ignore it; others, such as StorageGrowth, are still sent. "+
		"`quorate audit` shows the names and subjects of the risks.")
	risk := c.Arg("risk", "Name of the risk, such as NoAllowedNode.").Required().String()
	subject := c.Arg("subject", "Guests, nodes or pools, such as vm:100. Default: all, also future ones.").Strings()
	comment := c.Flag("comment", "Why the risk is accepted.").PlaceHolder("TEXT").String()
	undo := c.Flag("undo", "End the acceptance.").Bool()
	f := newClusterChangeFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		subjects := strings.Fields(strings.Join(*subject, " ")) // one argument can contain several
		a := pve.Acceptance{Risk: *risk, Subject: strings.Join(subjects, " "), Comment: *comment}
		// --undo takes any name, because another release can have stored a risk that this one does not know.
		if err := audit.CheckAcceptance(a); err != nil && !*undo {
			return exitSyntax, err
		}
		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*audit.AcceptReport, error) {
			return audit.Accept(ctx, cluster, a, *undo)
		})
	}}
}
