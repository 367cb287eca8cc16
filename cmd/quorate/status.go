package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/provision"
)

// statusFlags are the flags of `quorate status`.
type statusFlags struct {
	monitoredFlags
	acceptedChecks, prometheus *string
	direct                     *bool
}

func newStatusFlags(c *kingpin.CmdClause) statusFlags {
	return statusFlags{
		monitoredFlags: newMonitoredFlags(c, provision.FormatText, provision.FormatJSON),
		acceptedChecks: acceptFlag(c),
		prometheus:     c.Flag("prometheus", "Read the alerts from this Prometheus (default: those of the pagers).").Envar(prometheusVariable).PlaceHolder("URL").String(),
		direct:         c.Flag("direct", "Ask each node over SSH, also if an exporter on this machine has a verdict.").Bool(),
	}
}

func newStatusCommand(app *kingpin.Application) subcommand {
	c := app.Command("status", "Show the state of the cluster. Also shows whether the cluster survives the loss of a node. Changes nothing.")
	f := newStatusFlags(c)
	var hasPrometheusFlag bool // the environment variable names no cluster, and a token's exporter needs no alerts
	c.GetFlag("prometheus").IsSetByUser(&hasPrometheusFlag)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		switch m, err := f.chosen(stderr); {
		case err != nil:
			return lookupFailure(err)
		case m == nil:
		case *f.direct || hasPrometheusFlag || *f.transport != nodes.ViaAPI:
			*f.host = m.Node
		default:
			query := url.Values{nodestatus.AcceptParameter: splitList(*f.acceptedChecks)}
			return f.reportFromExporter(stdout, m, query, func(a nodestatus.Answer) (runner.Report, error) {
				return status.OfTokenExporter(a, m.Name, m.Unit()), nil
			})
		}

		if report := f.readLocal(stderr); report != nil {
			if err := f.writeResult(stdout, report); err != nil {
				return exitFailed, err
			}
			if !report.OK() {
				return exitVerify, nil
			}
			return 0, nil
		}

		code, err := withCluster(f.connectionFlags, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*status.Report, error) {
			cluster.Prometheus = *f.prometheus
			cluster.Nodes = nodes.ReadOnly(cluster.Nodes)
			return status.Read(ctx, cluster, splitList(*f.acceptedChecks)...)
		})
		if errors.Is(err, errNoCluster) {
			err = fmt.Errorf("%w\nWith a token, run it on the machine that `quorate connect` has set up, or open the status page of the exporter", err)
		}
		return code, err
	}}
}

// allowsExporter reports whether the flags allow taking the status from the exporter of this node, instead of asking all nodes. They do not
// if they select a cluster or a source of data. JSON output does not allow it either, because it has details that only the nodes can give.
func (f statusFlags) allowsExporter() bool {
	namesCluster := *f.host != "" || *f.file != defaultFile || describesCluster(*f.file)
	namesSource := *f.direct || *f.prometheus != "" || *f.transport != nodes.ViaAPI
	return !namesCluster && !namesSource && *f.format == provision.FormatText
}

// readLocal returns the status as the exporter on this node reports it, or nil if the command has to ask each node.
func (f statusFlags) readLocal(stderr io.Writer) *status.Report {
	if !f.allowsExporter() {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	members, isNode := runner.ThisNode(ctx, localMembers)
	if !isNode {
		return nil
	}

	node := status.LocalNode{Members: members.Members, Shell: runner.LocalShell{Node: members.Node}, Now: time.Now}
	report, err := status.ReadLocal(ctx, node, splitList(*f.acceptedChecks)...)
	if err != nil && *f.verbose {
		fmt.Fprintln(stderr, "asking each node:", plaintext.Line(err.Error()))
	}
	return report
}
