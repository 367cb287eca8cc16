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

// A Reach says which packets get to a peer and back. The values are those of a metric.
type Reach int

// The states of a peer.
const (
	Unreachable Reach = 0 // neither ICMP nor a daemon's TCP port answers, or a firewall rejects the connection
	FullSize    Reach = 1 // packets of the size of the MTU are answered
	OnlyTCP     Reach = 2 // a firewall blocks ICMP, so nothing is known about full-size packets
	OnlySmall   Reach = 3 // small packets are answered, and full-size ones are lost
)

// A Path leads to a peer on a network of Ceph.
type Path struct {
	Network, Peer string
	Local         netip.Addr
	Daemon        netip.AddrPort // of a daemon on the peer; it need not run
}

// A Reached is the state of a Path.
type Reached struct {
	Network, Peer string
	Reach         Reach     // changes only after several lost probes
	Answered      time.Time // when the peer last answered, or zero
}

// Losses count the full-size probes on a network. A peer that stops answering for longer is in neither number.
type Losses struct{ Sent, Lost uint64 }

const (
	// roundsUntilUnreachable is how many rounds in a row must have the result Unreachable or OnlyTCP before a path gets that state.
	roundsUntilUnreachable = 3
	// roundsUntilOnlySmall is how many rounds in a row must have the result OnlySmall before a path gets that state.
	roundsUntilOnlySmall = 5
	// onlyTCPPauseFactor multiplies the interval while a path has the state OnlyTCP, because each round then connects to a Ceph daemon.
	onlyTCPPauseFactor = 10
)

// A ReachProber finds out which peers answer on the networks of Ceph, and to which packets. It sends ICMP, which the kernel of a
// peer answers in full size, and also while no exporter runs there. If ICMP gets no answer, it connects to the port of a daemon: a
// firewall that blocks that port also blocks Ceph. It is safe for concurrent use.
type ReachProber struct {
	Interval time.Duration // between two probes of a path, and the time limit of each
	// RawICMP is as in Config.
	RawICMP func(is4 bool) (*os.File, error)

	mu      sync.Mutex
	running map[Path]*reachPath
	losses  map[string]Losses // by network
	all     sync.WaitGroup
}

// Measure begins to measure these paths until ctx ends, and stops measuring all others.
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

// Wait returns when the measurements have ended. Their context must have ended.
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

type reachPath struct {
	Path
	stop     context.CancelFunc
	refusal  refusal
	answered time.Time
	reachState
}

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

// round sends a full-size packet, then a small one, then it connects. It ends with the first answer.
func (p *ReachProber) round(ctx context.Context, path Path, icmp *connection, codec *paddedCodec) (reach Reach, known bool) {
	codec.full = true
	large := icmp.probe(ctx, p.Interval)
	if large.outcome == answered {
		return FullSize, true
	}

	codec.full = false
	if icmp.probe(ctx, p.Interval).outcome == answered {
		return OnlySmall, large.outcome == missed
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

// A reachState changes only after several rounds with the same bad result.
type reachState struct {
	reach Reach
	known bool

	last   Reach // result of the last round
	rounds int   // with this result
	missed int   // rounds since a full-size packet was answered
}

// update takes the result of a round, and returns the probes that now count.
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
		if s.known && s.reach == FullSize && s.missed < roundsUntilOnlySmall {
			counted.Sent += uint64(s.missed)
			counted.Lost = uint64(s.missed)
		}
		s.missed = 0
	case now == OnlySmall && s.rounds < roundsUntilOnlySmall, s.rounds < roundsUntilUnreachable:
		// There are too few rounds with this result to change the state. But a peer that answers in any way is not unreachable, so
		// that state becomes unknown at once.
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
	full bool
	size int // of a full-size request without the IP header
}

// request appends zeros, which do not change the checksum.
func (c *paddedCodec) request(seq uint64) []byte {
	b := c.icmpCodec.request(seq)
	if !c.full || c.size <= len(b) {
		return b
	}
	padded := make([]byte, c.size)
	copy(padded, b)
	return padded
}

// A paddedPinger reads the MTU of its route before each probe, because that can change at any time.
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
	const largestMTU = 16384 // only loopback interfaces have more
	const deadRouteMTU = 68  // that of the kernel's blackhole device
	header := 40
	if p.is4 {
		header = 20
	}
	mtu, err := p.unfragmentedMTU(p.is4)
	if err != nil {
		return result{err: err}
	}
	if mtu <= deadRouteMTU { // an IPv6 socket keeps its route after the interface was down; the error makes the caller open a new one
		return result{err: errors.New("the route of the socket was removed")}
	}
	p.codec.size = min(mtu, largestMTU) - header
	return p.pinger.probe(ctx, timeout)
}
