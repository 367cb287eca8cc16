package exporter

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
)

// peerAnswerTimeout is how long the status page waits for the list of nodes, and for the first answer of another pager.
const peerAnswerTimeout = 1500 * time.Millisecond

// historyWait is how long the status page waits for the alerts, events and charts. If the pager is slower, the page is sent without its
// answer, and a later request gets it.
const historyWait = 500 * time.Millisecond

var errNoLogin = errors.New("the others serve their data only with a login (`quorate setup --secure`)")

// recentHistory returns the reader of the events and charts for the status page.
func (p *Program) recentHistory(root *privsep.Client, exporterID uint32) *history.Recent {
	recent := &history.Recent{Pager: p.pager(root), HasOnlyToken: p.Sources.IsRemote(), MaxWait: historyWait}
	if p.hasOwnPrometheus() {
		recent.ExporterID = exporterID
	}
	recent.ClusterName = func(ctx context.Context) string {
		ctx, cancel := context.WithTimeout(ctx, peerAnswerTimeout)
		defer cancel()
		members, _ := call[pve.Members](ctx, root, readMembers) // the status page reports an unreadable cluster file system elsewhere
		return members.Name
	}

	others, known := p.peers(root)
	// The other nodes are asked only if they can be reached and the data comes from pagers, each of which has its own. The user's own
	// Prometheus already has the data of all nodes.
	if !known || p.PagerUnit == "" {
		return recent
	}
	recent.Cluster = func(ctx context.Context) ([]history.Source, error) {
		ctx, cancel := context.WithTimeout(ctx, peerAnswerTimeout)
		defer cancel()
		members, err := call[pve.Members](ctx, root, readMembers)
		if err != nil {
			return nil, fmt.Errorf("read the list of nodes: %w", err)
		}
		return others.historySources(ctx, members, recent.Pager)
	}
	return recent
}

// historySources returns a source for each node: the local pager for this node, and /prometheus of the exporter for each other node.
func (p peers) historySources(ctx context.Context, members pve.Members, local prom.Client) ([]history.Source, error) {
	if len(members.Nodes) < 2 {
		return nil, nil
	}

	access, err := p.access(ctx)
	if err != nil {
		return nil, err
	}
	if access.user == nil {
		return nil, errNoLogin
	}

	var all []history.Source
	for _, n := range members.Nodes {
		s := history.Source{Node: n.Name}
		switch {
		case n.Name == members.Node:
			s.Pager = local
		case n.IP == "":
			s.Err = errors.New("its address is unknown")
		default:
			s.Pager = prom.Client{Prometheus: access.url(n.IP, server.PrometheusPath), HTTPClient: access.client}
		}
		s.Pager.Timeout = peerAnswerTimeout
		all = append(all, s)
	}
	return all, nil
}
