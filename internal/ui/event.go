package ui

import (
	"io"
	"time"

	"github.com/quorate/quorate/internal/pve/migration"
)

// The values of Event.Event.
const (
	EventStart    = "start"    // a step starts
	EventChange   = "change"   // a change starts
	EventTask     = "task"     // a task of Proxmox VE was started
	EventProgress = "progress" // the state of a change or a wait
	EventWarning  = "warning"  // a task was successful, with warnings
	EventRetry    = "retry"    // a step failed and is repeated
	EventDone     = "done"     // a step is complete
	EventSkip     = "skip"     // a step is not run, because a step that it needs failed
	EventError    = "error"    // a step failed
	EventEnd      = "end"      // the run has ended
)

// An Event is a line in the record of a run.
type Event struct {
	Time    time.Time `json:"ts"`
	Step    string    `json:"step,omitempty"`
	Node    string    `json:"node,omitempty"`
	Event   string    `json:"event"`
	Path    string    `json:"path,omitempty"`
	UPID    string    `json:"upid,omitempty"`
	Text    string    `json:"text,omitempty"`
	Log     []string  `json:"log,omitempty"`
	Seconds float64   `json:"seconds,omitempty"` // since the step started
	Pct     int       `json:"pct"`               // the percentage of the run that is done

	// Migration is set in an EventProgress about one migration. Text then has the same progress as a sentence.
	Migration *migration.Progress `json:"migration,omitempty"`

	// IfLost says what to do if the node that runs the operation is lost after this event.
	IfLost string `json:"ifLost,omitempty"`
}

// WriteEvent writes an event as one line of JSON. If w is from Redactor.Writer, secrets are removed before the event is encoded.
func WriteEvent(w io.Writer, e Event) error {
	if clean, ok := w.(*cleanWriter); ok {
		return clean.writeEvent(e)
	}
	return WriteJSONLine(w, e)
}

// JSONLines returns a function that calls WriteEvent.
func JSONLines(w io.Writer) func(Event) {
	return func(e Event) { _ = WriteEvent(w, e) } // the program that reads w may have closed it
}

// WaitEvents returns a function that sends each state of a wait as an event. The first event of a wait is an EventRetry, so that a Printer
// writes it as a permanent line. The later ones are EventProgress, which a Printer overwrites. A new wait begins when the argument what
// changes.
func WaitEvents(send func(Event)) func(what, state string) {
	last := ""
	return func(what, state string) {
		e := Event{Event: EventProgress, Text: what + ": " + state}
		if what != last {
			e.Event = EventRetry
			last = what
		}
		send(e)
	}
}
