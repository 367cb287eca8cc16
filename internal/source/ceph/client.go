package ceph

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	connectTimeout = 5 * time.Second // librados takes whole seconds only
	commandTimeout = 5 * time.Second
	retryPause     = 5 * time.Second        // after a failed attempt to connect
	hungMgrTimeout = 250 * time.Millisecond // how long a scrape waits for a manager whose last read timed out
)

// A Client reads the state of one cluster. It is connected only while Run runs.
type Client struct {
	access func(context.Context) (Access, error)
	dial   func(Access) (conn, error) // replaced in tests
	log    *slog.Logger

	mon, mgr *source.Stats
	monCalls *source.Flight[MonPart]
	mgrCalls *source.Flight[MgrPart]
	monitors monReader
	manager  mgrReader
	mgrHangs atomic.Bool // the last read of the manager timed out
	shared   sharedSnapshot

	tried   chan struct{} // closed after the first attempt to connect
	dropped chan struct{} // receives a value when the connection cannot be used any more

	mu   sync.Mutex
	conn conn  // nil if there is none
	err  error // why there is no connection
}

type conn interface {
	Commander
	FSID() (string, error)
	Close()
}

// New returns a Client. It calls access before each attempt to connect.
func New(access func(context.Context) (Access, error), log *slog.Logger) *Client {
	c := &Client{
		access: access, dial: dialRados, log: log,
		mon: source.NewStats("ceph", nil), mgr: source.NewStats("ceph_mgr", nil),
		tried: make(chan struct{}), dropped: make(chan struct{}, 1),
		err: newError(ErrNotConnected, nil, "not connected to the monitors yet"),
	}
	c.monCalls = source.NewFlight[MonPart](c.mon, 0)
	c.mgrCalls = source.NewFlight[MgrPart](c.mgr, 0)
	return c
}

// Stats returns the counters of the sources "ceph" (monitors) and "ceph_mgr" (manager).
func (c *Client) Stats() []*source.Stats { return []*source.Stats{c.mon, c.mgr} }

// Run keeps a connection to the monitors until ctx ends. If the monitors stop answering, Run replaces the connection, because an existing
// connection of librados never picks up a new key or new monitor addresses.
//
// If the first attempt to connect fails with one of the kinds in fatal, Run returns the error. After any other error, it tries again.
func (c *Client) Run(ctx context.Context, fatal ...Kind) error {
	var reads sync.WaitGroup
	defer reads.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	reads.Go(func() { c.readOnTheClock(ctx) })

	logged := ""
	for first := true; ctx.Err() == nil; first = false {
		conn, err := c.connect(ctx)
		c.mu.Lock()
		c.conn, c.err = conn, err
		c.mu.Unlock()
		if first {
			close(c.tried)
			if isAny(err, fatal) {
				return err
			}
		}

		// Log only changes. A machine without Ceph is normal, and gets no line.
		if text := fmt.Sprint(err); text != logged && !errors.Is(err, ErrNotConfigured) {
			logged = text
			if err != nil {
				c.log.Warn("cannot connect to Ceph", "reason", source.Reason(err), "err", err, "retry_after", retryPause)
			} else {
				c.log.Info("connected to Ceph")
			}
		}

		if err != nil {
			_ = wait.Sleep(ctx, retryPause)
			continue
		}
		select {
		case <-ctx.Done(): // the process is ending, which closes the connection
		case <-c.dropped:
			conn.Close()
		}
	}
	return nil
}

// connect reads the configuration, connects, and checks that the monitors belong to the cluster that ceph.conf names.
func (c *Client) connect(ctx context.Context) (conn, error) {
	a, err := c.access(ctx)
	for _, s := range c.Stats() {
		s.SetConfigured(!errors.Is(err, ErrNotConfigured))
	}
	if err != nil {
		return nil, err
	}

	conn, err := c.dial(a)
	if err != nil {
		return nil, err
	}

	fsid, err := conn.FSID()
	if err == nil && a.FSID != "" && !strings.EqualFold(fsid, a.FSID) {
		err = newError(ErrWrongCluster, nil, "the monitors belong to cluster %s, but %s has fsid %s: correct fsid or mon_host", fsid, a.ConfFile, a.FSID)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// drop makes Run replace conn, unless it is already replaced. Until there is a new connection, the method Ceph returns err.
func (c *Client) drop(conn conn, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == conn {
		c.conn, c.err = nil, err
		c.dropped <- struct{}{}
	}
}

// Ceph returns the state of the cluster. If it returns an error, the Snapshot still has the parts that could be read. The error is
// ErrNotConfigured if this machine does not use Ceph. The state of a quiet cluster can be 15 s old.
//
// Right after the start, the method waits until Run has made its first attempt to connect. After that, it fails at once if there is no
// connection.
func (c *Client) Ceph(ctx context.Context) (Snapshot, error) {
	if s, ok := c.shared.get(); ok {
		return s, nil
	}
	return c.read(ctx)
}

// read asks the cluster, and offers the result to later scrapes.
func (c *Client) read(ctx context.Context) (s Snapshot, err error) {
	defer func() { c.shared.put(s, err) }()

	select {
	case <-c.tried:
	case <-ctx.Done():
	}

	c.mu.Lock()
	conn, err := c.conn, c.err
	c.mu.Unlock()
	if errors.Is(err, ErrNotConfigured) {
		return Snapshot{}, err
	}
	if err != nil {
		c.mon.Fail(err)
		c.mgr.Fail(err)
		return Snapshot{}, err
	}

	mon, err := c.monCalls.Do(ctx, func() (MonPart, error) {
		began := time.Now()
		p, err := c.monitors.read(conn)
		p.readAt = began
		if errors.Is(err, ErrTimeout) || errors.Is(err, ErrNotConnected) {
			c.drop(conn, err)
		}
		return p, err
	})
	if err != nil {
		c.mgr.Fail(err)
		return Snapshot{}, fmt.Errorf("read monitors: %w", err)
	}

	mgrCtx := ctx
	// If the last read of the manager timed out, wait only briefly for this one, so that a hung manager does not delay each scrape.
	if c.mgrHangs.Load() {
		var cancel context.CancelFunc
		mgrCtx, cancel = context.WithTimeout(ctx, hungMgrTimeout)
		defer cancel()
	}
	mgr, err := c.mgrCalls.Do(mgrCtx, func() (MgrPart, error) {
		p, err := c.manager.read(conn, mon)
		c.mgrHangs.Store(errors.Is(err, ErrTimeout))
		return p, err
	})
	if err != nil {
		err = fmt.Errorf("read manager: %w", err)
	}
	return newSnapshot(mon, mgr, err)
}
