package privsep

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/source"
)

// maxResponse limits the size of a response, in bytes. It is a hundred times the largest measured one.
const maxResponse = 64 << 20

// A Client sends requests to the root process. It is safe for concurrent use.
type Client struct {
	conn *net.UnixConn
	gone chan struct{} // closed when the root process has ended

	mu      sync.Mutex
	last    uint32           // ID of the last request
	waiting map[uint32]*call // by ID of the request
}

// A call is a request that waits for its response. Until done is closed, only receiveAll may use its fields.
type call struct {
	response // response.value is the pointer into which the result is decoded
	err      error
	done     chan struct{}
}

type message struct {
	body []byte
	fd   int // of the file that came with it, or noFile
}

const noFile = -1

// NewClient returns a Client on conn. Its goroutine ends when conn is closed.
func NewClient(conn *net.UnixConn) *Client {
	c := &Client{conn: conn, gone: make(chan struct{}), waiting: map[uint32]*call{}}
	go c.receiveAll()
	return c
}

// Gone returns a channel that is closed when the root process has ended. The program cannot continue without it.
func (c *Client) Gone() <-chan struct{} { return c.gone }

// Close closes the socket, which ends the root process.
func (c *Client) Close() error { return c.conn.Close() }

// receiveAll passes each response to the call that waits for it.
func (c *Client) receiveAll() {
	defer close(c.gone)
	var body bytes.Reader
	decoder := gob.NewDecoder(&body)
	for {
		id, m, err := receive(c.conn)
		if err != nil {
			return
		}

		c.mu.Lock()
		waiting := c.waiting[id]
		delete(c.waiting, id)
		c.mu.Unlock()

		body.Reset(m.body)
		if waiting != nil {
			waiting.err = waiting.decode(decoder)
			if m.fd != noFile {
				waiting.file = os.NewFile(uintptr(m.fd), waiting.header.FileName)
			}
			close(waiting.done)
			continue
		}

		// The caller no longer waits for this response. Decode it anyway: gob sends each type definition only once, and later responses may
		// need one from this response.
		_ = new(response).decode(decoder)
		if m.fd != noFile {
			_ = unix.Close(m.fd)
		}
	}
}

// decode reads the header and the value. It discards the value if r.value is nil.
func (r *response) decode(decoder *gob.Decoder) error {
	if err := decoder.Decode(&r.header); err != nil || !r.header.HasValue {
		return err
	}
	return decoder.Decode(r.value)
}

// receive reads one response from conn: the ID of its request, its gob data, and the file that may come with it.
func receive(conn *net.UnixConn) (id uint32, m message, err error) {
	var head [headSize]byte
	oob := make([]byte, unix.CmsgSpace(4)) // room for one file descriptor
	n, oobn, _, _, err := conn.ReadMsgUnix(head[:], oob)
	if err == nil && n == 0 {
		err = io.EOF
	}
	if err != nil {
		return 0, m, err
	}
	if _, err := io.ReadFull(conn, head[n:]); err != nil {
		return 0, m, err
	}

	m.fd = noFile
	if oobn > 0 {
		if m.fd, err = receivedFile(oob[:oobn]); err != nil {
			return 0, m, err
		}
	}

	size := binary.BigEndian.Uint32(head[4:])
	if size > maxResponse {
		return 0, m, fmt.Errorf("the response is too large: %d bytes", size)
	}
	m.body = make([]byte, size)
	_, err = io.ReadFull(conn, m.body)
	return binary.BigEndian.Uint32(head[:]), m, err
}

// receivedFile returns the file descriptor in a control message.
func receivedFile(oob []byte) (int, error) {
	all, err := unix.ParseSocketControlMessage(oob)
	if err != nil || len(all) != 1 {
		return noFile, errors.Join(err, errors.New("expected one control message"))
	}
	fds, err := unix.ParseUnixRights(&all[0])
	if err != nil || len(fds) != 1 {
		return noFile, errors.Join(err, errors.New("expected one file"))
	}
	unix.CloseOnExec(fds[0])
	if err := unix.SetNonblock(fds[0], true); err != nil { // so that deadlines work on it
		return noFile, err
	}
	return fds[0], nil
}

// errGone is the error of each request after the end of the root process.
var errGone = errors.New("the root process of the exporter has ended")

// send sends a request and waits for the response. It returns nil if the response has been stored in pending.
func (c *Client) send(ctx context.Context, r Request, pending *call) error {
	c.mu.Lock()
	c.last++
	id := c.last
	c.waiting[id] = pending

	var b [requestSize]byte
	binary.BigEndian.PutUint32(b[:], id)
	b[4] = byte(r)
	// The write only blocks if the root process has stopped reading, so a timeout is treated as the end of that process.
	_ = c.conn.SetWriteDeadline(time.Now().Add(time.Second))
	_, err := c.conn.Write(b[:])
	c.mu.Unlock()
	if err != nil {
		return errors.Join(errGone, c.conn.Close())
	}

	select {
	case <-pending.done:
		return nil
	case <-c.gone:
		return errGone
	case <-ctx.Done():
	}

	// ctx has ended. Withdraw the call, unless receiveAll has already taken it.
	c.mu.Lock()
	_, stillWaiting := c.waiting[id]
	delete(c.waiting, id)
	c.mu.Unlock()
	if stillWaiting {
		return ctx.Err()
	}
	<-pending.done // receiveAll is decoding into the caller's value, so wait for it
	return nil
}

// Call returns the response to r and the status of the source. With an *Error, the value may be incomplete.
func Call[T any](ctx context.Context, c *Client, r Request) (v T, s source.Status, err error) {
	pending := &call{response: response{value: &v}, done: make(chan struct{})}
	if err := c.send(ctx, r, pending); err != nil {
		return v, s, err
	}
	if f, ok := any(&v).(**os.File); ok { // T is *os.File: the value came as a file descriptor, not through gob
		*f = pending.file
	}
	if pending.err != nil {
		return v, s, fmt.Errorf("read the response of the root process: %w", pending.err)
	}
	h := pending.header
	if h.Failed {
		err = &Error{h.Text, h.Reason}
	}
	return v, h.Status, err
}

// A Remote is a source in the root process. It is safe for concurrent use.
type Remote[T any] struct {
	client  *Client
	request Request
	stats   *source.Stats
	calls   *source.Flight[T]

	mu     sync.Mutex
	status source.Status
	last   T // value of the last response
}

// NewRemote returns the source that the request r reads. name is used in errors and metrics.
func NewRemote[T any](c *Client, name string, r Request) *Remote[T] {
	stats := source.NewStats(name, nil)
	return &Remote[T]{client: c, request: r, stats: stats, status: stats.Status(), calls: source.NewFlight[T](stats, responseTimeout)}
}

// Read returns the current value of the source. Calls at the same time share the value, so it must not be changed. If
// the root process does not answer, it returns an error and the zero value.
func (r *Remote[T]) Read(ctx context.Context) (T, error) {
	return r.calls.Do(ctx, func() (T, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), responseTimeout)
		defer cancel()
		v, s, err := Call[T](ctx, r.client, r.request)
		if s.Name != "" { // a status without a name means that no status was received
			r.mu.Lock()
			defer r.mu.Unlock()
			r.status = s
			r.last = v
		}
		return v, err
	})
}

// ReadOrLast is like Read, but with an error it returns the value of the last response instead. It is for sources with counters or past
// events, because these stay valid. After an error, the caller must ignore all other parts of the value.
func (r *Remote[T]) ReadOrLast(ctx context.Context) (T, error) {
	v, err := r.Read(ctx)
	if err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		v = r.last
	}
	return v, err
}

// Status returns the status that the root process last reported for the source. The source is down while a request is stuck.
func (r *Remote[T]) Status() source.Status {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.status
	if stuck := r.stats.Status().Stuck; stuck > 0 { // the root process does not answer
		s.Up = false
		s.Stuck = max(s.Stuck, stuck)
	}
	return s
}
