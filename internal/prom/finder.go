package prom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// FinderPath is where an exporter serves the alerts of the pager on its own node, as JSON. The status is 204 if the node has no pager.
const FinderPath = "/alerts"

const (
	localTimeout = 2 * time.Second
	peerTimeout  = 3 * time.Second // longer than localTimeout, which the other node's exporter may need itself
	// cacheDuration is how long a result is reused, so that frequent requests do not overload the pager.
	cacheDuration = 2 * time.Second
	// maxPeerAnswer limits the size of a list of alerts, in bytes.
	maxPeerAnswer = 4 << 20
	// maxScrapers limits the number of addresses that a Finder remembers as pagers.
	maxScrapers = 64
)

// A Finder reads the alerts for an exporter. It asks the pager of its own node, and if that is missing or broken, the exporters of the
// other nodes. It is safe for concurrent use.
type Finder struct {
	Local Client
	// Expected reports whether this node is supposed to have the pager Local. If so, a refused connection is an error. Otherwise it just
	// means that this node has no pager.
	Expected func() bool
	// Members returns the nodes of the cluster. It is nil if this machine is not a node.
	Members func(context.Context) (pve.Members, error)
	// Get requests FinderPath from the exporter at an IP address. It is nil if other exporters cannot be asked.
	Get func(ctx context.Context, ip string) (*http.Response, error)

	localCache, clusterCache cachedPager
	lacksFullSet             bool // at the last answer of Local; the lock of localCache guards it

	mu     sync.Mutex
	pagers map[string]bool // IP addresses at which a pager was seen
}

// A cachedPager keeps the result of a read for cacheDuration.
type cachedPager struct {
	mu    sync.Mutex
	at    time.Time
	pager *cluster.AlertState
	err   error
}

func (r *cachedPager) get(read func() (*cluster.AlertState, error)) (*cluster.AlertState, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.at) > cacheDuration {
		r.pager, r.err = read()
		r.at = time.Now()
	}
	return r.pager, r.err
}

// ScrapedBy records that a Prometheus at ip has scraped this exporter. If ip belongs to a node, that node counts as having a pager, so a
// later failure to reach it is reported as an error.
func (f *Finder) ScrapedBy(ip string) { f.setPager(ip, true) }

func (f *Finder) setPager(ip string, has bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.pagers == nil {
		f.pagers = map[string]bool{}
	}
	if !has {
		delete(f.pagers, ip)
	} else if len(f.pagers) < maxScrapers {
		f.pagers[ip] = true
	}
}

func (f *Finder) hasPager(ip string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pagers[ip]
}

// members returns the nodes of the cluster, or none if they cannot be read.
func (f *Finder) members(ctx context.Context) pve.Members {
	if f.Members == nil {
		return pve.Members{}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	m, _ := f.Members(ctx) // the status page reports an unreadable cluster file system elsewhere
	return m
}

// ReadLocal reads the pager of this node. The result is nil if this node has none. The result is cached, so the caller must not change it.
func (f *Finder) ReadLocal(ctx context.Context) (*cluster.AlertState, error) {
	ctx = context.WithoutCancel(ctx) // other requests share the result, so this one must not cancel the read
	return f.localCache.get(func() (*cluster.AlertState, error) {
		name := f.members(ctx).Name
		p, err := f.readProblems(ctx, name)
		if f.lacksFullSet {
			return nil, nil
		}
		if f.Expected != nil && f.Expected() {
			return p, err
		}

		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			return nil, nil
		case err == nil:
			p.Broken = "" // this is the user's own Prometheus, whose Alertmanager need not be on this node
		}
		return p, err
	})
}

// readProblems asks Local, and updates f.lacksFullSet. The user's own Prometheus can have the core, which records no problems. Its empty
// answer would be a false all-clear, so it counts as no pager.
func (f *Finder) readProblems(ctx context.Context, clusterName string) (*cluster.AlertState, error) {
	ctx, cancel := context.WithTimeout(ctx, localTimeout)
	defer cancel()

	p, err := f.Local.Problems(ctx, clusterName)
	if isOwnPrometheus := f.Local.names != nil; isOwnPrometheus && err == nil {
		f.lacksFullSet = p.Sight.Answering == nil && p.Sight.MissedNodes == nil && len(p.Alerts) == 0
	}
	return p, err
}

// Read reads any pager of the cluster, preferably that of this node. It returns nil if the cluster has no pager, and an error if it has
// pagers but none can be read. The result is cached, so the caller must not change it.
func (f *Finder) Read(ctx context.Context) (*cluster.AlertState, error) {
	ctx = context.WithoutCancel(ctx)
	return f.clusterCache.get(func() (*cluster.AlertState, error) {
		local, localErr := f.ReadLocal(ctx)
		if local != nil && local.Broken == "" {
			return local, nil
		}
		others, err := f.readPeers(ctx)
		if p := Best(append([]*cluster.AlertState{local}, others...)); p != nil {
			return p, nil
		}
		return nil, OneLine(errors.Join(localErr, err))
	})
}

// Best returns the most reliable of the pagers, or nil. The first choice is a pager that works. The second is one that has just started,
// because it can still lack alerts. The last is one whose Alertmanager does not answer.
func Best(all []*cluster.AlertState) *cluster.AlertState {
	var starting, broken *cluster.AlertState
	for _, p := range all {
		switch {
		case p == nil:
		case p.Broken != "":
			broken = cmp.Or(broken, p)
		case p.Sight.Starting:
			starting = cmp.Or(starting, p)
		default:
			return p
		}
	}
	return cmp.Or(starting, broken)
}

// OneLine returns joined errors as one line, or nil.
func OneLine(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(strings.ReplaceAll(err.Error(), "\n", "; "))
}

// readPeers asks the exporters of the other nodes for their pagers. It returns an error only for a node that is known to have a pager. A
// node without a pager need not run an exporter, so its failure is ignored.
func (f *Finder) readPeers(ctx context.Context) ([]*cluster.AlertState, error) {
	if f.Get == nil {
		return nil, nil
	}

	m := f.members(ctx)
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	return parallel.Map(m.Nodes, func(n pve.Member) (*cluster.AlertState, error) {
		if n.Name == m.Node || n.IP == "" {
			return nil, nil
		}
		p, err := f.readPeer(ctx, n)
		switch {
		case err == nil:
			f.setPager(n.IP, p != nil)
			if p != nil && p.Broken == "" && !p.Sight.Starting {
				cancel() // one working pager is enough, so stop the other requests
			}
			return p, nil
		case f.hasPager(n.IP):
			return nil, fmt.Errorf("%s: %w", n.Name, err)
		}
		return nil, nil
	})
}

func (f *Finder) readPeer(ctx context.Context, n pve.Member) (*cluster.AlertState, error) {
	answer, err := f.Get(ctx, n.IP)
	if err != nil {
		return nil, fmt.Errorf("its exporter does not answer: %w", withoutURL(err))
	}
	defer func() { _ = answer.Body.Close() }()

	switch answer.StatusCode {
	case http.StatusOK:
	case http.StatusNoContent:
		return nil, nil
	case http.StatusBadGateway:
		f.setPager(n.IP, true)
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 300)) // if the body cannot be read, the error just has no text
		return nil, errors.New(strings.TrimSpace(string(text)))
	default:
		return nil, fmt.Errorf("its exporter answers %s", answer.Status)
	}

	var p cluster.AlertState
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxPeerAnswer)).Decode(&p); err != nil {
		return nil, fmt.Errorf("the answer of its exporter: %w", err)
	}
	p.Node = n.Name
	p.Alerts = slices.DeleteFunc(p.Alerts, isNoProblem)
	return &p, nil
}

// Answer returns a handler that writes a result of ReadLocal as the answer to a request for FinderPath.
func Answer(p *cluster.AlertState, err error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadGateway)
		case p == nil:
			w.WriteHeader(http.StatusNoContent)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(p) // it fails only if the client has gone
		}
	})
}
