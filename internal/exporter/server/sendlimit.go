package server

import (
	"bytes"
	"container/list"
	"io"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"
)

// sendTimeout is the time limit for sending a response. The connection of a slower client is closed.
const sendTimeout = 10 * time.Second

// maxSending limits the total bytes of the responses that are being sent. It is five times the size of the page for 2,000 guests.
const maxSending = 12 << 20

// A response is a page that was rendered into memory. It is kept until it has been sent to all clients that share it.
type response struct {
	header http.Header
	code   int
	body   bytes.Buffer

	// Guarded by sendLimiter.mu.
	readers map[*http.ResponseController]bool
	place   *list.Element
}

func (a *response) Header() http.Header { return a.header }

func (a *response) WriteHeader(code int) { a.code = code }

func (a *response) Write(b []byte) (int, error) { return a.body.Write(b) }

// A sendLimiter tracks the responses that are being sent. If they take more than maxBytes, it aborts sending the oldest one, so that slow
// clients only affect themselves.
type sendLimiter struct {
	maxBytes int

	mu    sync.Mutex
	bytes int
	all   list.List // of *response, the oldest first
}

// send writes a response to a client. zipped says whether the client accepts gzip. Responses are stored with gzip, which takes a tenth of
// the memory, and are unpacked for the other clients.
func (l *sendLimiter) send(a *response, w http.ResponseWriter, zipped bool) {
	client := http.NewResponseController(w)
	// SetWriteDeadline fails only if the ResponseWriter supports no deadlines, and that of net/http supports them.
	_ = client.SetWriteDeadline(time.Now().Add(sendTimeout))
	l.begin(a, client)
	defer l.end(a, client)

	maps.Copy(w.Header(), a.header)
	if zipped || a.header.Get("Content-Encoding") != "gzip" {
		w.WriteHeader(a.code)
		_, _ = w.Write(a.body.Bytes())
		return
	}

	w.Header().Del("Content-Encoding")
	w.Header().Del("Content-Length")
	w.WriteHeader(a.code)
	// Unpack the body for this client. NewReader cannot fail, because the exporter compressed the body itself.
	if text, err := gzip.NewReader(bytes.NewReader(a.body.Bytes())); err == nil {
		_, _ = io.Copy(w, text)
	}
}

// begin registers a client as a reader of a response. If the responses then take more than maxBytes, it aborts the clients of the oldest
// ones, by letting their write deadline expire.
func (l *sendLimiter) begin(a *response, client *http.ResponseController) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(a.readers) == 0 {
		a.readers = map[*http.ResponseController]bool{}
		a.place = l.all.PushBack(a)
		l.bytes += a.body.Len()
	}
	a.readers[client] = true

	for l.bytes > l.maxBytes && l.all.Len() > 1 {
		oldest, _ := l.all.Front().Value.(*response)
		l.forget(oldest)
		for slow := range oldest.readers {
			_ = slow.SetWriteDeadline(expiredDeadline())
		}
	}
}

func (l *sendLimiter) end(a *response, client *http.ResponseController) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(a.readers, client)
	if len(a.readers) == 0 {
		l.forget(a)
	}
}

// forget removes a response from the list and from the byte count. The caller holds l.mu.
func (l *sendLimiter) forget(a *response) {
	if a.place != nil {
		l.all.Remove(a.place)
		a.place = nil
		l.bytes -= a.body.Len()
	}
}
