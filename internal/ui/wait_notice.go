package ui

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A WaitNotice wraps the standard error of a command that only reads the cluster. When the command has printed nothing for a while, the
// notice shows what the command waits for. On a terminal that is one line, which the next output replaces. In other output it is a line
// every 30 s.
type WaitNotice struct {
	out      io.Writer
	terminal bool
	after    time.Duration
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

// NewWaitNotice returns a WaitNotice that writes to stderr. after is how long the command may print nothing before the notice appears. The
// caller must run Refresh.
func NewWaitNotice(stderr io.Writer, terminal bool, after time.Duration) *WaitNotice {
	now := time.Now()
	return &WaitNotice{out: stderr, terminal: terminal, after: after, began: now, due: now.Add(after)}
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
	n.due = now.Add(maxSilence)
}

func (n *WaitNotice) text(now time.Time) string {
	var slow []string
	for _, c := range n.calls {
		if now.Sub(c.began) >= time.Second {
			slow = append(slow, plaintext.Line(c.peer))
		}
	}
	text := "still reading after " + now.Sub(n.began).Round(time.Second).String()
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
func (n *WaitNotice) Write(b []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clear()
	if len(b) > 0 {
		n.midLine = b[len(b)-1] != '\n'
		n.due = time.Now().Add(n.after)
	}
	return n.out.Write(b)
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

// descriptor returns the file descriptor of w. If w is not a file, it returns the invalid value that a closed os.File has.
func descriptor(w io.Writer) uintptr {
	if f, ok := w.(file); ok {
		return f.Fd()
	}
	return ^uintptr(0)
}
