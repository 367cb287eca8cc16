package ui

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Printer writes events for people. On a terminal, the last line shows the current state and is overwritten.
type Printer struct {
	Out      io.Writer
	Terminal bool // Out is a terminal
	Verbose  bool // also write tasks and progress as lines
	Percent  bool // begin lines with the percentage of the run

	mu            sync.Mutex
	hasStatusLine bool      // the last line of the terminal is temporary, and will be overwritten
	lastEvent     Event     // describes what runs at the moment
	lastEventAt   time.Time // zero if nothing runs
	lastLineAt    time.Time // of the last permanent line

	migrations []shownMigration
	hasBars    bool // the progress bars of the migrations are on the terminal
}

// eraseLine moves the cursor of a terminal to the beginning of its line, and erases the line.
const eraseLine = "\r\x1b[K"

// maxSilence applies if the output is not a terminal. If no line was written for this long, the Printer writes the current state.
const maxSilence = 30 * time.Second

// Refresh updates the time in the last line until ctx ends.
func (p *Printer) Refresh(ctx context.Context) { eachSecond(ctx, p.refresh) }

func eachSecond(ctx context.Context, do func(now time.Time)) {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-t.C:
			do(now)
		}
	}
}

func (p *Printer) refresh(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dropOldMigrations(now)
	isDue := p.Terminal || now.Sub(p.lastLineAt) >= maxSilence
	if p.lastEventAt.IsZero() || !isDue {
		return
	}
	text := p.statusLine(now)
	if p.Terminal {
		p.overwrite(text)
		return
	}
	p.write(text + "\n")
	p.lastLineAt = now
}

// statusLine returns the line for the last event, with the elapsed time brought up to date. It returns "" if nothing runs.
func (p *Printer) statusLine(now time.Time) string {
	if p.lastEventAt.IsZero() {
		return ""
	}
	e := p.lastEvent
	e.Seconds += now.Sub(p.lastEventAt).Seconds()
	text, _ := p.line(e)
	return text
}

// Print writes an event.
func (p *Printer) Print(e Event) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if e.Migration != nil {
		p.printMigration(e)
		return
	}

	text, temporary := p.line(e)
	switch e.Event {
	case EventStart, EventChange, EventTask, EventProgress:
		p.lastEvent = e
		p.lastEventAt = time.Now()
	case EventDone, EventError, EventEnd:
		p.lastEventAt = time.Time{}
		p.migrations = nil
	}

	switch {
	case text == "":
	case temporary && p.Terminal:
		p.overwrite(text)
	case temporary && !p.Verbose:
	default:
		p.clear()
		p.write(text + "\n")
		p.lastLineAt = time.Now()
	}
}

func (p *Printer) overwrite(text string) {
	p.drawMigrations()
	p.write(eraseLine + text)
	p.hasStatusLine = true
}

func (p *Printer) clear() {
	p.eraseMigrations()
	if p.hasStatusLine {
		p.write(eraseLine)
		p.hasStatusLine = false
	}
}

// write ignores errors: progress is not important enough to stop a run.
func (p *Printer) write(s string) { _, _ = io.WriteString(p.Out, s) }

// line returns the text for an event. temporary is true if the text is outdated by the next event, so that it may be overwritten.
func (p *Printer) line(e Event) (text string, temporary bool) {
	e = e.plain()
	who := cmp.Or(strings.TrimSpace(e.Step+" "+e.Node), "cluster")
	head := who
	if p.Percent {
		head = fmt.Sprintf("[%3d%%] %s", e.Pct, who)
	}

	took := time.Duration(e.Seconds * float64(time.Second)).Round(time.Second)
	timed := head
	if took > 0 {
		timed += " " + took.String()
	}

	switch e.Event {
	case EventStart:
		return timed + ": checking", true
	case EventChange:
		return timed + ": " + strings.TrimPrefix(e.Text, e.Node+": "), false
	case EventTask:
		what := e.UPID
		if t, err := pve.ParseUPID(what); err == nil && !p.Verbose {
			what = strings.TrimSpace(string(t.Type) + " " + t.ID)
		}
		return fmt.Sprintf("%s %s: task %s", head, took, what), true
	case EventProgress:
		return fmt.Sprintf("%s %s: %s", head, took, e.Text), true
	case EventWarning:
		return strings.Join(append([]string{head + ": WARNING: " + e.Text}, e.Log...), "\n    "), false
	case EventRetry:
		return head + ": " + e.Text + "; retrying", false
	case EventDone:
		return strings.TrimSpace(fmt.Sprintf("%s: done in %s %s", head, took, e.Text)), e.Text == ""
	case EventSkip:
		return who + ": " + e.Text, true // the summary lists all skipped steps
	case EventError:
		// The line begins with the step and the node, so the text need not repeat them.
		text := strings.TrimPrefix(e.Text, e.Node+": ")
		text = strings.TrimPrefix(text, fmt.Sprintf("step %s: ", e.Step))
		return strings.Join(append([]string{who + ": FAILED: " + text}, e.Log...), "\n    "), false
	}
	return "", true
}

// plain returns the event without control characters. Only the text of an error keeps its lines.
func (e Event) plain() Event {
	e.Step = plaintext.Line(e.Step)
	e.Node = plaintext.Line(e.Node)
	e.UPID = plaintext.Line(e.UPID)
	if e.Event == EventError {
		e.Text = plaintext.Lines(e.Text)
	} else {
		e.Text = plaintext.Line(e.Text)
	}
	e.Log = slices.Clone(e.Log)
	for i, line := range e.Log {
		e.Log[i] = plaintext.Line(line)
	}
	return e
}

// Close erases the temporary status line and the progress bars from the terminal.
func (p *Printer) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
}
