package qemu

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// A monitor is one connection to a QEMU monitor.
//
// SocketMonitor of go-qemu is not used, because it has no time limits. It would also accept a reply that is meant for an earlier client,
// which QEMU sends if that client has disconnected too soon.
type monitor struct {
	conn     *net.UnixConn
	answers  *json.Decoder
	canceled func() error // returns an error once no further command may be sent
	id       []byte       // the ID of all commands on this connection, as JSON; one is enough, as they never overlap
	sent     bytes.Buffer // the buffer for a command, reused for each one
	received message      // the last message; its buffers are reused for the next one
}

// A message is what QEMU sends: its greeting, an event or a reply.
type message struct {
	QMP    *struct{} // set only in the greeting
	ID     json.RawMessage
	Return json.RawMessage
	Error  *struct{ Desc string }
}

// receive returns the next message, which is valid until the next call.
func (m *monitor) receive() (message, error) {
	m.received = message{ID: m.received.ID[:0], Return: m.received.Return[:0]}
	err := m.answers.Decode(&m.received)
	if err == nil {
		return m.received, nil
	}
	_, syntax := errors.AsType[*json.SyntaxError](err)
	_, wrongType := errors.AsType[*json.UnmarshalTypeError](err)
	if syntax || wrongType {
		return message{}, fmt.Errorf("%w: %w", ErrAnswer, err)
	}
	return message{}, fmt.Errorf("%w: %w", ErrLost, err)
}

// waitForGreeting waits for QEMU's greeting, which shows that the monitor now serves this connection. Nothing may be sent earlier,
// because QEMU would execute it later even if this client has left by then.
//
// Normally the wait ends after limit, because it does no harm to disconnect before the greeting. But QEMU 7.2 can crash if a client
// disconnects while QEMU is starting. So the wait lasts at least until startupEnd, the time by which QEMU should have started.
func (m *monitor) waitForGreeting(ctx context.Context, limit time.Duration, startupEnd time.Time) error {
	// After limit, the deadline is set to startupEnd. If that is in the past, the read fails at once.
	deadlineSet := make(chan struct{})
	limitTimer := time.AfterFunc(limit, func() {
		_ = m.conn.SetDeadline(startupEnd)
		close(deadlineSet)
	})
	stopCloseOnCancel := context.AfterFunc(ctx, func() { m.conn.Close() })

	for {
		next, err := m.receive()
		if err == nil && next.QMP == nil {
			continue // no greeting, but the reply to an earlier client that left before it arrived
		}

		if !limitTimer.Stop() {
			<-deadlineSet // wait for the timer's function, which must not overwrite the deadline that the caller sets next
		}
		if !stopCloseOnCancel() {
			return ctx.Err() // ctx has ended, and the connection is closed
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return ErrNoGreeting
		}
		return err
	}
}

// sample reads the state of the VM. QEMU must have sent its greeting before. started is when QEMU created its socket.
func (m *monitor) sample(started time.Time) (Sample, error) {
	m.id = []byte(`"` + rand.Text() + `"`)
	if _, err := m.execute([]byte(`{"execute":"qmp_capabilities"}`)); err != nil {
		return Sample{}, commandError("qmp_capabilities", err)
	}
	migration, err := m.queryMigrate()
	if err != nil {
		return Sample{}, commandError("query-migrate", err)
	}
	at := time.Now()
	status, err := m.queryStatus()
	if err != nil {
		return Sample{}, commandError("query-status", err)
	}
	return Sample{At: at, VMState: status, Migration: migration, Started: started}, nil
}

// queryStatus sends query-status and returns the state of the VM. It does not use go-qemu, which fails for a state that it does not know,
// and for a wrong value in any other field.
func (m *monitor) queryStatus() (string, error) {
	result, err := m.execute([]byte(`{"execute":"query-status"}`))
	if err != nil {
		return "", err
	}
	var reply struct{ Status string }
	if json.Unmarshal(result, &reply) != nil || reply.Status == "" {
		return "", fmt.Errorf("no status in %.100s", result)
	}
	return reply.Status, nil
}

// queryMigrate sends query-migrate. It does not use go-qemu, which fails for the statuses of newer QEMU versions, such as
// postcopy-paused.
func (m *monitor) queryMigrate() (Migration, error) {
	result, err := m.execute([]byte(`{"execute":"query-migrate"}`))
	if err != nil {
		return Migration{}, err
	}
	var migration Migration
	err = json.Unmarshal(result, &migration)
	return migration, err
}

// commandError adds the name of the command to err. An error that has no Kind and is not from the context comes from decoding the reply,
// so it gets the Kind ErrAnswer.
func commandError(name string, err error) error {
	_, hasKind := errors.AsType[Kind](err)
	if hasKind || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s: %w", name, err)
	}
	return fmt.Errorf("%s: %w: %w", name, ErrAnswer, err)
}

// execute sends a command, which is a JSON object, and returns its result. It adds an ID to recognize the reply.
func (m *monitor) execute(command []byte) (json.RawMessage, error) {
	if err := m.canceled(); err != nil {
		return nil, err
	}

	m.sent.WriteString(`{"id":`)
	m.sent.Write(m.id)
	m.sent.WriteByte(',')
	m.sent.Write(command[1:]) // without its opening brace
	m.sent.WriteByte('\n')
	if _, err := m.sent.WriteTo(m.conn); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLost, err)
	}

	for {
		reply, err := m.receive()
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil, fmt.Errorf("%w: no reply", ErrTimeout)
		case err != nil:
			return nil, err
		case !bytes.Equal(reply.ID, m.id): // an event, or a reply to another client
			continue
		case reply.Error != nil:
			return nil, fmt.Errorf("%w: %s", ErrCommand, reply.Error.Desc)
		}
		return reply.Return, nil
	}
}
