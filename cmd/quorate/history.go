package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
)

func newHistoryCommand(app *kingpin.Application) subcommand {
	c := app.Command("history", "Show what happened in the last 24 hours. Lists outages, failovers, guests that did not run, failed backups and alerts, from the data of all pagers, or of the Prometheus of `quorate connect`. Also shows the availability of each node and guest.")
	var hasSince bool
	since := c.Flag("since", "Show the period from this time until now, such as 12h, 7d or \"2026-03-04 02:00\".").Default("24h").IsSetByUser(&hasSince).String()
	availability := c.Flag("availability", "Show for each node and guest the share of the time in which it ran when it should, and its outages. Without --since, the period is 30 days.").Bool()
	month := c.Flag("month", "Show the availability in this month, such as 2026-03, or last.").PlaceHolder("MONTH").String()
	prometheus := c.Flag("prometheus", "Read this Prometheus instead of the pagers. With the core rules, only outages of nodes and guests, and alerts are listed.").Envar(prometheusVariable).PlaceHolder("URL").String()
	f := newMonitoredFlags(c, provision.FormatText, provision.FormatJSON)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		to := time.Now()
		from, err := human.ParseTime(*since, to)
		if err != nil {
			return exitSyntax, fmt.Errorf("--since: %w", err)
		}
		if !from.Before(to) {
			return exitSyntax, fmt.Errorf("--since: %q is not in the past: write it as 12h or 7d", *since)
		}

		period := history.Period{From: from, To: to}
		switch {
		case *month != "" && hasSince:
			return exitSyntax, errors.New("--month and --since both set the period: use one of them")
		case *month != "":
			if period, err = history.ParseMonth(*month, to); err != nil {
				return exitSyntax, fmt.Errorf("--month: %w", err)
			}
		case *availability && !hasSince:
			period = history.Last30Days(to)
		}
		wantsAvailability := *availability || *month != ""

		// A Prometheus that the user names is read whole, unless --name selects one of its clusters.
		var monitored *connect.Monitored
		if *prometheus == "" || *f.name != "" {
			if monitored, err = f.chosen(stderr); err != nil {
				return lookupFailure(err)
			}
		}

		var report history.Report
		var shares history.Availability
		read := func(ctx context.Context, sources []history.Source) (code int, err error) {
			if wantsAvailability {
				shares, report.Unread, err = history.ReadAvailability(ctx, sources, period)
			} else {
				report, err = history.ReadAll(ctx, sources, from, to)
			}
			return exitFailed, err
		}
		readOne := func(p prom.Client) (code int, err error) {
			ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
			defer cancel()
			return read(ctx, []history.Source{{Pager: p.WithBundleNames()}})
		}
		readAll := func(ctx context.Context, conn connection) (code int, err error) {
			sources := remote.HistorySources(ctx, conn.fleet, conn.spec.NodeNames()...)
			if len(sources) == 0 {
				return exitFailed, errors.New("no node has a pager: install it with `quorate pager install`, or name a Prometheus with --prometheus")
			}
			return read(ctx, sources)
		}

		var code int
		switch {
		case monitored != nil && cmp.Or(*prometheus, monitored.Prometheus) == "":
			return exitFailed, fmt.Errorf("your Prometheus needs a login: set %s=https://USER:PASSWORD@HOST:PORT, and add --name %s", prometheusVariable, monitored.Name)
		case monitored != nil && *prometheus == "":
			code, err = readOne(prom.Direct(monitored.Prometheus, "").WithCluster(monitored.Name))
		case monitored != nil:
			code, err = readOne(prom.Proxied(*prometheus, "").WithCluster(monitored.Name))
		case *prometheus != "":
			code, err = readOne(prom.Proxied(*prometheus, ""))
		default:
			code, err = f.withConnection(stderr, readAll)
			// If the nodes cannot be read, try the pager of this node, which needs neither root nor SSH.
			here := pager.Local(pager.PrometheusPort)
			namesCluster := *f.host != "" || *f.file != defaultFile
			if err != nil && !namesCluster && isListening(here) {
				fmt.Fprintf(stderr, "Only the pager of this node is read, so events can be missing: %v\n", err)
				code, err = readOne(prom.Proxied("http://"+here, ""))
			}
		}
		if err != nil {
			return code, err
		}

		if note := report.Note(); note != "" {
			fmt.Fprintln(stderr, note)
		}

		switch isJSON := *f.format == provision.FormatJSON; {
		case wantsAvailability && isJSON:
			return 0, writeCompactJSON(stdout, shares)
		case wantsAvailability:
			return 0, shares.Write(stdout)
		case isJSON:
			events := append([]history.Event{}, report.Events...) // without events, JSON must have [] and not null
			return 0, writeCompactJSON(stdout, map[string]any{"from": from, "to": to, "events": events})
		}
		var text strings.Builder
		if err := history.Write(&text, report.Events, from, to); err != nil {
			return exitFailed, err
		}
		return 0, f.writeText(stdout, text.String(), alertHighlights(report.Events))
	}}
}

// alertHighlights colors the alerts by their severity.
func alertHighlights(events []history.Event) (all []ui.Highlight) {
	colors := map[string]ui.Color{"critical": ui.Red, "warning": ui.Yellow}
	for _, e := range events {
		if color, ok := colors[e.Severity]; ok {
			all = append(all, ui.Highlight{Text: e.Text, Color: color})
		}
	}
	return all
}

func isListening(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}
