package remote

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// A Cluster has a client for each URL. It is safe for concurrent use.
type Cluster struct {
	endpoints []*endpoint
	choosing  singleflight.Group
	rights    rightsCache
	version   atomic.Pointer[knownVersion]
	trust     trust
	log       *slog.Logger
	// hasProxyVariable is set if the environment names a proxy. None is used, so that a setting for the internet does not affect the API.
	hasProxyVariable bool

	mu            sync.Mutex
	name          string // of the first cluster that has answered
	first         int    // the index of the endpoint that is asked first
	last          Choice
	lastErr       error
	lastAt        time.Time
	isLastDropped bool        // last is not shared any more
	failedAt      time.Time   // when a request to a chosen node last failed
	resourcesErr  error       // of the last read of the resources
	members       pve.Members // of the last view with quorum
	votes         voteState
	deviceFails   map[string]bool // the nodes on which the requests for the quorum device fail again and again
}

// New returns a Cluster for the endpoints of c. It sends nothing.
func New(c pve.Config) (*Cluster, error) {
	if len(c.Endpoints) == 0 {
		return nil, errors.New("no URL of the Proxmox VE API given: set --pve.url for each node")
	}

	cluster := &Cluster{
		trust:            trust{config: c.TLS},
		log:              cmp.Or(c.Log, slog.New(slog.DiscardHandler)),
		deviceFails:      map[string]bool{},
		hasProxyVariable: os.Getenv("HTTPS_PROXY") != "" || os.Getenv("https_proxy") != "",
	}
	for _, url := range c.Endpoints {
		one := c
		one.Endpoints = []string{url}
		client, err := pve.New(one)
		if err != nil {
			return nil, err
		}
		cluster.endpoints = append(cluster.endpoints, &endpoint{client: client, hasPort: pve.HasPort(url)})
	}
	return cluster, nil
}

// Close ends all requests.
func (c *Cluster) Close() {
	for _, e := range c.endpoints {
		_ = e.client.Close() // never fails
	}
}

// Views asks each URL, and returns the results in the order of the URLs.
func (c *Cluster) Views() []View {
	indexes := make([]int, len(c.endpoints))
	for i := range indexes {
		indexes[i] = i
	}
	views, _ := parallel.Map(indexes, func(i int) (View, error) { return c.readView(i), nil })
	c.adviseViews(views)
	return views
}

// LastMembers returns the members of the last view with quorum, or the zero value. It sends no request.
func (c *Cluster) LastMembers() pve.Members {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members
}

// Run checks the URLs and reads the votes, until ctx ends. Without that, a wrong second URL would show only when the first node fails.
// It also logs the first answer, so that a user sees that the flags are right.
func (c *Cluster) Run(ctx context.Context, log *slog.Logger) error {
	defer c.Close()
	defer context.AfterFunc(ctx, c.Close)()

	urls := newURLLog(log)
	rights := source.NewChangeLog(log, "cannot read the whole cluster", "the API token has all permissions")

	var turnAt time.Time
	hasAnswered := false
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, checkTick) {
		inTurn := time.Since(turnAt) >= checkInterval
		if inTurn {
			turnAt = time.Now()
		}

		views := c.check(ctx, c.dueURLs(inTurn))
		if ctx.Err() != nil {
			return nil
		}
		urls.report(views)
		urls.reportShared(c.sharedAddresses())

		var working *View
		for _, v := range views {
			if v.Err == nil {
				working = &v
			}
		}
		if working == nil {
			continue
		}

		if !hasAnswered {
			hasAnswered = true
			log.Info("the API answers", "cluster", working.Members.Name, "node", working.Members.Node, "nodes", len(working.Members.Nodes))
		}
		rights.Report(showAdvice(c.rights.check(ctx, working.Client)))
	}
	return nil
}

// check reads the views at some URLs, and what their nodes know about the votes.
func (c *Cluster) check(ctx context.Context, indexes []int) []View {
	views, _ := parallel.Map(indexes, func(i int) (View, error) {
		v := c.checkURL(i)
		c.readDevice(ctx, v)
		return v, nil
	})
	c.adviseViews(views)

	if i := slices.IndexFunc(views, View.isQuorateMember); i >= 0 {
		c.readRing(ctx, views[i])
	}
	return views
}

// Status returns the state of the API as a source of the exporter. It is up if a node has answered with all its guests and storages.
func (c *Cluster) Status() source.Status {
	sum := source.Status{Name: "pve", Configured: true, Errors: map[string]uint64{}}
	for _, e := range c.endpoints {
		s := e.client.Status()
		sum.Requests += s.Requests
		for reason, n := range s.Errors {
			sum.Errors[reason] += n
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	sum.Up = !c.lastAt.IsZero() && c.lastErr == nil && c.resourcesErr == nil
	return sum
}
