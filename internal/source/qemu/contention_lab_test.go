package qemu

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func benching() bool { return os.Getenv("QUORATE_BENCH") != "" }

// generous are limits for a healthy QEMU on a busy machine.
var generous = Client{greeting: time.Minute, urgent: time.Minute, replies: time.Minute}

// A countingClient is a Client that counts results.
type countingClient struct {
	*Client
	done, busy atomic.Int64
	t          *testing.T
}

func (q *countingClient) Query(ctx context.Context, path string, urgent bool) (Sample, error) {
	s, err := q.Client.Query(ctx, path, urgent)
	switch {
	case err == nil:
		q.done.Add(1)
	case errors.Is(err, ErrBusy):
		q.busy.Add(1)
		time.Sleep(time.Millisecond) // much less than the normal interval
	case ctx.Err() == nil: // not in the end
		q.t.Errorf("our conversation %d: %v", q.done.Load(), err)
	}
	return s, err
}

// TestLabContention uses one monitor without pauses, from a Sampler and two clients like Proxmox VE.
func TestLabContention(t *testing.T) {
	if !benching() { // other tests would change the measurement
		t.Parallel()
	}
	q := startQEMU(t)
	conversations := 1000
	if benching() {
		conversations = 10_000
	}
	ours := &countingClient{Client: newClient(generous), t: t}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := NewSampler(SamplerConfig{Dir: filepath.Dir(q.path), Querier: ours, Took: ignore, Log: slog.New(slog.DiscardHandler), Idle: time.Microsecond, Often: time.Microsecond})
	others := []*pveClient{{path: q.path, retry: 100 * time.Millisecond}, {path: q.path, retry: 100 * time.Millisecond}}
	began := time.Now()
	var sampling sync.WaitGroup
	sampling.Go(func() { s.Run(ctx) })
	var all sync.WaitGroup
	for _, s := range others {
		all.Go(func() {
			for i := range conversations / len(others) {
				command := []string{"query-status", "query-migrate", "query-blockstats"}[i%3]
				if _, err := s.run(command, ""); err != nil {
					t.Errorf("strict client, conversation %d: %v", i, err)
					return
				}
			}
		})
	}
	all.Wait()
	theirs := time.Since(began)
	rest := testkit.Poll{Every: time.Millisecond, Limit: 5*time.Minute - time.Since(began)}
	rest.Wait(func() bool { return ours.done.Load() >= int64(conversations) || t.Failed() })
	done, took := ours.done.Load(), time.Since(began)
	cancel()
	sampling.Wait()
	if done < int64(conversations) {
		t.Errorf("only %d conversations of ours in %s", done, took)
	}
	verdict := "no error on either side"
	if t.Failed() {
		verdict = "errors"
	}
	fmt.Fprintf(os.Stderr, "one monitor: %d conversations of the sampler in %s, busy %d times; %d of %d strict clients in %s, EAGAIN %d times, longest %s: %s\n",
		done, took.Round(time.Millisecond), ours.busy.Load(), conversations, len(others), theirs.Round(time.Millisecond),
		others[0].again+others[1].again, max(others[0].worst, others[1].worst).Round(time.Millisecond), verdict)
}

// TestLabAbortedQueriesLeaveNoReply cancels requests at random times. The next client must not get their replies.
func TestLabAbortedQueriesLeaveNoReply(t *testing.T) {
	t.Parallel()
	const (
		wanted    = 200 // requests that are canceled after a command was sent
		mostTries = 20_000
	)
	q := startQEMU(t)
	c := newClient(Client{greeting: time.Minute, replies: time.Minute, startup: -1})
	limit := usualTime(t, c, q.path)
	next := &pveClient{path: q.path, retry: time.Millisecond}
	outcomes := map[string]int{}
	tries, midway := 0, 0
	for ; midway < wanted && tries < mostTries; tries++ {
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(rand.Float64()*1.2*float64(limit)))
		_, err := c.Query(ctx, q.path, false)
		cancel()
		outcomes[fmt.Sprint(err)]++
		// The limit follows the speed of the machine, which other tests change.
		switch {
		case err == nil:
			limit -= limit / 20
		case strings.HasPrefix(err.Error(), "query-"):
			midway++
		default:
			limit += limit / 20
		}
		if _, err := next.run("query-status", ""); err != nil {
			t.Fatalf("next client: %v", err)
		}
	}
	t.Logf("%d conversations, at last given up within %s: %v", tries, limit.Round(time.Microsecond), outcomes)
	if midway < wanted {
		t.Errorf("only %d of %d requests were canceled after a command: nothing was shown", midway, tries)
	}
}

// usualTime returns the median duration of a request.
func usualTime(t *testing.T, c *Client, path string) time.Duration {
	t.Helper()
	var took []time.Duration
	for range 51 {
		began := time.Now()
		if _, err := c.Query(t.Context(), path, false); err != nil {
			t.Fatal(err)
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	return took[len(took)/2]
}
