package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"
	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/source"
)

// A Client sends requests to the API of one cluster. It is safe for concurrent use. Its errors are of type *Error.
//
// The library go-proxmox builds the requests and unpacks the replies. Its log is switched off, because it would contain passwords. The
// library sends through our transport, which logs in, checks certificates, repeats reads and limits the size of replies.
//
// Most requests use Do, not the typed calls of the library, because provisioning and operations must also work over
// SSH, with pvesh. The design document lists the types of the library that we use, and what the others lack.
type Client struct {
	transport *transport
	library   *proxmox.Client
	stats     *source.Stats
	now       func() time.Time
	lists     singleflight.Group

	mu      sync.Mutex
	failing map[string]failedRequest // the paths whose last request got no answer
}

// New checks c and returns a Client. It sends nothing: a user with a password logs in with the first request.
func New(c Config) (*Client, error) {
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	c.Timeout = cmp.Or(c.Timeout, DefaultTimeout)
	c.MaxReply = cmp.Or(c.MaxReply, DefaultMaxReply)
	if c.Now == nil {
		c.Now = time.Now
	}

	t, err := newTransport(c)
	if err != nil {
		return nil, err
	}
	library := proxmox.NewClient(t.endpoints[0].String()+apiPrefix,
		proxmox.WithHTTPClient(&http.Client{Transport: t}),
		proxmox.WithUserAgent("quorate"),
		proxmox.WithLogger(&proxmox.LeveledLogger{}),
	)

	return &Client{
		transport: t,
		library:   library,
		stats:     source.NewStats("pve", c.Now, Kinds()...),
		now:       c.Now,
		failing:   map[string]failedRequest{},
	}, nil
}

// Close cancels the running requests and closes the idle connections.
func (c *Client) Close() error {
	c.transport.cancel()
	c.transport.http.CloseIdleConnections()
	return nil
}

// Address returns host and port of the first endpoint.
func (c *Client) Address() string { return c.transport.endpoints[0].Host }

// A failedRequest is a request that got no answer from a working API.
type failedRequest struct {
	at           time.Time
	noConnection bool // the request was not sent, so the failure says nothing about its path
}

// failureExpiry is how long Status reports the API as down after a request got no answer. An answer to a later request for the same path
// ends that earlier. After a refused connection, an answer for any path does.
const failureExpiry = 5 * time.Minute

// Status returns the state of the API as a source of the exporter. The API is up if it answered the last request to each path. An error
// reply such as "permission denied" counts as an answer.
func (c *Client) Status() source.Status {
	s := c.stats.Status()
	c.mu.Lock()
	defer c.mu.Unlock()
	s.Up = s.Requests > 0
	for path, failure := range c.failing {
		if c.now().Sub(failure.at) >= failureExpiry {
			delete(c.failing, path)
			continue
		}
		s.Up = false
	}
	return s
}

// minTimeToAnswer is the time that the API must get to answer a request. If a request times out sooner, its caller was short of time, so
// the timeout does not count as a failure of the API.
const minTimeToAnswer = time.Second

// sendAndCount calls send, which makes a request to path, and records the result for Status. It converts an error to an *Error.
func (c *Client) sendAndCount(ctx context.Context, method, path string, send func(context.Context) error) error {
	began := c.now()
	err := requestError(method, path, send(ctx))
	if CephAbsent(err) || agentStateIn(err) != "" { // the API gives these answers as errors, also in a healthy cluster
		c.stats.Record(nil)
	} else {
		c.stats.Record(err)
	}
	if ctx.Value(onceKey{}) != nil { // its failure is that of one node
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	failure := failedRequest{at: c.now(), noConnection: IsKind(err, Refused)}
	var e *Error
	switch {
	case err == nil, errors.As(err, &e) && e.isFromWorkingAPI():
		delete(c.failing, path)
		maps.DeleteFunc(c.failing, func(_ string, f failedRequest) bool { return f.noConnection && f.at.Before(began) })
	case !IsKind(err, Timeout):
		c.failing[path] = failure
	case errors.Is(err, context.Canceled): // the caller has given up, which says nothing about the API
	case c.now().Sub(began) >= minTimeToAnswer:
		c.failing[path] = failure
	}
	return err
}

// Get reads path, such as /cluster/status?x=y, into out.
func (c *Client) Get(ctx context.Context, path string, out any) error {
	return c.Do(ctx, http.MethodGet, path, nil, out)
}

// Do implements API. A write is sent at most once. After an error of kind Timeout or Truncated, it may have been carried out.
func (c *Client) Do(ctx context.Context, method, path string, params Params, out any) error {
	return c.sendAndCount(ctx, method, path, func(ctx context.Context) (err error) {
		var body []byte
		if method == http.MethodPost || method == http.MethodPut { // other methods have their parameters in the query of path
			if body, err = json.Marshal(params.Wire()); err != nil {
				return err
			}
		}

		var reply json.RawMessage
		if err := c.library.Req(ctx, method, path, body, &reply); err != nil || out == nil {
			return err
		}

		if raw, ok := out.(*json.RawMessage); ok {
			*raw = reply
			return nil
		}
		if len(reply) == 0 { // the library also returns an empty reply if the data is null
			return errNoData
		}
		return json.Unmarshal(reply, out)
	})
}

// readSharedList reads the list at path, and returns the rows for which complete is true. Concurrent callers share one request, so a
// request that hangs is not sent a second time. They also share the rows, and must not change them.
func readSharedList[T any](ctx context.Context, c *Client, path string, complete func(*T) bool) (all []T, err error) {
	err = c.sendAndCount(ctx, http.MethodGet, path, func(ctx context.Context) error {
		// The shared request gets the time that the first caller has left. It gets at least minTimeToAnswer, because callers that join it
		// later may have more time.
		limit := c.transport.timeout
		if end, ok := ctx.Deadline(); ok {
			limit = max(time.Until(end), minTimeToAnswer)
		}
		shared := c.lists.DoChan(path, func() (any, error) {
			ctx, cancel := context.WithTimeout(context.Background(), limit)
			defer cancel()
			return readList(ctx, c.transport, path, complete)
		})
		select {
		case r := <-shared:
			all, _ = r.Val.([]T)
			return r.Err
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	return all, err
}

// readList sends the request for a list.
func readList[T any](ctx context.Context, t *transport, path string, complete func(*T) bool) ([]T, error) {
	reply, err := readReply(ctx, t, path)
	if err != nil {
		return nil, err
	}
	return decodeRows(reply, complete)
}

// Reply reads path, and returns the whole body: {"data": …}. It is for large replies that each scrape reads.
func (c *Client) Reply(ctx context.Context, path string) (reply []byte, err error) {
	err = c.sendAndCount(ctx, http.MethodGet, path, func(ctx context.Context) (err error) {
		reply, err = readReply(ctx, c.transport, path)
		return err
	})
	return reply, err
}

// A Replier is an API that can return the whole body of a reply, as Client.Reply does.
type Replier interface {
	Reply(ctx context.Context, path string) ([]byte, error)
}

// ReadOften is Read for a large reply that each scrape needs. With a Replier it bypasses go-proxmox, which parses a reply three times.
func ReadOften[T any](ctx context.Context, api API, path string) (T, error) {
	var reply struct{ Data *T }
	replier, isReplier := api.(Replier)
	if !isReplier {
		return Read[T](ctx, api, path)
	}

	text, err := replier.Reply(ctx, path)
	if err == nil {
		err = json.Unmarshal(text, &reply)
	}
	if err == nil && reply.Data == nil {
		err = errNoData
	}
	if err != nil {
		var none T
		return none, requestError(http.MethodGet, path, err)
	}
	return *reply.Data, nil
}

// readReply bypasses go-proxmox, which copies each reply five times: that is too slow, because every scrape reads lists with thousands
// of rows.
func readReply(ctx context.Context, t *transport, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.endpoints[0].String()+apiPrefix+path, nil)
	if err != nil {
		return nil, err
	}
	res, err := t.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	return res.Body.(replyBody).Bytes(), nil
}
