package remote

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// directConnectTimeout is how long a request waits for a connection to the URL of its node. It leaves time to ask the chosen node.
const directConnectTimeout = minHeadStart

// A sendFunc sends one request.
type sendFunc func(context.Context, *pve.Client) error

// sendDirectly sends a request for a node to the URL of that node. Forwarding it would cost Proxmox VE about 10 ms, three times as much as
// a simple request. wasSent is false if the node has no such URL, or if no connection to it is made; the chosen node can then forward it.
func (c *Cluster) sendDirectly(ctx context.Context, path string, send sendFunc) (wasSent bool, err error) {
	rest, isOfNode := strings.CutPrefix(path, "/nodes/")
	node, _, _ := strings.Cut(rest, "/")
	e := c.directEndpoint(node)
	if !isOfNode || e == nil {
		return false, nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	giveUp := time.AfterFunc(directConnectTimeout, cancel)
	defer giveUp.Stop()

	var isConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if isConnected.Load() || giveUp.Stop() {
			isConnected.Store(true)
			return
		}
		_ = got.Conn.Close() // it comes too late, and net/http would still write the cancelled request
	}}

	err = send(httptrace.WithClientTrace(ctx, trace), e.client)
	if err != nil && !isFromPveproxy(err) {
		c.log.Debug("the requests for a node are forwarded for a minute", "node", node, "err", err)
		c.mu.Lock()
		e.url.lostAt = time.Now()
		c.mu.Unlock()
	}
	return isConnected.Load(), err
}

// directEndpoint returns the endpoint of an online node other than the chosen one, or nil. A URL that has lost a request is not used for a
// minute, or until its next check.
func (c *Cluster) directEndpoint(node string) *endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()

	_, isOnline := c.members.Has(node)
	if !isOnline || node == c.last.Members.Node {
		return nil
	}
	if e := c.endpointOf(node); e != nil && time.Since(e.url.lostAt) >= checkInterval && e.url.outsideSince.IsZero() {
		return e
	}
	return nil
}

// isFromPveproxy reports whether an error is an answer of Proxmox VE, and not one of the network or of a proxy on the way.
func isFromPveproxy(err error) bool {
	e, isOfRequest := errors.AsType[*pve.Error](err)
	if !isOfRequest {
		return false
	}

	switch e.Status {
	case 0:
		return e.Kind == pve.Type
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return false
	}
	return true
}
