package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/exporter/webpage"
)

// A loginLimiter limits how often exporter-toolkit checks passwords. A check takes 50 ms of CPU time, and only one
// runs at a time, so a client that guesses passwords would delay all others. A login that was accepted before is not
// limited. Other logins wait in one queue for each address, so that a new client does not wait behind all guesses of
// another one.
type loginLimiter struct {
	checking chan struct{} // holds one element while a password is checked

	mu       sync.Mutex
	accepted map[loginHash]bool
	queues   map[netip.Prefix]*loginQueue // by address
}

// A loginHash is the hash of an Authorization header.
type loginHash [sha256.Size]byte

// A loginQueue has the logins that come from one address.
type loginQueue struct {
	first  chan struct{} // holds one element while the first login of the queue waits or is checked
	length int
}

const (
	maxQueue    = 16 // waiting logins from one address; further ones are refused
	maxWait     = 10 * time.Second
	maxAccepted = 1000
	// After a wrong password, the next check waits pauseFactor times as long as the failed check took. So guessing passwords takes at most
	// a tenth of a CPU.
	pauseFactor = 9
)

var errManyLogins = errors.New("too many login attempts; try again later")

func newLoginLimiter() *loginLimiter {
	return &loginLimiter{checking: make(chan struct{}, 1), accepted: map[loginHash]bool{}, queues: map[netip.Prefix]*loginQueue{}}
}

// limitChecks limits the requests that reach check, the handler that checks passwords. check does not return its result. So the handler
// that it calls for a correct login must be wrapped with reportAccepted, which reports that result.
func (l *loginLimiter) limitChecks(check http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := r.Header.Get("Authorization")
		// With several listeners, the handler is wrapped once for each of them. Only the outermost wrapper limits a request.
		alreadyLimited := r.Context().Value(l) != nil
		if header == "" || alreadyLimited {
			check.ServeHTTP(w, r)
			return
		}

		login := loginHash(sha256.Sum256([]byte(header)))
		release := func(time.Duration) {}
		if !l.wasAccepted(login) {
			var err error
			if release, err = l.wait(r); err != nil {
				http.Error(w, err.Error(), http.StatusTooManyRequests)
				return
			}
		}

		// Pass the function accept in the context. If the password is correct, reportAccepted calls it. If it is not called, the password
		// was wrong.
		begun := time.Now()
		accepted := false
		accept := func() {
			accepted = true
			l.record(login, true)
			release(0)
		}
		check.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), l, accept)))
		if !accepted {
			l.record(login, false)
			release(pauseFactor * time.Since(begun))
		}
	})
}

// reportAccepted wraps the handler behind the password check. For each request that gets there, it tells limitChecks that the login is
// correct.
func (l *loginLimiter) reportAccepted(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if accept, ok := r.Context().Value(l).(func()); ok {
			accept()
		}
		h.ServeHTTP(w, r)
	})
}

func (l *loginLimiter) wasAccepted(login loginHash) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.accepted[login]
}

func (l *loginLimiter) record(login loginHash, accepted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !accepted {
		delete(l.accepted, login)
		return
	}
	// Limit the size of the map. If the configuration has no basic_auth_users, every login is accepted, so clients could fill it.
	if len(l.accepted) >= maxAccepted {
		clear(l.accepted)
	}
	l.accepted[login] = true
}

// wait returns when the password of r may be checked. release must be called once, with the pause before the next
// check.
func (l *loginLimiter) wait(r *http.Request) (release func(pause time.Duration), err error) {
	address := clientNetwork(r)
	q, err := l.joinQueue(address)
	if err != nil {
		return nil, err
	}

	// Become the first in the queue of the address, then wait until no other password is being checked.
	ctx, cancel := context.WithTimeout(r.Context(), maxWait)
	defer cancel()
	releaseFirst, err := webpage.Acquire(ctx, q.first)
	if err != nil {
		l.leaveQueue(address, q)
		return nil, errManyLogins
	}
	releaseCheck, err := webpage.Acquire(ctx, l.checking)
	if err != nil {
		releaseFirst()
		l.leaveQueue(address, q)
		return nil, errManyLogins
	}

	releaseAll := func() {
		releaseCheck()
		releaseFirst()
		l.leaveQueue(address, q)
	}
	return func(pause time.Duration) {
		if pause == 0 {
			releaseAll()
			return
		}
		time.AfterFunc(pause, releaseAll)
	}, nil
}

// joinQueue adds a login to the queue of an address. It returns an error if the queue is full.
func (l *loginLimiter) joinQueue(address netip.Prefix) (*loginQueue, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[address]
	if q == nil {
		q = &loginQueue{first: make(chan struct{}, 1)}
		l.queues[address] = q
	}
	if q.length == maxQueue {
		return nil, errManyLogins
	}
	q.length++
	return q, nil
}

func (l *loginLimiter) leaveQueue(address netip.Prefix, q *loginQueue) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q.length--
	if q.length == 0 {
		delete(l.queues, address)
	}
}

// clientNetwork returns the client's IPv4 address or its IPv6 /64 network. One machine can use all addresses of a /64, so they count as one
// client.
func clientNetwork(r *http.Request) netip.Prefix {
	at, _ := netip.ParseAddrPort(r.RemoteAddr)
	addr := at.Addr().Unmap().WithZone("")
	bits := 64
	if addr.Is4() {
		bits = 32
	}
	p, _ := addr.Prefix(bits)
	return p
}
