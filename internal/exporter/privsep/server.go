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

const (
	requestSize = 5 // bytes of a request: an ID of 4 bytes, which the response repeats, and the Request
	headSize    = 8 // bytes before each response: the ID and the length of the rest, 4 bytes each

	// responseTimeout is the time limit for a response. Each source has a shorter limit.
	responseTimeout = 10 * time.Second
	// maxRequests limits the requests that are handled at the same time. In normal use, the exporter stays below it.
	maxRequests = 32
)

// Serve handles the requests from conn until conn is closed, ctx ends, or it receives invalid data.
func Serve(ctx context.Context, conn *net.UnixConn, handlers map[Request]Handler) error {
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stopClosing := context.AfterFunc(ctx, func() { _ = conn.Close() }) // closing conn interrupts the read below
	defer stopClosing()

	responses := newSender(conn)
	slots := make(chan struct{}, maxRequests)
	var request [requestSize]byte
	for {
		if _, err := io.ReadFull(conn, request[:]); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, unix.ECONNRESET) || ctx.Err() != nil {
				return nil
			}
			return fmt.Errorf("read a request: %w", err)
		}

		handler, ok := handlers[Request(request[4])]
		if !ok {
			return fmt.Errorf("there is no request %d", request[4])
		}

		id := binary.BigEndian.Uint32(request[:])
		slots <- struct{}{}
		go func() { // ends at the time limit of its source, or with the process
			defer func() { <-slots }()
			if responses.send(id, handler.response(ctx)) != nil {
				cancel() // the other process has ended
			}
		}()
	}
}

type response struct {
	header header
	value  any      // nil if there is none
	file   *os.File // nil if there is none
}

func (h Handler) response(ctx context.Context) response {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	v, err := source.Protect(func() (any, error) { return h.Read(ctx) })
	head := header{Failed: err != nil}
	if err != nil {
		head.Text = err.Error()
		head.Reason = source.Reason(err)
	}
	if h.Status != nil {
		head.Status = h.Status()
	}
	if file, is := v.(*os.File); is {
		if file != nil {
			head.FileName = file.Name()
		}
		return response{header: head, file: file}
	}
	return response{header: head, value: v}
}

// A sender writes all responses as one gob stream, so that each type is described and compiled only once.
type sender struct {
	conn *net.UnixConn

	mu      sync.Mutex
	message bytes.Buffer
	encoder *gob.Encoder // writes to message
}

func newSender(conn *net.UnixConn) *sender {
	s := &sender{conn: conn}
	s.encoder = gob.NewEncoder(&s.message)
	return s
}

// send writes a response, and closes its file.
func (s *sender) send(id uint32, r response) error {
	if r.file != nil {
		defer r.file.Close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.message.Reset()
	s.message.Write(make([]byte, headSize)) // room for the head, which writeMessage fills in
	r.header.HasValue = r.value != nil
	if err := s.encoder.Encode(r.header); err != nil {
		panic(err) // cannot happen: gob can encode all fields of header
	}
	if r.value != nil {
		_ = s.encoder.Encode(r.value) // if this fails, the value is missing and the client reports that
	}
	return writeMessage(s.conn, id, s.message.Bytes(), r.file)
}

// writeMessage fills in the first headSize bytes of message, and sends the message with an optional file. The head and the body go in one
// write, because each write wakes the other process.
func writeMessage(conn *net.UnixConn, id uint32, message []byte, file *os.File) error {
	binary.BigEndian.PutUint32(message, id)
	binary.BigEndian.PutUint32(message[4:], uint32(len(message)-headSize))
	var rights []byte
	if file != nil {
		rights = unix.UnixRights(int(file.Fd())) // the file descriptor arrives with the first byte
	}
	n, _, err := conn.WriteMsgUnix(message, rights, nil)
	if err == nil && n < len(message) { // the socket was full
		_, err = conn.Write(message[n:])
	}
	return err
}
