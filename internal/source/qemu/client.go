package qemu

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"syscall"
	"time"
)

// A Kind is the reason why a request to a QEMU monitor failed, and the value of the label reason.
type Kind string

// The kinds of errors.
const (
	ErrBusy       Kind = "busy"        // the listen queue of the monitor's socket is full
	ErrBackingOff Kind = "backing_off" // no request was sent, because the last requests timed out
	ErrGone       Kind = "gone"        // no QEMU listens on the socket
	ErrDenied     Kind = "denied"      // no permission to connect
	ErrConnect    Kind = "connect"     // another error while connecting
	ErrNoGreeting Kind = "no_greeting" // another client uses the monitor, or QEMU hangs
	ErrTimeout    Kind = "timeout"     // no reply in time
	ErrLost       Kind = "lost"        // QEMU closed the connection
	ErrAnswer     Kind = "answer"      // the answer is not valid
	ErrCommand    Kind = "command"     // QEMU answered with an error
)

var reasons = []string{
	string(ErrBusy), string(ErrBackingOff), string(ErrGone), string(ErrDenied), string(ErrConnect),
	string(ErrNoGreeting), string(ErrTimeout), string(ErrLost), string(ErrAnswer), string(ErrCommand),
}

func (k Kind) Error() string { return "QEMU monitor: " + string(k) }

// Reason returns the value for the label reason of the error metrics.
func (k Kind) Reason() string { return string(k) }

// maxAnswerBytes limits how much one call of Query reads from a monitor. The normal amount is 2 kB.
const maxAnswerBytes = 4 << 20

// A Client reads the state of VMs from their QEMU monitors (QMP sockets). It is safe for concurrent use, but only for different monitors.
//
// A monitor serves one client at a time, and Proxmox VE needs it too: while the Client is connected, Proxmox VE cannot resume the guest.
// So the Client opens a new connection for each request, and holds it for about a millisecond.
type Client struct {
	greeting time.Duration // time limit for QEMU's greeting
	urgent   time.Duration // replaces greeting while the VM migrates, when QEMU's main loop can hang; Proxmox VE also waits 5 s
	replies  time.Duration // time limit for all replies
	startup  time.Duration // how long QEMU may still be starting after it has created its socket
}

// NewClient returns a Client with the default time limits.
func NewClient() *Client {
	return &Client{greeting: 500 * time.Millisecond, urgent: 5 * time.Second, replies: 10 * time.Second, startup: 5 * time.Minute}
}

// Query reads the state of the VM whose monitor is at path. urgent means that the VM migrates: then Query waits longer
// for the greeting.
//
// Once Query has sent a command, it waits for the reply even if ctx has ended. If it disconnected earlier, QEMU would send the reply to the
// next client, and that would make a command of Proxmox VE fail.
func (c *Client) Query(ctx context.Context, path string, urgent bool) (Sample, error) {
	socket, err := os.Stat(path)
	if err != nil {
		return Sample{}, dialError(err)
	}
	// The dial never blocks: if the listen queue of the socket is full, the kernel returns EAGAIN.
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return Sample{}, dialError(err)
	}
	defer conn.Close()
	m := monitor{conn: conn, answers: json.NewDecoder(io.LimitReader(conn, maxAnswerBytes)), canceled: ctx.Err}

	greetingLimit := c.greeting
	if urgent {
		greetingLimit = c.urgent
	}
	// The modification time of the socket is the start of QEMU. It can be in the future after the clock was set back.
	startupLeft := min(c.startup-time.Since(socket.ModTime()), c.startup)
	if err := m.waitForGreeting(ctx, greetingLimit, time.Now().Add(startupLeft)); err != nil {
		return Sample{}, err
	}

	if err := conn.SetDeadline(time.Now().Add(c.replies)); err != nil {
		return Sample{}, fmt.Errorf("%w: %w", ErrLost, err)
	}
	return m.sample(socket.ModTime())
}

func dialError(err error) error {
	kind := ErrConnect
	switch {
	case errors.Is(err, syscall.EAGAIN):
		kind = ErrBusy
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		kind = ErrGone
	case errors.Is(err, fs.ErrPermission):
		kind = ErrDenied
	}
	return fmt.Errorf("%w: %w", kind, err)
}
