package linkprobe

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// An Observer gets the measurements. Its methods are called concurrently.
type Observer interface {
	// Known is called when a peer link appears in the nodelist. Forget is called when it disappears, and for each peer link when Run
	// ends.
	Known(peer string, link int)
	Forget(peer string, link int)
	// RTT or Lost is called after each probe that was sent.
	RTT(peer string, link int, rtt time.Duration)
	Lost(peer string, link int)
}

// A Config has the settings of a Prober.
type Config struct {
	Interval time.Duration // between two probes of a peer link, and the time limit for the reply; default 1 s
	Port     uint16        // the UDP port of the probes; it must be the same on all nodes
	Reread   time.Duration // between two calls of Peers; default 30 s

	// Peers returns the nodes of the cluster. If it fails, the Prober keeps measuring the nodes of the last successful call.
	Peers func(ctx context.Context) (Topology, error)
	// RawICMP opens a raw ICMP socket. It is this package's function RawICMP, or a wrapper that calls that function in a privileged
	// process.
	RawICMP  func(is4 bool) (*os.File, error)
	Observer Observer
	Log      *slog.Logger
}

// DefaultPort is the UDP port of the probes.
const DefaultPort = 9921

const (
	readTimeout = 10 * time.Second // the time limit of Config.Peers
	retryAfter  = 5 * time.Second  // the pause after an error of Config.Peers or of a responder
)

// A Prober measures all corosync links from this node to its peers, and answers the probes of the peers.
type Prober struct {
	Config
	stats    *source.Stats
	problems *problems
	peers    *source.Flight[Topology]
	active   atomic.Bool // Run is running, and its last read of the nodelist succeeded
}

// New returns a Prober. It measures nothing until Run is called.
func New(cfg Config) *Prober {
	cfg.Interval = cmp.Or(cfg.Interval, time.Second)
	cfg.Reread = cmp.Or(cfg.Reread, 30*time.Second)
	stats := source.NewStats("linkprobe", nil)
	return &Prober{
		Config: cfg, stats: stats, problems: newProblems(cfg.Log, stats),
		peers: source.NewFlight[Topology](stats, readTimeout),
	}
}

// Status returns the state of the probe. It is up if the nodelist can be read and all sockets are open.
func (p *Prober) Status() source.Status {
	st := p.stats.Status()
	st.Up = st.Stuck == 0 && p.active.Load() && !p.problems.any()
	return st
}

// Run measures until ctx ends, and returns nil. It reads the nodelist regularly, and restarts all measurements when the peer links or the
// key have changed.
func (p *Prober) Run(ctx context.Context) error {
	var targets []target
	var key Key
	stop := func() {}
	defer func() {
		p.active.Store(false)
		stop()
		p.announce(targets, nil)
	}()

	nodelist := source.NewChangeLog(p.Log, "link probe cannot read the whole nodelist; the peers that it knows are still measured", "link probe can read the nodelist again")
	for ctx.Err() == nil {
		reading, cancel := context.WithTimeout(ctx, readTimeout) // Peers can hang, because it reads files of pmxcfs
		t, err := p.peers.Do(reading, func() (Topology, error) { return p.Peers(reading) })
		cancel()
		if ctx.Err() != nil {
			break
		}

		p.active.Store(err == nil)
		pause := p.Reread
		if err != nil {
			pause = min(pause, retryAfter)
		} else {
			p.stats.SetConfigured(len(t.Peers) > 0)
			if next := t.targets(); !slices.Equal(next, targets) || !bytes.Equal(t.Key, key) {
				stop()
				p.announce(targets, next)
				targets, key = next, t.Key
				stop = p.start(ctx, targets, key)
			}
		}

		if err == nil && len(t.Unresolved) > 0 {
			err = errors.New("these ring addresses cannot be resolved and are not measured: " + strings.Join(t.Unresolved, "; "))
		}
		nodelist.Report(err)
		_ = wait.Sleep(ctx, pause)
	}
	return nil
}

// announce reports to the Observer which peer links have appeared and disappeared. It compares them by peer name and link number, so a
// peer link whose address has changed stays the same one.
func (p *Prober) announce(before, now []target) {
	missing := func(all []target, t target) bool {
		return !slices.ContainsFunc(all, func(o target) bool { return o.name == t.name && o.link == t.link })
	}
	for _, t := range before {
		if missing(now, t) {
			p.Observer.Forget(t.name, t.link)
		}
	}
	for _, t := range now {
		if missing(before, t) {
			p.Observer.Known(t.name, t.link)
		}
	}
}

// start measures the targets, and answers their probes, until stop is called.
func (p *Prober) start(ctx context.Context, targets []target, key Key) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	hasResponder := map[int]bool{} // by link number
	for _, t := range targets {
		all.Go(func() { p.newPeerLink(t, key).run(ctx) })
		if key != nil && !hasResponder[t.link] {
			hasResponder[t.link] = true
			r := newResponder(t.self, t.link, netip.AddrPortFrom(t.local, p.Port), targets, key, p.problems)
			all.Go(func() { r.run(ctx, retryAfter) })
		}
	}
	return func() {
		cancel()
		all.Wait()
	}
}

// problems has the current socket errors of all peer links and responders. It logs an error once, and not again for each probe and each
// peer link that has the same error.
type problems struct {
	log   *slog.Logger
	stats *source.Stats

	mu      sync.Mutex
	current map[problem]string // the text of the error of each current problem
}

// A problem identifies an operation that fails. what is the operation, such as "send UDP probes from 10.0.0.1". who is the peer link or
// the responder that does it.
type problem struct{ what, who string }

func newProblems(log *slog.Logger, stats *source.Stats) *problems {
	return &problems{log: log, stats: stats, current: map[problem]string{}}
}

// set records the latest result of an operation: an error, or nil if it works. It logs an error, unless the same operation already fails
// with the same text. It logs the recovery only when the operation works again for all peer links and responders.
func (p *problems) set(what, who string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	_, wasFailing := p.current[problem{what, who}]
	failsForOthers, logged := false, false
	for other, text := range p.current {
		if other.what != what {
			continue
		}
		if other.who != who {
			failsForOthers = true
		}
		if err != nil && text == err.Error() {
			logged = true
		}
	}

	if err != nil {
		p.current[problem{what, who}] = err.Error()
		if !logged {
			p.stats.Fail(err)
			p.log.Warn("link probe failed; retrying", "what", what, "err", err)
		}
		return
	}

	delete(p.current, problem{what, who})
	if wasFailing && !failsForOthers {
		p.log.Info("link probe works again", "what", what)
	}
}

// remove forgets a problem without logging a recovery. It is for an operation that is no longer needed.
func (p *problems) remove(what, who string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.current, problem{what, who})
}

func (p *problems) removeAll(who string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.current, func(problem problem, _ string) bool { return problem.who == who })
}

func (p *problems) any() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.current) > 0
}
