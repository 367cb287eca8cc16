package relay

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/manual"
)

const (
	runbookAnnotation = "runbook_url"
	// linkTimeout is short, because a message must not wait for Prometheus.
	linkTimeout = 500 * time.Millisecond
)

// An exporter serves the runbooks, and the stories.
type exporter struct {
	instance string
	node     string
	base     string // scheme, address and port
	up       bool
}

// withLiveLinks returns alerts whose runbooks are at an exporter that answers. The rules link to the node of the pager, but that can
// be the one with the fault. Links to other servers stay, and so do all links if Prometheus does not answer.
func (r *Relay) withLiveLinks(ctx context.Context, all ...Alert) []Alert {
	if r.Prometheus == "" || !slices.ContainsFunc(all, func(a Alert) bool { return a.Annotations[runbookAnnotation] != "" }) {
		return all
	}

	exporters := r.exporters(ctx)
	base := r.bestBase(exporters, all)
	if base == "" {
		return all
	}

	all = slices.Clone(all)
	for i, a := range all {
		link := manual.Rebase(a.Annotations[runbookAnnotation], base) // for the rules of an earlier release
		if link == "" {
			continue
		}
		for _, e := range exporters {
			if path, ok := strings.CutPrefix(link, e.base); ok && manual.IsPath(path) {
				link = base + path
			}
		}
		all[i].Annotations = maps.Clone(a.Annotations)
		all[i].Annotations[runbookAnnotation] = link
	}
	return all
}

// bestBase prefers the node of the pager. It skips a lost node that still answers, because its watchdog can reset it. It can return "".
func (r *Relay) bestBase(exporters []exporter, all []Alert) string {
	var own, other string
	for _, e := range exporters {
		isLost := slices.ContainsFunc(all, func(a Alert) bool { return a.isAboutLostNode() && a.Labels["node"] == e.node })
		switch {
		case !e.up, isLost:
			continue
		case e.node == r.Node:
			own = e.base
		default:
			other = e.base
		}
	}
	return cmp.Or(own, other)
}

// exporters returns those that Prometheus scrapes, or none if it does not answer.
func (r *Relay) exporters(ctx context.Context) (all []exporter) {
	ctx, cancel := context.WithTimeout(ctx, linkTimeout)
	defer cancel()
	targets, err := r.pager().Targets(ctx)
	if err != nil {
		return nil
	}
	for _, t := range targets {
		instance := string(t.Labels["instance"])
		node, _, err := net.SplitHostPort(instance)
		if err != nil { // the services of the pager have no port there
			continue
		}
		if u, err := url.Parse(t.ScrapeURL); err == nil && u.Path == "/metrics" {
			all = append(all, exporter{instance: instance, node: node, base: u.Scheme + "://" + u.Host, up: t.Health == v1.HealthGood})
		}
	}
	return all
}
