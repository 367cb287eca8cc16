package engine

import (
	"io"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
)

// An Event is a line in the record of a run.
type Event = ui.Event

// The values of Event.Event.
const (
	EventStart    = ui.EventStart    // a step starts
	EventChange   = ui.EventChange   // a change starts
	EventTask     = ui.EventTask     // a task of Proxmox VE was started
	EventProgress = ui.EventProgress // the state of a change or a wait
	EventWarning  = ui.EventWarning  // a task was successful, with warnings
	EventRetry    = ui.EventRetry    // a step failed and is repeated
	EventDone     = ui.EventDone     // a step is complete
	EventSkip     = ui.EventSkip     // a step is not run, because a step that it needs failed
	EventError    = ui.EventError    // a step failed
	EventEnd      = ui.EventEnd      // the run has ended
)

// A Redactor removes secrets from everything that is shown or saved.
type Redactor = ui.Redactor

// A Printer writes events for people.
type Printer = ui.Printer

// JSONLines returns a function that writes events, one JSON object in each line.
func JSONLines(w io.Writer) func(Event) { return ui.JSONLines(w) }

// WaitEvents returns a function that sends the states of a wait as events. On a terminal, the first state of each wait stays on the screen.
func WaitEvents(send func(Event)) func(what, state string) { return ui.WaitEvents(send) }

// WriteJSON writes a value as indented JSON.
func WriteJSON(w io.Writer, v any) error { return ui.WriteJSON(w, v) }

// Count returns a number of things: "1 change", "2 changes".
func Count(n int, thing string) string { return human.Count(n, thing) }
