package corosync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// DefaultConfFile is the node's local copy of /etc/pve/corosync.conf. Unlike the original, it also exists while pmxcfs is not mounted.
const DefaultConfFile = "/etc/corosync/corosync.conf"

// A Client reads the state of the local corosync. It keeps its connections open until the process ends, because each new connection costs
// corosync 5 ms of CPU time at real-time priority. It is safe for concurrent use.
type Client struct {
	confFile   string
	log        *slog.Logger
	stats      *source.Stats
	flight     *source.Flight[Snapshot] // for Quorum
	ringFlight *source.Flight[Snapshot] // for Ring
	connect    func() (daemon, error)

	mu     sync.Mutex // locked only inside the two Flights, so that no caller waits for it while corosync hangs
	daemon daemon     // nil without a connection
	last   Snapshot   // the result of the last full read; zero after an error
}

// New returns a Client. It connects when it is first used. If confFile does not exist, the node is standalone.
func New(confFile string, log *slog.Logger) *Client {
	stats := source.NewStats("corosync", nil)
	return &Client{
		confFile: confFile, log: log, stats: stats, connect: openDaemon,
		flight:     source.NewFlight[Snapshot](stats, 0),
		ringFlight: source.NewFlight[Snapshot](source.NewStats("corosync", nil), 0),
	}
}

// Quorum returns the current state. While an earlier call hangs, it returns a *source.StuckError at once.
func (c *Client) Quorum(ctx context.Context) (Snapshot, error) {
	s, err := c.flight.Do(ctx, c.read)
	if err != nil {
		return Snapshot{}, fmt.Errorf("corosync: %w", err)
	}
	return s, nil
}

// Status returns the state and the counters of the calls of Quorum.
func (c *Client) Status() source.Status { return c.stats.Status() }

// read reads the whole state, and retries briefly while corosync starts. It can hang, so it must be called through a Flight.
func (c *Client) read() (s Snapshot, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if _, err := os.Stat(c.confFile); errors.Is(err, fs.ErrNotExist) {
		c.stats.SetConfigured(false)
		c.disconnect()
		return Snapshot{Standalone: true}, nil
	}
	c.stats.SetConfigured(true)

	policy := wait.Policy{
		Tries: 5, Pauses: []time.Duration{20 * time.Millisecond},
		Again: func(err error) bool { return errors.Is(err, errStarting) },
	}
	err = wait.Retry(context.Background(), policy, func(context.Context) (err error) {
		s, err = c.readOnce()
		return err
	})
	c.last = s

	if errors.Is(err, ErrAccess) {
		err = fmt.Errorf("with effective uid %d and gid %d: %w", os.Geteuid(), os.Getegid(), err)
	}
	return s, err
}

// readOnce reads the state. If corosync was restarted, it connects again.
func (c *Client) readOnce() (Snapshot, error) {
	if c.daemon != nil {
		s, err := readSnapshot(c.daemon)
		if !isBroken(err) {
			return s, err
		}
		c.log.Info("connection to corosync lost; reconnecting", "err", err)
		c.disconnect()
	}

	d, err := c.connect()
	if err != nil {
		return Snapshot{}, err
	}
	c.daemon = d
	s, err := readSnapshot(d)
	if isBroken(err) {
		c.disconnect()
	}
	return s, err
}

func (c *Client) disconnect() {
	if c.daemon != nil {
		c.daemon.close()
		c.daemon = nil
	}
}
