package linkprobe

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMain(m *testing.M) {
	lab.Setup()
	testkit.Main(m)
}

// series identifies a peer link.
type series struct {
	peer string
	link int
}

// A task is a goroutine that a test can stop.
type task struct {
	cancel context.CancelFunc
	done   chan struct{}
}

func start(ctx context.Context, run func(context.Context)) *task {
	ctx, cancel := context.WithCancel(ctx)
	t := &task{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(t.done)
		run(ctx)
	}()
	return t
}

// A recorder is an Observer that records everything.
type recorder struct {
	mu        sync.Mutex
	known     map[series]int // times
	forgotten map[series]int
	sent      map[series]int
	lost      map[series]int
	rtts      map[series][]time.Duration
}

func newRecorder() *recorder {
	return &recorder{
		known: map[series]int{}, forgotten: map[series]int{}, sent: map[series]int{},
		lost: map[series]int{}, rtts: map[series][]time.Duration{},
	}
}

func (t *recorder) add(m map[series]int, peer string, link int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m[series{peer, link}]++
}

func (t *recorder) Known(peer string, link int)  { t.add(t.known, peer, link) }
func (t *recorder) Forget(peer string, link int) { t.add(t.forgotten, peer, link) }

func (t *recorder) Lost(peer string, link int) {
	t.add(t.sent, peer, link)
	t.add(t.lost, peer, link)
}

func (t *recorder) RTT(peer string, link int, rtt time.Duration) {
	t.add(t.sent, peer, link)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rtts[series{peer, link}] = append(t.rtts[series{peer, link}], rtt)
}

// of returns the results of a peer link.
func (t *recorder) of(peer string, link int) (sent, lost int, rtts []time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := series{peer, link}
	return t.sent[s], t.lost[s], slices.Clone(t.rtts[s])
}

func (t *recorder) count(m map[series]int, peer string, link int) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return m[series{peer, link}]
}

// poll has a long limit, because the machine may be busy.
var poll = testkit.Poll{Every: 5 * time.Millisecond, Limit: 2 * time.Minute}

// lines is a log for tests.
type lines struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(b)
}

func (l *lines) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// matches returns the first group of each match of pattern.
func (l *lines) matches(pattern string) (found []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(l.buf.String(), -1) {
		found = append(found, m[1])
	}
	return found
}

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

// links returns the addresses of links 0, 1, ….
func links(s ...string) map[int]netip.Addr {
	out := map[int]netip.Addr{}
	for i, a := range s {
		out[i] = addr(a)
	}
	return out
}

// An exporter is a running Prober.
type exporter struct {
	*recorder
	prober *Prober
	stop   func()
}

// testInterval is a short interval. On a busy machine, the kernel's timestamps show that a reply was in time.
const testInterval = 100 * time.Millisecond

// run runs a Prober until the end of the test.
func run(t *testing.T, port uint16, top Topology) exporter {
	t.Helper()
	return runConfig(t, Config{
		Interval: testInterval, Port: port,
		Peers: func(context.Context) (Topology, error) { return top, nil },
	})
}

func runConfig(t *testing.T, cfg Config) exporter {
	t.Helper()
	e := exporter{recorder: newRecorder()}
	cfg.Observer, cfg.RawICMP = e.recorder, RawICMP
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	e.prober = New(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- e.prober.Run(ctx) }()
	e.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	t.Cleanup(e.stop)
	return e
}

// member returns the Topology of node self in a cluster in which node N has the addresses nodes[N-1].
func member(self int, nodes ...map[int]netip.Addr) Topology {
	top := Topology{Self: uint32(self), SelfLinks: nodes[self-1], Key: testKey}
	for i, l := range nodes {
		if i+1 != self {
			top.Peers = append(top.Peers, Peer{ID: uint32(i + 1), Name: fmt.Sprintf("pve%d", i+1), Links: l})
		}
	}
	return top
}

// needICMP skips the test if this process has no permission to send ICMP.
func needICMP(t *testing.T) {
	t.Helper()
	tr, err := openICMP(target{local: addr("127.0.0.1"), remote: addr("127.0.0.2")}, RawICMP)
	if err != nil {
		t.Skipf("needs ICMP: %v", err)
	}
	tr.close()
}
