package promcheck

import (
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/command/check"
)

// hasRemote reports whether a target is an exporter that reads the cluster through its API.
func (c cluster) hasRemote() bool {
	return slices.ContainsFunc(c, func(t target) bool { return t.isRemote })
}

// pendingRemote names the exporters with only a token that were not scraped since a time. A user checks right after a restart with new
// flags, and the samples of the earlier process would hide a mistake in them.
func (s snapshot) pendingRemote(since time.Time) string {
	var unscraped []string
	for _, t := range s.targets {
		if t.isRemote && t.ScrapeInterval <= model.Duration(maxInterval) && t.LastScrape.Before(since) {
			unscraped = append(unscraped, t.instance)
		}
	}

	if unscraped == nil {
		return ""
	}
	return "the next scrape of " + list(unscraped)
}

// checkRemote checks a cluster with an exporter that is not on a node. That exporter must be the only kind, and needs the core alerts.
func (s snapshot) checkRemote(name string, c cluster) (items []check.Item) {
	var remote, blind, onNodes []string
	for _, t := range c {
		switch {
		case t.isRemote:
			remote = append(remote, t.instance)
		case t.isExporter:
			onNodes = append(onNodes, t.instance)
		}
		if t.isRemote && t.members == nil {
			blind = append(blind, t.instance)
		}
	}

	found := "the exporter at " + list(remote) + " has only an API token"
	if onNodes != nil {
		items = append(items, failed(name, found+", and is mixed with those on the nodes: "+list(onNodes),
			"remove the target "+list(remote)+"; if it reads another cluster, give it another label cluster"))
	} else if s.core == nil {
		items = append(items, failed(name, found+", but the full set of rules needs an exporter on each node",
			"load core.yaml instead, or install the package on the nodes and scrape those"))
	}
	if blind != nil {
		items = append(items, failed(name, "the exporter at "+list(blind)+" reads no node", check.RemoteRepair))
	}
	return orGood(items, name, list(c.members())+", read through the API")
}
