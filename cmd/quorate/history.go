package main

import (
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
)

func newHistoryCommand(app *kingpin.Application) subcommand {
	c := app.Command("history", "Show what happened in the last 24 hours. Lists outages, failovers, guests that did not run, failed backups and alerts, from the data of all pagers.")
	f := newRunningClusterFlags(c, provision.FormatText, provision.FormatJSON)
	since := c.Flag("since", "Show the period from this time until now, such as 12h, 7d or \"2026-03-04 02:00\".").Default("24h").String()
	prometheus := c.Flag("prometheus", "Read this Prometheus instead of the pagers. With the core rules, only outages of nodes and guests, and alerts are listed.").Envar(prometheusVariable).PlaceHolder("URL").String()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		to := time.Now()
		from, err := human.ParseTime(*since, to)
		if err != nil {
			return exitSyntax, fmt.Errorf("--since: %w", err)
		}
		if !from.Before(to) {
			return exitSyntax, fmt.Errorf("--since: %q is not in the past: write it as 12h or 7d", *since)
		}

		var report history.Report
		readOne := func(address string) (code int, err error) {
			ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
			defer cancel()
			report, err = history.Read(ctx, prom.Proxied(address, "").WithBundleNames(), from, to)
			return exitFailed, err
		}
		readAll := func(ctx context.Context, conn connection) (code int, err error) {
			sources := remote.HistorySources(ctx, conn.fleet, conn.spec.NodeNames()...)
			if len(sources) == 0 {
				return exitFailed, errors.New("no node has a pager: install it with `quorate pager install`, or name a Prometheus with --prometheus")
			}
			report, err = history.ReadAll(ctx, sources, from, to)
			return exitFailed, err
		}

		var code int
		if *prometheus != "" {
			code, err = readOne(*prometheus)
		} else {
			code, err = f.withConnection(stderr, readAll)
			// If the nodes cannot be read, try the pager of this node, which needs neither root nor SSH.
			here := pager.Local(pager.PrometheusPort)
			namesCluster := *f.host != "" || *f.file != defaultFile
			if err != nil && !namesCluster && isListening(here) {
				fmt.Fprintf(stderr, "Only the pager of this node is read, so events can be missing: %v\n", err)
				code, err = readOne("http://" + here)
			}
		}
		if err != nil {
			return code, err
		}

		if note := report.Note(); note != "" {
			fmt.Fprintln(stderr, note)
		}

		if *f.format == provision.FormatJSON {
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
