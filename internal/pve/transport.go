package pve

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A transport is the http.RoundTripper of a Client. It chooses the endpoint and logs in. It returns only successful replies, with their
// body already in memory. Any other reply becomes an *Error, whose Kind decides whether a read is repeated.
type transport struct {
	base      context.Context // ends when the Client is closed
	cancel    context.CancelFunc
	timeout   time.Duration // of a request with all its attempts
	endpoints []*url.URL
	http      *http.Transport
	singleUse *http.Transport // opens a connection for each request
	checked   lastCheck
	auth      *auth
	maxReply  int64
	readOnly  bool
	log       *slog.Logger
	current   atomic.Int32 // the index of the endpoint that the next request tries first
}

func newTransport(c Config) (*transport, error) {
	if err := c.Auth.check(); err != nil {
		return nil, fmt.Errorf("pve: %w", err)
	}
	if len(c.Endpoints) == 0 {
		return nil, errors.New("no address of the Proxmox VE API given: write https://HOST:8006 for each node")
	}
	t := &transport{timeout: c.Timeout, maxReply: c.MaxReply, readOnly: c.ReadOnly, log: c.Log}
	for _, s := range c.Endpoints {
		u, err := parseEndpoint(s, c.TLS.Insecure)
		if err != nil {
			return nil, fmt.Errorf("pve: %w", err)
		}
		t.endpoints = append(t.endpoints, u)
	}
	t.base, t.cancel = context.WithCancel(context.Background())
	t.http = newHTTP(t.base, c, &t.checked)
	t.singleUse = newHTTP(t.base, c, &t.checked)
	t.singleUse.DisableKeepAlives = true
	t.singleUse.MaxConnsPerHost = 0
	t.auth = &auth{Auth: c.Auth, now: c.Now, base: t.base, timeout: c.Timeout, post: t.postForm}
	return t, nil
}

// A request is an HTTP request with its body in memory, so that it can be sent to several endpoints in turn.
type request struct {
	*http.Request
	body       []byte
	credential credential
	repeatable bool // it may be sent more than once: a read or a login

	connections *http.Transport // nil means the shared ones
}

// IsRead returns whether an HTTP method only reads.
func IsRead(method string) bool { return method == http.MethodGet || method == http.MethodHead }

// RoundTrip sends a request with the current credential. If the API rejects the ticket of a read, it logs in again and repeats the read
// once.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Context().Value(onceKey{}) != nil {
		return t.sendOnce(req)
	}

	ctx, cancel := context.WithTimeout(req.Context(), t.timeout)
	defer cancel()
	// Also cancel the request when the Client is closed. The deferred call removes that link again.
	defer context.AfterFunc(t.base, cancel)()

	r := request{Request: req.WithContext(ctx), repeatable: IsRead(req.Method)}
	if req.Body != nil {
		defer req.Body.Close()
		var err error
		if r.body, err = io.ReadAll(req.Body); err != nil {
			return nil, fmt.Errorf("read request body: %w", err)
		}
	}

	for isSecondTry := false; ; isSecondTry = true {
		var err error
		if r.credential, err = t.auth.credential(ctx); err != nil {
			var e *Error
			if !errors.As(err, &e) {
				e = t.failure(r, nil, networkKind(err), "cannot log in: "+err.Error(), err)
			}
			return nil, e
		}

		res, e := t.send(r)
		t.log.Debug("request to Proxmox VE", "method", r.Method, "path", r.URL.Path, "ok", e == nil)
		if e == nil {
			return res, nil
		}

		if e.Kind == Unauthorized {
			// Drop the rejected ticket. A write is never sent again, but the next request then logs in anew.
			t.auth.forget(r.credential)
			// After a node has joined a cluster, an open connection keeps alive a pveproxy worker that still has the old keys. Close the
			// connections, so that the next write reaches a new worker.
			if !IsRead(r.Method) {
				t.http.CloseIdleConnections()
			}
			if r.repeatable && r.credential.ticket != "" && !isSecondTry {
				continue
			}
		}
		return nil, e
	}
}

// postForm sends a login. Any endpoint can answer it.
func (t *transport) postForm(ctx context.Context, form string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.endpoints[0].String()+apiPrefix+TicketPath, nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, e := t.send(request{Request: req, body: []byte(form), repeatable: true})
	if e != nil {
		return nil, e
	}
	defer res.Body.Close()
	return io.ReadAll(res.Body)
}

// send tries the endpoints, and repeats a read up to twice after a transient error. The pause before the third attempt lasts as long as a
// restart of pveproxy. A command has time for that, but a scrape does not, so it gives up after the second attempt.
func (t *transport) send(r request) (res *http.Response, e *Error) {
	transient := func(error) bool { return r.repeatable && e.isTransient() }
	policy := wait.Policy{Tries: 3, Pauses: []time.Duration{100 * time.Millisecond, 2 * time.Second}, Again: transient}
	_ = wait.Retry(r.Context(), policy, func(context.Context) error {
		if res, e = t.tryEndpoints(r); e != nil {
			return e
		}
		return nil
	})
	if e != nil {
		e.Repeated = transient(e)
	}
	return res, e
}

// maxEndpoints is how many endpoints are tried for one request. If all of them fail, the next request starts with the following endpoint.
const maxEndpoints = 3

// tryEndpoints sends r to the current endpoint. If that fails and r is repeatable, it tries the following endpoints. If all attempts fail,
// it returns the first error that has an HTTP status, because that says more than a failed connection. Without such an error, it returns
// the error of the first attempt.
func (t *transport) tryEndpoints(r request) (res *http.Response, first *Error) {
	start := int(t.current.Load())
	tries := min(len(t.endpoints), maxEndpoints)
	for i := range tries {
		n := (start + i) % len(t.endpoints)
		isLast := i == tries-1
		res, e := t.attempt(r, t.endpoints[n], isLast)
		if e == nil {
			if t.current.Swap(int32(n)) != int32(n) {
				t.log.Info("using another Proxmox VE endpoint", "endpoint", t.endpoints[n].Host, "before", t.endpoints[start].Host)
			}
			return res, nil
		}

		isFirstReply := first != nil && first.Status == 0 && e.Status != 0
		if first == nil || isFirstReply {
			first = e
		}
		if r.Context().Err() != nil || !r.repeatable || !e.mayWorkElsewhere() {
			return nil, first
		}
	}
	t.current.Store(int32((start + tries) % len(t.endpoints)))
	return nil, first
}

// attempt sends r to one endpoint and reads the reply. Unless the endpoint is the last to be tried, a repeatable request gets only half of
// the remaining time, so that an endpoint that hangs leaves time for the next.
func (t *transport) attempt(r request, endpoint *url.URL, last bool) (*http.Response, *Error) {
	ctx := r.Context()
	if end, ok := ctx.Deadline(); ok && r.repeatable && !last {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)/2)
		defer cancel()
	}

	res, err := cmp.Or(r.connections, t.http).RoundTrip(r.cloneFor(ctx, endpoint))
	if err != nil {
		return nil, t.failure(r, endpoint, networkKind(err), err.Error(), err)
	}
	defer res.Body.Close()

	var e *Error
	if res.StatusCode >= 300 {
		e = t.refusal(r, endpoint, res)
	} else {
		e = t.read(ctx, r, endpoint, res)
	}
	if e != nil {
		e.Status = res.StatusCode
		return nil, e
	}
	return res, nil
}

// cloneFor returns the HTTP request for one attempt at an endpoint.
func (r request) cloneFor(ctx context.Context, endpoint *url.URL) *http.Request {
	req := r.Clone(ctx)
	req.URL.Scheme = endpoint.Scheme
	req.URL.Host = endpoint.Host
	req.Host = "" // the header Host then comes from the URL

	req.GetBody = nil // so that net/http cannot send a write again
	req.Body = nil
	req.ContentLength = int64(len(r.body))
	if len(r.body) > 0 {
		req.Body = io.NopCloser(bytes.NewReader(r.body))
	}

	r.credential.apply(req)
	return req
}

// read replaces the body of res by a copy in memory.
func (t *transport) read(ctx context.Context, r request, endpoint *url.URL, res *http.Response) *Error {
	body, err := readBody(res, t.maxReply+1)
	// If the request was cancelled, the server may have ended its reply early without an error, so count the cancellation as one. The
	// exception is a write that got an answer: it cannot be repeated, so its answer is kept.
	isAnsweredWrite := !r.repeatable && len(body) > 0
	if err == nil && !isAnsweredWrite {
		err = ctx.Err()
	}

	switch {
	case err != nil:
		kind := networkKind(err)
		if kind != Timeout {
			kind = Truncated
		}
		return t.failure(r, endpoint, kind, fmt.Sprintf("the reply broke off after %d bytes: %v", len(body), err), err)
	case int64(len(body)) > t.maxReply:
		return t.failure(r, endpoint, TooLarge, fmt.Sprintf("the reply is larger than %d bytes: check that this is a Proxmox VE API", t.maxReply), nil)
	}

	if t.readOnly {
		body = r.credential.redactReply(body)
	}
	res.Body = replyBody{bytes.NewBuffer(body)}
	res.ContentLength = int64(len(body))
	return nil
}

// A replyBody is the type of the body of each reply that a transport returns. It lets readList use the bytes without a copy.
type replyBody struct{ *bytes.Buffer }

func (replyBody) Close() error { return nil }

// readBody reads up to limit bytes of the body. pveproxy sends a Content-Length, so the buffer can be allocated once.
func readBody(res *http.Response, limit int64) ([]byte, error) {
	if res.ContentLength <= 0 || res.Body == http.NoBody {
		return io.ReadAll(io.LimitReader(res.Body, limit))
	}
	body := make([]byte, min(res.ContentLength, limit))
	n, err := io.ReadFull(res.Body, body)
	return body[:n], err
}

// failure returns an Error about r. endpoint is nil if the request was not sent.
func (t *transport) failure(r request, endpoint *url.URL, kind Kind, text string, cause error) *Error {
	path := strings.TrimPrefix(r.URL.Path, apiPrefix)
	e := &Error{Kind: kind, Text: t.auth.redact(text, r.credential), err: cause, Method: r.Method, Path: path, Node: nodeOf(path)}
	if endpoint != nil {
		e.Endpoint = endpoint.Host
	}
	return e
}
