package server

import (
	"container/list"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// maxConns is the limit of open connections. Each takes about 20 KiB.
const maxConns = 512

// A connLimiter limits the number of open connections. Above the limit it closes the connection that has been
// idle for longest, so that idle clients do not keep new ones out.
type connLimiter struct {
	max int

	mu   sync.Mutex
	open map[net.Conn]*list.Element // each connection's element in idle; nil if it is active or being closed
	idle list.List                  // of net.Conn, the longest idle first
}

func newConnLimiter(limit int) *connLimiter {
	return &connLimiter{max: limit, open: map[net.Conn]*list.Element{}}
}

// connState is the ConnState function of an http.Server.
func (l *connLimiter) connState(conn net.Conn, state http.ConnState) {
	if excess := l.update(conn, state); excess != nil {
		_ = excess.Close() // the server then ends the connection's goroutine
	}
}

// update records the state of conn. If there are too many connections, it returns the one to close, else nil.
func (l *connLimiter) update(conn net.Conn, state http.ConnState) (excess net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := l.open[conn]; at != nil {
		l.idle.Remove(at)
	}

	switch state {
	case http.StateClosed, http.StateHijacked:
		delete(l.open, conn)
		return nil
	case http.StateActive:
		l.open[conn] = nil
		return nil
	}

	// The connection is new or idle.
	l.open[conn] = l.idle.PushBack(conn)
	if len(l.open) <= l.max {
		return nil
	}
	excess, _ = l.idle.Remove(l.idle.Front()).(net.Conn)
	l.open[excess] = nil // the connection counts as open until the server reports it closed
	return excess
}

// A connErrorLog logs connection errors of net/http, such as failed TLS handshakes. It is rate-limited, so that
// many failed connections do not fill the log.
type connErrorLog struct {
	log *slog.Logger

	mu         sync.Mutex
	last       time.Time
	suppressed int
}

// Write implements io.Writer for a log.Logger, which writes one line with each call.
func (l *connErrorLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.last) < time.Minute {
		l.suppressed++
		return len(line), nil
	}
	l.log.Warn("connection failed", "err", strings.TrimSpace(string(line)), "suppressed", l.suppressed)
	l.last = time.Now()
	l.suppressed = 0
	return len(line), nil
}
