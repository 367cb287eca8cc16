package pve

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
)

// ErrMayStillRun is in the error of a request that was sent and got no answer from the daemon that handles it. Proxmox VE does not end
// such a request when its client has left.
var ErrMayStillRun = errors.New("the request may still run")

// An unansweredError adds ErrMayStillRun to an error, without changing its text.
type unansweredError struct{ error }

func (e unansweredError) Unwrap() []error { return []error{e.error, ErrMayStillRun} }

// onceKey marks the context of a request of GetOnce.
type onceKey struct{}

// GetOnce is Get for a request that can hang on its node. It is never repeated, and has a connection of its own, so that no other request
// waits for it. Only ctx limits it, also after Close.
func (c *Client) GetOnce(ctx context.Context, path string, out any) error {
	var wasSent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { wasSent.Store(true) }})

	err := c.Get(context.WithValue(ctx, onceKey{}, true), path, out)
	if e, isOfRequest := errors.AsType[*Error](err); isOfRequest && wasSent.Load() && !e.showsEnd() {
		return unansweredError{err}
	}
	return err
}

// showsEnd reports whether the error shows that no daemon works on the request any more. pveproxy answers 595 if it could not connect,
// and 596 if it has waited for 30 s. The other statuses above 501 come from a proxy too.
func (e *Error) showsEnd() bool {
	switch e.Status {
	case 0:
		return e.Kind == Type
	case http.StatusRequestTimeout:
		return false
	case 595:
		return true
	}
	return e.Status <= http.StatusNotImplemented
}

// IsTimeoutAtNode reports whether a pveproxy has waited in vain for pvedaemon, or for the node to which it has forwarded the request. It
// gives the same status with another text if that connection breaks.
func IsTimeoutAtNode(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Status == 596 && strings.Contains(e.Text, "timed out")
}

// sendOnce sends a read to the current endpoint. net/http repeats a read only on a connection that it has used before.
func (t *transport) sendOnce(req *http.Request) (*http.Response, error) {
	if req.Body != nil {
		defer req.Body.Close()
	}

	r := request{Request: req, connections: t.singleUse}
	var err error
	if r.credential, err = t.auth.credential(req.Context()); err != nil {
		return nil, t.failure(r, nil, networkKind(err), "cannot log in: "+err.Error(), err)
	}

	res, e := t.attempt(r, t.endpoints[t.current.Load()], true)
	if e != nil {
		return nil, e
	}
	return res, nil
}
