// Package pve reads and changes Proxmox VE through its API, and reads the files of its cluster file system in /etc/pve.
//
// Client sends requests to the nodes of one cluster. FromFiles reads /etc/pve, which also works when the API does not. Both
// return typed values. A value that the daemon did not send is not known, see Int, Float and Bool.
//
// Objects reads and changes the objects of the configuration. Properties without a field of their own are kept.
package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"
	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/source"
)

// A Client sends requests to the API of one cluster. It is safe for concurrent use. Its errors are of type *Error.
//
// go-proxmox makes the requests and unpacks the replies. It logs nothing, because its log would contain passwords. The
// transport below it logs in, checks certificates, repeats reads and limits replies.
type Client struct {
	transport *transport
	library   *proxmox.Client
	stats     *source.Stats
	now       func() time.Time
	lists     singleflight.Group

	mu      sync.Mutex
	failing map[string]time.Time // when the API last did not answer, by path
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
		failing:   map[string]time.Time{},
	}, nil
}

func (c *Client) Close() error {
	c.transport.cancel()
	c.transport.http.CloseIdleConnections()
	return nil
}

// forgetAfter is when a failure no longer counts although the path was not requested again.
const failureExpiry = 5 * time.Minute

// Status returns the state of the API. It is up if it answered the last request to each path. A refusal is an answer.
func (c *Client) Status() source.Status {
	s := c.stats.Status()
	c.mu.Lock()
	defer c.mu.Unlock()
	s.Up = s.Requests > 0
	for path, at := range c.failing {
		if c.now().Sub(at) >= failureExpiry {
			delete(c.failing, path)
			continue
		}
		s.Up = false
	}
	return s
}

// fairTime is the least time that the API must have had before a timeout counts as its failure.
const minTimeToAnswer = time.Second

// counted runs a request to path, counts it, and makes an *Error of its error.
func (c *Client) sendAndCount(ctx context.Context, method, path string, send func(context.Context) error) error {
	began := c.now()
	err := requestError(method, path, send(ctx))
	c.stats.Record(err)

	c.mu.Lock()
	defer c.mu.Unlock()
	var e *Error
	switch {
	case err == nil, errors.As(err, &e) && e.isFromWorkingAPI():
		delete(c.failing, path)
	case !IsKind(err, Timeout):
		c.failing[path] = c.now()
	case errors.Is(err, context.Canceled): // the caller has given up, which says nothing about the API
	case c.now().Sub(began) >= minTimeToAnswer:
		c.failing[path] = c.now()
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
		if method == http.MethodPost || method == http.MethodPut { // the others have their parameters in the query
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
		if len(reply) == 0 { // also for null
			return errNoData
		}
		return json.Unmarshal(reply, out)
	})
}

// list reads the rows at path that are complete. Callers at the same time share one request and its rows, which they must
// not change: so a request that hangs is not repeated meanwhile.
func readSharedList[T any](ctx context.Context, c *Client, path string, complete func(*T) bool) (all []T, err error) {
	err = c.sendAndCount(ctx, http.MethodGet, path, func(ctx context.Context) error {
		limit := c.transport.timeout
		if end, ok := ctx.Deadline(); ok {
			limit = max(time.Until(end), minTimeToAnswer) // other callers may have more time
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

// readList does not use go-proxmox, which copies each reply five times: every scrape reads lists with thousands of rows.
func readList[T any](ctx context.Context, t *transport, path string, complete func(*T) bool) ([]T, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.endpoints[0].String()+apiPrefix+path, nil)
	if err != nil {
		return nil, err
	}
	res, err := t.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	return decodeRows(res.Body.(replyBody).Bytes(), complete)
}
