package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/operate"
	"github.com/quorate/quorate/provision"
)

func newHistoryCommand(app *kingpin.Application) subcommand {
	c := app.Command("history", "Show what happened in the last 24 hours. Lists outages, failovers, guests that did not run, failed backups and alerts, from the Prometheus of the pager.")
	f := newLivingFlags(c, provision.FormatText, provision.FormatJSON)
	since := c.Flag("since", "Show this period until now, such as 12h or 7d.").Default("24h").String()
	prometheus := c.Flag("prometheus", "Read this Prometheus, which needs the alert rules of Quorate (default: that of the pager).").PlaceHolder("URL").String()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		period, err := model.ParseDuration(*since)
		if err != nil || period == 0 {
			return exitSyntax, fmt.Errorf("--since: %q is not a duration: write it as 12h or 7d", *since)
		}
		show := func(ctx context.Context, url string, client *http.Client) (int, error) {
			to := time.Now()
			from := to.Add(-time.Duration(period))
			events, err := history.Read(ctx, url, client, from, to)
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
		here := "127.0.0.1:" + strconv.Itoa(pager.PrometheusPort)
		switch {
		case *prometheus != "":
		case *f.host == "" && *f.file == defaultFile && listens(here):
			*prometheus = "http://" + here
		default:
			return f.withConnection(stderr, func(ctx context.Context, l connection) (int, error) {
				cluster := &operate.Cluster{Names: l.spec.NodeNames(), Nodes: l.fleet, Clock: wait.WallClock{}}
				chain := cluster.FindPager(ctx, "")
				if chain == nil {
					return exitFailed, errors.New("no node has a pager: install it with `quorate pager install`, or name a Prometheus with --prometheus")
				}
				return show(ctx, chain.Prometheus, chain.Client)
			})
		}
		ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
		defer cancel()
		return show(ctx, *prometheus, &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment}})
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
