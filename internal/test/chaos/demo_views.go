package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/command/whatif"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/operation"
)

// demoPages last as long as their exporter, because they remember the history and the migrations.
type demoPages struct {
	of      *exporter
	handler http.Handler
}

// Exporter returns the pages of a node. They are valid until the next call of Advance.
func (d *Demo) Exporter(node string) (http.Handler, error) {
	n, err := d.findNode(node)
	if err != nil {
		return nil, err
	}
	h := d.week.sequence.hostOf(n)
	if h.exporter == nil {
		return nil, fmt.Errorf("the exporter of %s is starting: try again in a few seconds", n.name)
	}
	if known := d.pages[n]; known.of == h.exporter {
		return known.handler, nil
	}
	config := simulatedViews{d.week.sequence}.serverConfig(h)
	config.History.Cluster = func(context.Context) ([]history.Source, error) { return d.historySources(), nil }
	config.History.ClusterName = func(context.Context) string { return clusterName }
	config.API = d.apiOf(n)
	config.Version = "on a simulated cluster"
	pages, err := server.New(config)
	if err != nil {
		return nil, err
	}
	pages.SetReady(true)
	d.pages[n] = demoPages{h.exporter, pages.Handler()}
	return pages.Handler(), nil
}

// clusterFrom returns the cluster for a command that runs on a node.
func (d *Demo) clusterFrom(node string) (*operation.Cluster, error) {
	from, err := d.findNode(node)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, n := range d.week.nodes {
		names = append(names, n.name)
	}
	set := nodeSet{d.week.world, from}
	return operation.NewCluster(clusterName, names, demoNodes{productNodes{set, d.week.sequence}, d}, set), nil
}

// Status is `quorate status` on a node.
func (d *Demo) Status(ctx context.Context, node string) (*status.Report, error) {
	c, err := d.clusterFrom(node)
	if err != nil {
		return nil, err
	}
	return status.Read(ctx, c)
}

// WhatIf is `quorate what-if` on a node.
func (d *Demo) WhatIf(ctx context.Context, node string, lost []string) (*whatif.Report, error) {
	c, err := d.clusterFrom(node)
	if err != nil {
		return nil, err
	}
	return whatif.Run(ctx, c, lost)
}

// History is `quorate history` on a node.
func (d *Demo) History(ctx context.Context, node string, from, to time.Time) (history.Report, error) {
	if _, err := d.findNode(node); err != nil {
		return history.Report{}, err
	}
	return history.ReadAll(ctx, d.historySources(), from, to)
}

func (d *Demo) historySources() (all []history.Source) {
	for _, n := range where(d.week.nodes, hasPager) {
		source := history.Source{Node: n.name, Pager: d.week.sequence.monitorOn(n).pager()}
		if !n.on {
			source.Err = errors.New("no route to host")
		}
		all = append(all, source)
	}
	return all
}
