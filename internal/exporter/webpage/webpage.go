// Package webpage is what the exporter's HTTP server and its pages share: the interface between them, and the helpers
// with which a page writes its response.
package webpage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"

	"github.com/klauspost/compress/gzhttp"
	"github.com/klauspost/compress/gzip"
)

// A Page makes responses that take time and memory.
type Page interface {
	// Prepare checks the parameters of a request. Requests with the same key may get the same response.
	//
	// The work has two stages. First, the returned function read collects the data, within the time limit of its context. It returns a
	// handler, which renders the response in the second stage. Only the second stage counts against the server's limit, because it takes
	// the memory and the CPU time. So a first stage that waits for a hung daemon does not block other requests.
	Prepare(query url.Values) (key string, read func(context.Context) http.Handler, err error)
}

// A ForbiddenError is an error of Prepare for a request that is valid, but not allowed.
type ForbiddenError struct{ Reason string }

// Error returns the reason.
func (e ForbiddenError) Error() string { return e.Reason }

// ErrorStatus returns the HTTP status for an error of Prepare.
func ErrorStatus(err error) int {
	if _, forbidden := errors.AsType[ForbiddenError](err); forbidden {
		return http.StatusForbidden
	}
	return http.StatusBadRequest
}

// Acquire puts an element into a semaphore, or returns an error when ctx ends first.
func Acquire(ctx context.Context, semaphore chan struct{}) (release func(), err error) {
	// Try without ctx first, so that a free place is taken even if ctx has ended. A select with both cases would choose between them at
	// random.
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }, nil
	default:
	}

	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }, nil
	case <-ctx.Done():
		return func() {}, fmt.Errorf("timeout while other requests were answered: %w", ctx.Err())
	}
}

// Compressed compresses the responses of h with gzip for clients that accept it. It uses the fastest level, which needs a third of the
// default level's time. A higher level would gain little, because metrics shrink to about a twentieth at every level.
func Compressed(h http.Handler) http.Handler {
	wrap, err := gzhttp.NewWrapper(gzhttp.CompressionLevel(gzip.BestSpeed))
	if err != nil { // only for an invalid level, and the level is a constant
		panic(err)
	}
	return wrap(h)
}

// ErrorLog adapts slog to the logger interface of promhttp.
type ErrorLog struct{ Log *slog.Logger }

// Println logs an error.
func (l ErrorLog) Println(v ...any) { l.Log.Error("cannot write a response", "err", fmt.Sprint(v...)) }
