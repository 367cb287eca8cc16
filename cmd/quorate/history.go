package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

func newHistoryCommand(app *kingpin.Application) subcommand {
	c := app.Command("history", "Show what happened in the last 24 hours. Lists outages, failovers, guests that did not run, failed backups and alerts, from the Prometheus of the pager.")
	f := newLivingFlags(c, provision.FormatText, provision.FormatJSON)
	since := c.Flag("since", "Show the period from this time until now, such as 12h, 7d or \"2026-03-04 02:00\".").Default("24h").String()
	prometheus := c.Flag("prometheus", "Read this Prometheus, which needs the alert rules of Quorate (default: that of the pager).").PlaceHolder("URL").String()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		to := time.Now()
		from, err := human.ParseTime(*since, to)
		if err != nil {
			return exitSyntax, fmt.Errorf("--since: %w", err)
		}
		if !from.Before(to) {
			return exitSyntax, fmt.Errorf("--since: %q is not in the past: write it as 12h or 7d", *since)
		}
		show := func(ctx context.Context, p client.Pager) (int, error) {
			events, err := history.Read(ctx, p, from, to)
			if err != nil {
				return exitFailed, err
			}
			if *f.format == provision.FormatJSON {
				err = ui.WriteJSONLine(stdout, map[string]any{"from": from, "to": to, "events": append([]history.Event{}, events...)})
			} else {
				err = history.Write(provision.Screen(stdout), events, from, to)
			}
			return 0, err
		}
		here := pager.Local(pager.PrometheusPort)
		switch {
		case *prometheus != "":
		case *f.host == "" && *f.file == defaultFile && listens(here):
			*prometheus = "http://" + here
		default:
			return f.withConnection(stderr, func(ctx context.Context, l connection) (int, error) {
				found := remote.FindPager(ctx, l.fleet, l.spec.NodeNames()...)
				if found == nil {
					return exitFailed, errors.New("no node has a pager: install it with `quorate pager install`, or name a Prometheus with --prometheus")
				}
				return show(ctx, *found)
			})
		}
		ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
		defer cancel()
		return show(ctx, client.Proxied(*prometheus, ""))
	}}
}

func listens(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}
