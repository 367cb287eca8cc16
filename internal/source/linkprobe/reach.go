package linkprobe

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A Reach says which kinds of packets get to a peer and back. The numbers are exported as the value of a metric, so they must not change.
type Reach int

// The states of a peer.
const (
	Unreachable Reach = 0 // neither ICMP nor a daemon's TCP port answers, or a firewall rejects the connection
	FullSize    Reach = 1 // packets of the size of the MTU are answered
	OnlyTCP     Reach = 2 // a firewall blocks ICMP, so nothing is known about full-size packets
	OnlySmall   Reach = 3 // small packets are answered, and full-size ones are lost
)

// A Path is the route from this node to one peer on one network of Ceph.
type Path struct {
	Network, Peer string
	Local         netip.Addr
	Daemon        netip.AddrPort // the address of a Ceph daemon on the peer; the daemon need not run
}

// A Reached is the state of a Path.
type Reached struct {
	Network, Peer string
	Reach         Reach     // changes only after several lost probes
	Answered      time.Time // when the peer last answered, or zero
}

// Losses count the full-size probes on a network, and those of them that were lost. They measure sporadic loss: the probes during a
// longer outage of a peer are in neither number.
type Losses struct{ Sent, Lost uint64 }

const (
	// roundsUntilUnreachable is how many rounds in a row must have the result Unreachable or OnlyTCP before a path gets that state.
	roundsUntilUnreachable = 3
	// roundsUntilOnlySmall is how many rounds in a row must have the result OnlySmall before a path gets that state.
	roundsUntilOnlySmall = 5
	// onlyTCPPauseFactor makes the rounds this many times rarer while a path has the state OnlyTCP, because each of them then opens a
	// connection to a Ceph daemon.
	onlyTCPPauseFactor = 10
)

// A ReachProber finds out which peers answer on the networks of Ceph, and to which packets. It is safe for concurrent use.
//
// It uses ICMP, because the kernel of a peer answers ICMP in full size, and even while no exporter runs there. If ICMP gets no answer, it
// connects to the TCP port of a Ceph daemon. That shows whether a firewall blocks only ICMP, or Ceph too.
type ReachProber struct {
	Interval time.Duration // between two probes of a path, and the time limit of each
	// RawICMP opens a raw ICMP socket, like Config.RawICMP.
	RawICMP func(is4 bool) (*os.File, error)

	mu      sync.Mutex
	running map[Path]*reachPath
	losses  map[string]Losses // by network
	all     sync.WaitGroup
}

// Measure sets the paths that are measured. It starts to measure the new ones, until ctx ends, and stops measuring those that are not in
// paths.
func (p *ReachProber) Measure(ctx context.Context, paths []Path) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running == nil {
		p.running = map[Path]*reachPath{}
		p.losses = map[string]Losses{}
	}

	var ended []*reachPath
	for path, r := range p.running {
		if !slices.Contains(paths, path) {
			r.stop()
			ended = append(ended, r)
			delete(p.running, path)
		}
	}

	for _, path := range paths {
		if p.running[path] != nil {
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		r := &reachPath{Path: path, stop: stop}
		r.inherit(ended)
		p.running[path] = r
		p.all.Go(func() { p.run(ctx, r) })
	}
}

// Wait waits until all measurements have ended. The caller must first cancel the context that it has passed to Measure.
func (p *ReachProber) Wait() { p.all.Wait() }

// Results returns the paths whose state is known, and the losses of each network.
func (p *ReachProber) Results() (all []Reached, losses map[string]Losses) {
	p.mu.Lock()
	defer p.mu.Unlock()
	losses = map[string]Losses{}
	for _, r := range p.running {
		losses[r.Network] = p.losses[r.Network]
		if r.known {
			all = append(all, Reached{Network: r.Network, Peer: r.Peer, Reach: r.reach, Answered: r.answered})
		}
	}
	return all, losses
}

// A reachPath is a Path that is being measured. Its state is guarded by ReachProber.mu.
type reachPath struct {
	Path
	stop     context.CancelFunc
	refusal  refusal
	answered time.Time
	reachState
}

// run measures one path until ctx ends.
func (p *ReachProber) run(ctx context.Context, r *reachPath) {
	t := target{local: r.Local, remote: r.Daemon.Addr()}
	codec := &paddedCodec{icmpCodec: newICMPCodec(r.Local.Is4())}
	icmp := connection{open: func() (transport, error) { return openPadded(t, codec, p.RawICMP) }}
	defer icmp.close()

	for pause := rand.N(p.Interval); wait.Sleep(ctx, pause) == nil; {
		reach, known := p.round(ctx, r.Path, &icmp, codec)
		if ctx.Err() != nil {
			return
		}

		p.mu.Lock()
		if reach != Unreachable && reach != onlyReset {
			r.answered = time.Now()
		}
		reach, known = r.refusal.interpret(reach, known, time.Now())
		counted := r.update(reach, known)
		total := p.losses[r.Network]
		p.losses[r.Network] = Losses{Sent: total.Sent + counted.Sent, Lost: total.Lost + counted.Lost}
		pause = p.Interval
		if r.known && r.reach == OnlyTCP && r.last == OnlyTCP {
			pause *= onlyTCPPauseFactor
		}
		p.mu.Unlock()
	}
}

// round tries three probes in turn, and stops at the first that is answered: a full-size ICMP packet, a small one, and a TCP connection.
// known is false if the result says nothing about the peer, because this machine had an error.
func (p *ReachProber) round(ctx context.Context, path Path, icmp *connection, codec *paddedCodec) (reach Reach, known bool) {
	codec.full = true
	large := icmp.probe(ctx, p.Interval)
	if large.outcome == answered {
		return FullSize, true
	}

	codec.full = false
	if icmp.probe(ctx, p.Interval).outcome == answered {
		return OnlySmall, large.outcome == missed // known only if the full-size packet was really sent and lost
	}

	dialer := net.Dialer{Timeout: p.Interval, LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(path.Local, 0))}
	conn, err := dialer.DialContext(ctx, "tcp", path.Daemon.String())
	if err == nil {
		_ = conn.Close()
		return OnlyTCP, true
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		return onlyReset, true
	}
	if path.Local.Is6() && errors.Is(err, syscall.EACCES) { // a firewall has answered "administratively prohibited"
		return Unreachable, true
	}
	netErr, isNetErr := errors.AsType[net.Error](err)
	timedOut := isNetErr && netErr.Timeout()
	return Unreachable, isUnreachable(err) || timedOut
}

// A reachState is the reported state of a path. It becomes FullSize after one good round, but takes any other value only after several
// rounds in a row with that result.
type reachState struct {
	reach Reach
	known bool

	last   Reach // the result of the last round
	rounds int   // the number of rounds in a row with the result last
	missed int   // the number of rounds since a full-size packet was answered
}

// update takes the result of a round, and returns what to add to the Losses of the network. Lost probes are added only when a full-size
// probe is answered again, because only then is it clear that the gap was short.
func (s *reachState) update(now Reach, known bool) (counted Losses) {
	if !known {
		*s = reachState{}
		return counted
	}

	if now != s.last {
		s.last = now
		s.rounds = 0
	}
	s.rounds++
	if now != FullSize {
		s.missed++
	}

	switch {
	case now == FullSize:
		counted.Sent = 1
		// Count the probes of the gap as sent and lost, but only if the gap was too short to change the state.
		if s.known && s.reach == FullSize && s.missed < roundsUntilOnlySmall {
			counted.Sent += uint64(s.missed)
			counted.Lost = uint64(s.missed)
		}
		s.missed = 0
	case now == OnlySmall && s.rounds < roundsUntilOnlySmall, s.rounds < roundsUntilUnreachable:
		// There are too few rounds with this result to change the state. But if the state is Unreachable and the peer has answered in any
		// way, that state is wrong, so it becomes unknown at once.
		if s.reach == Unreachable && now != Unreachable {
			s.known = false
		}
		return counted
	}
	s.reach = now
	s.known = true
	return counted
}

// A paddedCodec makes small ICMP requests, or ones of the size of the MTU.
type paddedCodec struct {
	icmpCodec
	full bool // the next request is a full-size one
	size int  // the size of a full-size request, without the IP header
}

// request returns an echo request, padded with zeros to c.size if c.full is set. Zeros do not change the ICMP checksum, so the checksum
// of the small request stays valid.
func (c *paddedCodec) request(seq uint64) []byte {
	b := c.icmpCodec.request(seq)
	if !c.full || c.size <= len(b) {
		return b
	}
	padded := make([]byte, c.size)
	copy(padded, b)
	return padded
}

// A paddedPinger is a pinger for a paddedCodec. It reads the MTU of its route before each probe, because the MTU can change at any time.
type paddedPinger struct {
	pinger
	codec *paddedCodec
	is4   bool
}

func openPadded(t target, codec *paddedCodec, rawICMP func(is4 bool) (*os.File, error)) (transport, error) {
	s, err := openICMPSock(t, rawICMP)
	if err != nil {
		return nil, err
	}
	return &paddedPinger{pinger: pinger{sock: s, codec: codec, seq: newNonce() >> 1}, codec: codec, is4: t.local.Is4()}, nil
}

func (p *paddedPinger) probe(ctx context.Context, timeout time.Duration) result {
	const largestMTU = 16384 // only loopback interfaces have a larger MTU
	const deadRouteMTU = 68  // the MTU of the kernel's blackhole device, to which a removed route points
	header := 40             // bytes in the IPv6 header
	if p.is4 {
		header = 20
	}
	mtu, err := p.unfragmentedMTU(p.is4)
	if err != nil {
		return result{err: err}
	}
	// After its interface was down, an IPv6 socket still uses the route that the kernel has removed. Return an error, so that the caller
	// opens a new socket.
	if mtu <= deadRouteMTU {
		return result{err: errors.New("the route of the socket was removed")}
	}
	p.codec.size = min(mtu, largestMTU) - header
	return p.pinger.probe(ctx, timeout)
}
