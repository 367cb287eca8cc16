package ui

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A WaitNotice wraps the standard error of a command. When the command has printed nothing for a while, the notice shows what the command
// waits for. On a terminal that is one line, which the next output replaces. In other output it is a line that is repeated.
type WaitNotice struct {
	out      io.Writer
	terminal bool
	activity string
	after    time.Duration
	repeat   time.Duration // if out is no terminal
	began    time.Time

	mu      sync.Mutex
	due     time.Time // of the next notice
	calls   []*pendingCall
	shown   bool // the last line is a notice
	midLine bool // the command has left a line unfinished, such as a question; a notice would overwrite it
	ended   bool
}

type pendingCall struct {
	peer  string
	began time.Time
}

// NewWaitNotice returns a WaitNotice for a command that only reads the cluster. after is how long the command may print nothing before the
// notice appears. The caller must run Refresh.
func NewWaitNotice(stderr io.Writer, terminal bool, after time.Duration) *WaitNotice {
	now := time.Now()
	return &WaitNotice{out: stderr, terminal: terminal, activity: "reading", after: after, repeat: maxSilence, began: now, due: now.Add(after)}
}

// NewWorkNotice returns a WaitNotice for a command that also makes changes, and that is never silent for much longer than after.
func NewWorkNotice(stderr io.Writer, terminal bool, after time.Duration) *WaitNotice {
	n := NewWaitNotice(stderr, terminal, after)
	n.activity = "working"
	n.repeat = after
	return n
}

// Refresh shows the notice until ctx ends, and then removes it.
func (n *WaitNotice) Refresh(ctx context.Context) {
	eachSecond(ctx, n.refresh)
	n.end()
}

func (n *WaitNotice) refresh(now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ended || n.midLine || now.Before(n.due) {
		return
	}
	if n.terminal {
		fmt.Fprint(n.out, eraseLine+n.text(now))
		n.shown = true
		return
	}
	fmt.Fprintln(n.out, n.text(now))
	n.due = now.Add(n.repeat)
}

func (n *WaitNotice) text(now time.Time) string {
	var slow []string
	for _, c := range n.calls {
		if now.Sub(c.began) >= time.Second {
			slow = append(slow, plaintext.Line(c.peer))
		}
	}
	text := "still " + n.activity + " after " + now.Sub(n.began).Round(time.Second).String()
	if slow == nil {
		return text
	}
	slices.Sort(slow)
	return text + ": waiting for " + human.ShortList(slices.Compact(slow))
}

// Call records that a request to a peer has begun. The notice names the peer until done is called.
func (n *WaitNotice) Call(peer string) (done func()) {
	call := &pendingCall{peer, time.Now()}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls = append(n.calls, call)
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.calls = slices.DeleteFunc(n.calls, func(c *pendingCall) bool { return c == call })
	}
}

// Write removes the notice, and writes to the standard error.
func (n *WaitNotice) Write(b []byte) (int, error) { return n.write(n.out, b) }

func (n *WaitNotice) write(to io.Writer, b []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clear()
	if len(b) > 0 {
		n.midLine = b[len(b)-1] != '\n' && !bytes.HasSuffix(b, []byte(eraseLine))
		n.due = time.Now().Add(n.after)
	}
	return to.Write(b)
}

// Answered records that the user has answered a question. The Enter key has ended its line, so notices can appear again.
func (n *WaitNotice) Answered() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.midLine = false
}

// Fd returns the descriptor of the standard error.
func (n *WaitNotice) Fd() uintptr { return descriptor(n.out) }

func (n *WaitNotice) clear() {
	if n.shown {
		fmt.Fprint(n.out, eraseLine)
		n.shown = false
	}
}

func (n *WaitNotice) end() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clear()
	n.ended = true
}

// Result returns a writer for the standard output. Its first write ends the notice, because a program such as less may then own the terminal.
func (n *WaitNotice) Result(stdout io.Writer) io.Writer { return resultWriter{n, stdout} }

type resultWriter struct {
	notice *WaitNotice
	out    io.Writer
}

func (r resultWriter) Fd() uintptr { return descriptor(r.out) }

func (r resultWriter) Write(b []byte) (int, error) {
	r.notice.end()
	return r.out.Write(b)
}

// Beside returns a writer for a standard output that the command writes piece by piece. The notice continues between the pieces.
func (n *WaitNotice) Beside(stdout io.Writer) io.Writer { return besideWriter{n, stdout} }

type besideWriter struct {
	notice *WaitNotice
	out    io.Writer
}

func (w besideWriter) Fd() uintptr { return descriptor(w.out) }

func (w besideWriter) Write(b []byte) (int, error) { return w.notice.write(w.out, b) }

// descriptor returns the file descriptor of w. If w is not a file, it returns the invalid value that a closed os.File has.
func descriptor(w io.Writer) uintptr {
	if f, ok := w.(file); ok {
		return f.Fd()
	}
	return ^uintptr(0)
}
