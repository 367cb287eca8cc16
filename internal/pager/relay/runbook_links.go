package relay

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/pve"
)

const (
	runbookAnnotation = "runbook_url"
	// linkTimeout limits the request to Prometheus for the list of exporters. It is short, because the message waits for it.
	linkTimeout = 500 * time.Millisecond
)

// An exporter is a Quorate exporter that Prometheus scrapes. Besides metrics, it serves the runbooks and the list of current problems.
type exporter struct {
	instance string
	node     string
	base     string // the start of its URLs: scheme, address and port
	up       bool
}

// withLiveLinks returns the alerts with their runbook links pointing to an exporter that answers. The rules link to the pager's own node,
// but that can be the node with the fault. Links to other servers are not changed. If Prometheus does not answer, no link is changed.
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
		all[i].page = base + "/"

		// A user's own rule can link to the source repository. Rebase turns such a link into one to the chosen exporter.
		link := manual.Rebase(a.Annotations[runbookAnnotation], base)
		if link == "" {
			continue
		}
		// If the link points to the manual on any exporter, point it to the chosen exporter.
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

// subjectPage returns the link to the page of the guest or node that an alert is about, or else to the status page itself.
func (a Alert) subjectPage() string {
	if id, isGuest := pve.ParseGuestID(cmp.Or(a.Labels["id"], a.Labels["vmid"])); isGuest {
		return a.page + "?guest=" + strconv.Itoa(id.VMID)
	}
	if node := a.Labels["node"]; node != "" {
		return a.page + "?node=" + url.QueryEscape(node)
	}
	return a.page
}

// bestBase returns the base URL of the exporter to link to, or "" if there is none. It prefers the pager's own node. It skips a node that
// one of the alerts reports as lost, even if its exporter still answers, because the watchdog may be about to reset that node.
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

// exporters returns the exporters that Prometheus scrapes, or none if Prometheus does not answer.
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
		if err != nil { // not an exporter: the label instance of the pager's own programs has no port
			continue
		}
		if u, err := url.Parse(t.ScrapeURL); err == nil && u.Path == "/metrics" {
			all = append(all, exporter{instance: instance, node: node, base: u.Scheme + "://" + u.Host, up: t.Health == v1.HealthGood})
		}
	}
	return all
}
