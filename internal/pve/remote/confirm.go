package remote

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// statusLifetime is how long an answer to /cluster/status can be confirmed. So long, the addresses of the nodes and the version of
// corosync.conf can be old. It is above checkInterval, so that with one URL the checks renew the answer.
const statusLifetime = 70 * time.Second

// A knownStatus is the last answer to /cluster/status at a URL, if it can be confirmed.
type knownStatus struct {
	members pve.Members
	at      time.Time // zero if there is none
}

// readOrConfirm fills in a view. It reads /cluster/status, unless a cheaper request shows that the node still has quorum.
// That request goes through pvedaemon, and pveproxy then closes the connection, so it costs about four times as much.
func (c *Cluster) readOrConfirm(ctx context.Context, v *View) error {
	e := c.endpoints[v.index]
	c.mu.Lock()
	known := e.status
	isUsable := time.Since(known.at) < statusLifetime && known.at.After(c.failedAt)
	c.mu.Unlock()

	if isUsable && c.confirm(ctx, v, known.members) {
		return nil
	}
	return c.readStatus(ctx, v)
}

// readStatus fills in a view from /cluster/status. An answer without quorum is not kept, because it does not show which nodes are online.
// Neither is that of a very slow node, whose confirmation would time out.
func (c *Cluster) readStatus(ctx context.Context, v *View) error {
	began := time.Now()
	err := v.read(ctx)

	var known knownStatus
	if err == nil && v.Quorate && time.Since(began) < tooSlowToConfirm {
		known = knownStatus{members: v.Members, at: began}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.endpoints[v.index].status = known
	return err
}

// confirm takes over members, if the same node answers, and has quorum. After an error it returns false, and /cluster/status decides.
func (c *Cluster) confirm(ctx context.Context, v *View, members pve.Members) bool {
	ctx, cancel := context.WithTimeout(ctx, c.endpoints[v.index].pace.patience())
	defer cancel()

	ha, err := pve.ReadHACurrent(ctx, v.Client)
	if err != nil {
		return false
	}
	node, isQuorate := ha.Quorum()
	if node != "" && node != members.Node {
		c.noteShared(v.index)
	}
	if node != members.Node || !isQuorate {
		return false
	}

	v.Members = members
	v.Quorate = true
	v.ha = ha
	v.resources = &resourceRead{client: v.Client, done: make(chan struct{})}
	return true
}

// confirmMembers reports whether the resources show the same nodes online and offline as a confirmed view. It returns false after an error.
func (c *Cluster) confirmMembers(ctx context.Context, v View) bool {
	v.resources.start(ctx)
	ctx, cancel := context.WithTimeout(ctx, c.endpoints[v.index].pace.patience())
	defer cancel()

	all, err := v.resources.result(ctx)
	if err != nil || !maps.Equal(pve.OnlineNodesOf(all), v.Members.OnlineNodes()) {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = v.Members
	return true
}

// A resourceRead is one request for /cluster/resources. It confirms the members of a view, and is also the list of that scrape.
type resourceRead struct {
	client *pve.Client
	once   sync.Once
	done   chan struct{}
	all    []pve.Resource
	err    error

	isTaken atomic.Bool // by a scrape
}

// start sends the request, unless another caller has. It ends with the deadline of ctx, but not if this caller leaves sooner.
func (r *resourceRead) start(ctx context.Context) {
	r.once.Do(func() {
		deadline, hasDeadline := ctx.Deadline()
		if !hasDeadline {
			deadline = time.Now().Add(pve.DefaultTimeout)
		}

		go func() {
			defer close(r.done)
			ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
			defer cancel()
			r.all, r.err = r.client.Resources(ctx)
		}()
	})
}

func (r *resourceRead) result(ctx context.Context) ([]pve.Resource, error) {
	select {
	case <-r.done:
		return r.all, r.err
	case <-ctx.Done():
		return nil, &pve.Error{Kind: pve.Timeout, Method: http.MethodGet, Path: "/cluster/resources", Text: ctx.Err().Error()}
	}
}

// readResources returns the resources as the node of the view lists them. Scrapes can share a view, but each gets a current list.
func (v View) readResources(ctx context.Context) ([]pve.Resource, error) {
	if !v.isConfirmed() || v.resources.isTaken.Swap(true) {
		return v.Client.Resources(ctx)
	}
	v.resources.start(ctx)
	return v.resources.result(ctx)
}

// isConfirmed reports whether the view was made without /cluster/status. It does not show then that the node's pvedaemon works.
func (v View) isConfirmed() bool { return v.ha != nil }
