package chaos

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/inbox"
	"github.com/quorate/quorate/internal/test/sites"
)

const (
	// DemoCluster is the name of the cluster of a Demo.
	DemoCluster = clusterName
	// DemoLasts is the longest time that a Demo can play. Its Prometheus keeps all samples in memory.
	DemoLasts = 12 * time.Hour
	// MinDemoNodes and MaxDemoNodes limit the size of a Demo.
	MinDemoNodes, MaxDemoNodes = poolSize, maxNodes
)

// A Demo is an ordinary cluster with exporters and pagers, whose faults a person chooses. It is not safe for concurrent use.
type Demo struct {
	week       *week
	clock      *steppedClock
	facts      *collector.CachedAnswers // the same on each node
	faults     []activeFault
	migrations []*demoMigration
	messages   []inbox.Message
	pages      map[*node]demoPages
}

// A steppedClock moves only with the ticks, so that a demo can play its past without waiting.
type steppedClock struct{ now time.Time }

func (c *steppedClock) Now() time.Time { return c.now }

func (c *steppedClock) Sleep(ctx context.Context, d time.Duration) error {
	c.now = c.now.Add(d)
	return ctx.Err()
}

// NewDemo returns a healthy cluster that the product has watched for some minutes at a time.
func NewDemo(ctx context.Context, nodes int, at time.Time) (*Demo, error) {
	b, err := loadBundle()
	if err != nil {
		return nil, err
	}
	const seed = 1 // with an odd one, the pagers leave out the copies of series
	k := newWeek(b, sites.Demo(nodes), onNodes, seed, options{})
	d := &Demo{week: k, clock: &steppedClock{}, pages: map[*node]demoPages{}}
	d.facts = collector.NewCachedAnswers(d.apiOf(k.nodes[0]), nil)
	k.origin = at.Add(-warmUp).Truncate(time.Minute)
	k.now = -tick
	k.wall = d.clock
	k.sequence.start = k.origin
	k.sequence.equip = d.equip
	k.sequence.deliver = d.deliver
	for _, n := range k.nodes {
		n.journal = &nodeJournal{open: true, neverPanics: true}
		n.journal.Boot(k.clock(2 * longAgo))
		n.journal.Shutdown(k.clock(longAgo - time.Minute))
		n.journal.Boot(k.clock(longAgo))
		k.addEarlierBackup(n, k.site.Jobs[0], -time.Hour)
	}
	// The next run of the job is after the end of the demo.
	k.site.Jobs[0].Schedule = k.origin.Add(-time.Hour).Format("15:04")
	return d, d.Advance(ctx, at)
}

// Advance plays all ticks until a time.
func (d *Demo) Advance(ctx context.Context, to time.Time) error {
	k := d.week
	for !k.origin.Add(k.now + tick + rulesTime).After(to) {
		k.now += tick
		d.clock.now = k.origin.Add(k.now)
		if k.now%loadLasts == 0 {
			k.changes++
			d.facts.Refresh(ctx, d.clock.Now)
		}
		d.stepMigrations()
		if err := k.playTick(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (d *Demo) deliver(from *node, text string) {
	subject, body, _ := strings.Cut(text, "\n")
	d.messages = append(d.messages, inbox.Message{Time: d.clock.now, Node: from.name, Subject: subject, Body: body})
}

// Messages returns what the pagers have sent, the oldest first.
func (d *Demo) Messages() []inbox.Message { return slices.Clone(d.messages) }

// A DemoNode is a node with its address in the simulated network.
type DemoNode struct{ Name, Address string }

// Nodes returns all nodes.
func (d *Demo) Nodes() (all []DemoNode) {
	for _, n := range d.week.nodes {
		all = append(all, DemoNode{n.name, addressOf(n)})
	}
	return all
}

// findNode returns the node with a number or a name. It must be on.
func (d *Demo) findNode(text string) (*node, error) {
	for _, n := range d.week.nodes {
		switch {
		case text != n.name && text != strconv.Itoa(n.id):
		case n.unpowered:
			return nil, fmt.Errorf("%s has no power: use another node, or run `bin/quorate-lab heal`", n.name)
		case !n.on:
			return nil, fmt.Errorf("%s is booting: try again in a few seconds", n.name)
		default:
			return n, nil
		}
	}
	return nil, fmt.Errorf("the demo has no node %q: use 1 to %d", text, len(d.week.nodes))
}

// findGuest returns the guest with a VMID or a name. It must run, and have no task.
func (d *Demo) findGuest(text string) (*guest, error) {
	for _, g := range d.week.guests {
		switch {
		case !slices.Contains([]string{strconv.Itoa(g.vmid), g.name, g.haID, g.id()}, text):
		case !g.works():
			return nil, fmt.Errorf("%s (%s) does not run: choose another guest", g.haID, g.name)
		case g.busy:
			return nil, fmt.Errorf("%s (%s) has a running task: wait for its end", g.haID, g.name)
		default:
			return g, nil
		}
	}
	return nil, fmt.Errorf("the demo has no guest %q: the status page lists the guests", text)
}
