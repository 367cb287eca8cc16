package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/exporter/webpage"
	"github.com/quorate/quorate/internal/source"
)

// A sharedPage renders a page once for all concurrent requests with the same key and a similar time limit.
type sharedPage struct {
	server    *Server
	page      webpage.Page
	responses singleflight.Group
}

func (s *Server) share(p webpage.Page) http.Handler { return &sharedPage{server: s, page: p} }

func (p *sharedPage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		http.Error(w, "invalid query: "+err.Error(), http.StatusBadRequest)
		return
	}
	limit, err := p.server.timeout(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	key, read, err := p.page.Prepare(query)
	if err != nil {
		http.Error(w, err.Error(), webpage.ErrorStatus(err))
		return
	}

	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	sharedLimit := source.StepDown(limit) // rounded down, so that requests with similar limits share a response
	res, own, err := p.get(ctx, key, read, r, sharedLimit)
	failed := err != nil || res.code >= http.StatusInternalServerError
	if failed && !own && ctx.Err() == nil {
		// The shared response was started by an earlier request, and may have failed because that request's time ran out. This request has
		// time left, so try again.
		res, _, err = p.get(ctx, key, read, r, sharedLimit)
	}

	switch {
	case r.Context().Err() != nil: // the client has closed the connection
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		p.server.sends.send(res, w, strings.Contains(r.Header.Get("Accept-Encoding"), "gzip"))
	}
}

// get returns the response for key. If another request is already making it, get waits for that one. Otherwise it makes the response
// itself, within the time limit, and own is true.
func (p *sharedPage) get(
	ctx context.Context, key string, read func(context.Context) http.Handler, r *http.Request, limit time.Duration,
) (res *response, own bool, err error) {
	var began atomic.Bool
	made := p.responses.DoChan(fmt.Sprint(key, "\x00", limit), func() (any, error) {
		began.Store(true)
		// Detach the context from the request that starts the work. If that client leaves, other requests may still wait for the response.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
		defer cancel()
		r := r.Clone(ctx)
		// All clients share the response, so use the text format, which each of them accepts. The option allow-utf-8 turns off the escaping
		// of metric names, which none of them needs.
		r.Header.Set("Accept", "text/plain;escaping=allow-utf-8")
		r.Header.Set("Accept-Encoding", "gzip")

		return source.Protect(func() (any, error) {
			page := read(ctx)
			release, err := webpage.Acquire(ctx, p.server.writing)
			if err != nil {
				return nil, err
			}
			defer release()
			res := &response{header: http.Header{}, code: http.StatusOK}
			page.ServeHTTP(res, r)
			return res, nil
		})
	})

	select {
	case one := <-made:
		res, _ = one.Val.(*response)
		return res, began.Load(), one.Err
	case <-ctx.Done():
		return nil, began.Load(), errors.New("timeout: the page was not ready in time")
	}
}
