package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/command/report"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision"
)

func newReportCommand(app *kingpin.Application) subcommand {
	c := app.Command("report", "Write one file for a post-mortem or forum post. It has the journals of all nodes as one timeline, the reason for each boot, state, versions and configuration, without secrets. Needs neither quorum nor Prometheus, and changes nothing. If a node does not answer or a part cannot be read, the file says so.")
	since := c.Flag("since", `Start of the period: a duration before now, such as 2h or 3d, or a local time, such as "2026-03-04 02:00".`).Default("2h").String()
	until := c.Flag("until", "End of the period, in the same form (default: now).").PlaceHolder("TIME").String()
	to := c.Flag("to", "New file for the report (default: quorate-report-DATE-TIME.txt).").PlaceHolder("FILE").String()
	f := newRunningClusterFlags(c, provision.FormatText)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		now := time.Now()
		period, err := report.ParsePeriod(*since, *until, now)
		if err != nil {
			return exitSyntax, err
		}
		name := cmp.Or(*to, "quorate-report-"+now.Format("20060102-150405")+".txt")

		return withDisplay(f, stdout, stderr, func(_ context.Context, d *display) (int, error) {
			file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return exitFailed, fmt.Errorf("cannot create the report: %w; name a new file with --to", err)
			}

			printText(stderr, "reading %s; a node or a daemon that hangs can delay this by a few minutes\n", human.Count(len(d.cluster.Names), "node"))
			gaps, err := collectReport(d, period, file)
			if err = errors.Join(err, file.Close()); err != nil {
				return d.fail(errors.Join(err, os.Remove(name)))
			}

			d.printer.Close()
			printText(stdout, "wrote %s\n", name)
			for _, gap := range gaps {
				printText(stdout, "not read: %s\n", d.redact.Clean(gap))
			}
			printText(stdout, "Next step: read the file before you publish it. Secrets are removed, but names and addresses are not\n")
			if len(gaps) > 0 {
				return exitVerify, nil
			}
			return 0, nil
		})
	}}
}

// collectReport collects a report, and writes it to w. gaps names the nodes and parts that could not be read.
func collectReport(d *display, period report.Period, w io.Writer) (gaps []string, err error) {
	d.cluster.Nodes = nodes.ReadOnly(d.cluster.Nodes)
	r, err := report.Collect(d.interruptible, d.cluster, report.Request{
		Period:  period,
		Version: version.Version,
		Status: func(ctx context.Context) (string, error) {
			current, err := status.Read(ctx, d.cluster)
			if err != nil {
				return "", err
			}
			return current.Text(), nil
		},
	})
	if err != nil {
		return nil, err
	}
	_, err = io.WriteString(w, d.redact.Clean(r.Text())) // remove the passwords and tokens that this run has used
	return r.Gaps(), err
}
