package statuspage

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A link is the connection of a node to a corosync link or to a network of Ceph.
type link struct {
	Name   string
	OfCeph bool
	verdict.Condition
}

// addLinks adds a line for each corosync link, with the state of each box on it. The states are as seen from this node, because corosync
// reports only the links from this node to its peers.
func (d *diagram) addLinks(f collector.MetricSet, s cluster.State) {
	connected := map[cluster.Link]bool{}
	numbers := map[string]bool{}
	for l, v := range f.Each(metricname.CorosyncLinkConnected) {
		connected[cluster.Link{Peer: l.Label("peer"), Number: l.Label("link")}] = v == 1
		numbers[l.Label("link")] = true
	}

	for _, number := range slices.Sorted(maps.Keys(numbers)) {
		d.Lines++
		for _, b := range d.Boxes {
			b.Links = append(b.Links, link{Name: "link " + number, Condition: linkCondition(s, b, number, connected)})
		}
	}
}

// linkCondition returns the state of a box on the corosync link with a number. connected has the links that corosync reports.
func linkCondition(s cluster.State, b *box, number string, connected map[cluster.Link]bool) verdict.Condition {
	toPeer := cluster.Link{Peer: b.Name, Number: number}
	up, reported := connected[toPeer]
	switch {
	case reported:
		c := verdict.LinkCondition(s, toPeer)
		if up {
			c.Text = probeFigures(s.Probes[toPeer])
		}
		return c
	case b.IsReader: // this node has no link to itself, so its box shows the network ports
		own, _ := ownNetwork(s, cluster.CorosyncNetwork+number)
		if own.Fault != "" {
			return verdict.Condition{Severity: cluster.Warning, Text: "down"}
		}
		return verdict.Condition{Text: strings.Join(own.Ports, ", ")}
	case b.IsNode:
		return verdict.Condition{Severity: cluster.Unknown, Text: "unknown"}
	}
	return verdict.Condition{}
}

// probeFigures returns the round-trip time and the loss of a link that is up.
func probeFigures(p cluster.LinkProbes) string {
	if p.Sent == 0 {
		return "up, not measured"
	}
	loss := fmt.Sprintf("%.0f %% loss", math.Ceil(100*float64(p.Lost)/float64(p.Sent)))
	switch ms := p.RTT.Seconds() * 1000; {
	case p.Lost == p.Sent:
		return "up, " + loss
	case ms < 10:
		return fmt.Sprintf("%.2f ms, %s", ms, loss)
	default:
		return fmt.Sprintf("%.0f ms, %s", ms, loss)
	}
}

// addCephNetwork adds a line for a network of Ceph, if this node uses it.
func (d *diagram) addCephNetwork(s cluster.State, problems []cluster.Problem, network, name string) {
	own, uses := ownNetwork(s, network)
	if !uses {
		return
	}
	d.Lines++
	for _, b := range d.Boxes {
		end := link{Name: name, OfCeph: true, Condition: verdict.CephNetworkCondition(s, own, b.Name, problems)}
		if end.Text == "" {
			facts := slices.Clone(own.Ports)
			if own.MTU > 0 && !d.Dense {
				facts = append(facts, fmt.Sprintf("MTU %d", own.MTU))
			}
			end.Text = strings.Join(facts, ", ")
		}
		b.Links = append(b.Links, end)
	}
}

// ownNetwork returns the network with a name as this node sees it, and whether this node uses it.
func ownNetwork(s cluster.State, name string) (cluster.Network, bool) {
	for _, n := range s.Networks {
		if n.Node == s.SourceNode && n.Name == name {
			return n, true
		}
	}
	return cluster.Network{}, false
}
