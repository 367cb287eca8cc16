package operation

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A Prober checks whether a guest answers.
type Prober interface {
	String() string // the address of the guest
	Probe(ctx context.Context) error
	// Watch probes until stop is called. It returns the longest time without an answer, and the number of answers.
	Watch(ctx context.Context) (stop func() (gap time.Duration, answers int))
}

const (
	probeInterval = 100 * time.Millisecond
	// probeLimit is the time limit of one probe. It must be less than a second: the kernel repeats an unanswered SYN after one second, and
	// with a longer limit, an answer to the repeat would make a lost probe count as answered.
	probeLimit = 900 * time.Millisecond
)

// A TCPProbe opens a TCP connection from the machine that the program runs on.
type TCPProbe struct {
	Address string // host:port
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

// NewTCPProbe returns a probe for HOST or HOST:PORT. The default port is 22.
func NewTCPProbe(address string) TCPProbe {
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(address, "22")
	}
	return TCPProbe{Address: address, Dial: (&net.Dialer{}).DialContext}
}

// String implements Prober.
func (p TCPProbe) String() string { return p.Address }

// Probe implements Prober.
func (p TCPProbe) Probe(ctx context.Context) error {
	return Within(ctx, probeLimit, func(ctx context.Context) error {
		conn, err := p.Dial(ctx, "tcp", p.Address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// Watch implements Prober. Probes do not wait for each other, so one that gets no answer does not delay the next one.
func (p TCPProbe) Watch(ctx context.Context) (stop func() (time.Duration, int)) {
	ctx, cancel := context.WithCancel(ctx)

	var mu sync.Mutex
	var answers []time.Time
	var running sync.WaitGroup
	probe := func() {
		if p.Probe(ctx) == nil {
			mu.Lock()
			defer mu.Unlock()
			answers = append(answers, time.Now())
		}
	}

	begun := time.Now()
	running.Go(func() {
		for ctx.Err() == nil {
			running.Go(probe)
			_ = wait.Sleep(ctx, probeInterval)
		}
	})

	return func() (time.Duration, int) {
		end := time.Now()
		cancel()
		running.Wait()
		return longestGap(begun, end, answers), len(answers)
	}
}

// longestGap is the longest time without an answer, including the times before the first and after the last one.
func longestGap(begun, end time.Time, answers []time.Time) (longest time.Duration) {
	last := begun
	for _, at := range append(answers, end) {
		longest = max(longest, at.Sub(last))
		last = at
	}
	return longest
}

// A ProbeResult is what a Prober measured during an operation.
type ProbeResult struct {
	Gap     *Seconds `json:"probeGapSeconds,omitempty"` // longest time without an answer
	Probe   string   `json:"probe,omitempty"`
	Answers int      `json:"probeAnswers,omitempty"`
}

// WatchProbe starts the probes of p, and returns a function stop that ends them and writes the result to r. The probes continue until then,
// even if ctx ends. If p is nil, WatchProbe does nothing.
func WatchProbe(ctx context.Context, p Prober, r *ProbeResult) (stop func()) {
	if p == nil {
		return func() {}
	}
	end := p.Watch(context.WithoutCancel(ctx))
	return sync.OnceFunc(func() {
		gap, answers := end()
		r.Gap = SecondsOf(gap)
		r.Probe = p.String()
		r.Answers = answers
	})
}

// ProbeText describes a result for people.
func ProbeText(r ProbeResult) string {
	return fmt.Sprintf("%s without an answer from %s (a TCP connection every %s from this machine, %d answers)",
		r.Gap, r.Probe, probeInterval, r.Answers)
}

// How long a guest may take to answer a probe, before and after an operation.
const (
	answerLimitBefore = 3 * time.Second
	AnswerAfter       = 15 * time.Second
)

// AwaitAnswer probes until the guest answers. It returns an error if there is no answer within limit.
func AwaitAnswer(ctx context.Context, p Prober, limit time.Duration) error {
	return Within(ctx, limit, func(ctx context.Context) error {
		return wait.Retry(ctx, wait.Policy{Tries: int(limit / probeInterval), Pauses: []time.Duration{probeInterval}}, p.Probe)
	})
}

// ProbeReasons returns a reason if the guest does not answer the probe before the operation. p may be nil.
func ProbeReasons(ctx context.Context, p Prober) Reasons {
	if p == nil {
		return nil
	}
	if err := AwaitAnswer(ctx, p, answerLimitBefore); err != nil {
		return Because(ProbeUnanswered, "%s does not answer the probe: %v; correct --probe, or omit it", p, err)
	}
	return nil
}
