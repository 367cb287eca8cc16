package linkprobe

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A peerLink measures one corosync link to one peer.
type peerLink struct {
	target
	interval time.Duration
	observer Observer
	log      *slog.Logger
	problems *problems

	chooser   *chooser
	udp, icmp connection
	noAnswer  bool // the peer answers neither protocol, and this has been logged
}

func (p *Prober) newPeerLink(t target, key Key) *peerLink {
	return &peerLink{
		target: t, interval: p.Interval, observer: p.Observer, log: p.Log, problems: p.problems,
		chooser: newChooser(key != nil),
		udp: connection{
			what: "send UDP probes from " + t.local.String(),
			open: func() (transport, error) { return openUDP(t, p.Port, key) },
		},
		icmp: connection{
			what: "send ICMP probes from " + t.local.String(),
			open: func() (transport, error) { return openICMP(t, p.RawICMP) },
		},
	}
}

func (l *peerLink) String() string { return fmt.Sprintf("%s link %d", l.name, l.link) }

func (l *peerLink) run(ctx context.Context) {
	defer l.problems.removeAll(l.String())
	defer l.udp.close()
	defer l.icmp.close()
	// Start after a random delay, so that the probes to different peers are spread over the interval and do not delay each other.
	_ = wait.Sleep(ctx, rand.N(l.interval))
	tick := time.NewTicker(l.interval)
	defer tick.Stop()
	for ctx.Err() == nil {
		l.measure(ctx)
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// measure sends the probes of one round and waits for the replies.
func (l *peerLink) measure(ctx context.Context) {
	plan, before := l.chooser.plan(), l.chooser.protocol
	var udp, icmp result
	var both sync.WaitGroup
	if plan.icmp {
		both.Go(func() { icmp = l.icmp.probe(ctx, l.interval) })
	}
	if plan.udp {
		udp = l.udp.probe(ctx, l.interval)
	}
	both.Wait()
	if ctx.Err() != nil {
		return
	}

	l.chooser.update(udp.outcome, icmp.outcome)
	switch plan.counts {
	case byUDP:
		l.count(udp)
	case byICMP:
		l.count(icmp)
	}
	l.report(plan, before, udp, icmp)
}

// count reports a result to the observer. A probe that was refused or not sent says nothing about loss.
func (l *peerLink) count(r result) {
	switch r.outcome {
	case answered:
		l.observer.RTT(l.name, l.link, r.rtt)
	case missed:
		l.observer.Lost(l.name, l.link)
	}
}

// report logs the changes that a round has brought, and records its socket errors in l.problems. before is the protocol that was chosen
// before the round.
func (l *peerLink) report(plan plan, before protocol, udp, icmp result) {
	now := l.chooser.protocol
	if plan.udp {
		l.problems.set(l.udp.what, l.String(), udp.err)
	}
	switch {
	case now != byICMP: // ICMP is not used for measuring, so its errors do not matter
		l.problems.remove(l.icmp.what, l.String())
	case plan.icmp:
		l.problems.set(l.icmp.what, l.String(), icmp.err)
	}

	if now != before {
		l.log.Debug("link probe changes its protocol", "peer", l.name, "link", l.link, "from", before, "to", now)
	}
	noAnswer := now == byICMP && !l.chooser.icmpWorks && icmp.err == nil
	if noAnswer && !l.noAnswer {
		l.log.Info("link is not measured, because the peer answers neither UDP probes nor ICMP: check the firewall between the ring addresses",
			"peer", l.name, "link", l.link, "address", l.remote)
	}
	l.noAnswer = noAnswer
}

// A connection opens its transport for the first probe, and again after an error.
type connection struct {
	what      string // names the operation in problems, such as "send UDP probes from 10.0.0.1"
	open      func() (transport, error)
	transport transport
}

func (c *connection) probe(ctx context.Context, timeout time.Duration) result {
	if c.transport == nil {
		t, err := c.open()
		if err != nil {
			return result{err: err}
		}
		c.transport = t
	}
	r := c.transport.probe(ctx, timeout)
	if r.err != nil {
		c.close()
	}
	return r
}

func (c *connection) close() {
	if c.transport != nil {
		c.transport.close()
		c.transport = nil
	}
}
