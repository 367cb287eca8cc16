package operation

import (
	"time"

	"github.com/quorate/quorate/internal/ui"
)

// A Reporter makes events from the progress of a change. Its methods can be called at the same time.
type Reporter struct {
	Send func(ui.Event)
	Keep func(name string, data []byte) // saves data before it is changed
}

// Task reports a task of Proxmox VE that runs.
func (r Reporter) Task(node, upid string) {
	r.Send(ui.Event{Event: ui.EventTask, Node: node, UPID: upid})
}

// Progress reports the current state of a change or a wait.
func (r Reporter) Progress(node, text string) {
	r.Send(ui.Event{Event: ui.EventProgress, Node: node, Text: text})
}

// ShowWait returns the function with which a wait.Poll reports its state.
func (r Reporter) ShowWait(node string) func(line string) {
	return func(line string) {
		if r.Send != nil {
			r.Progress(node, line)
		}
	}
}

// Warning reports a task that was successful, but has warnings. log contains them.
func (r Reporter) Warning(node, upid, text string, log []string) {
	r.Send(ui.Event{Event: ui.EventWarning, Node: node, UPID: upid, Text: text, Log: log})
}

// An EventLog sends the events of one operation.
type EventLog struct {
	Reporter
	c       *Cluster
	step    string
	began   time.Time
	Percent int // of the operation that is done
}

// Log returns the log of an operation. Its times count from now.
func (c *Cluster) Log(step string) *EventLog {
	l := &EventLog{c: c, step: step, began: c.Clock.Now()}
	l.Send = l.send
	return l
}

func (l *EventLog) send(e ui.Event) {
	if l.c.OnEvent != nil {
		now := l.c.Clock.Now()
		e.Time = now
		e.Step = l.step
		e.Seconds = now.Sub(l.began).Seconds()
		e.Pct = l.Percent
		l.c.OnEvent(e)
	}
}

// Change announces a change.
func (l *EventLog) Change(node, text string) {
	l.send(ui.Event{Event: ui.EventChange, Node: node, Text: text})
}

// ShownIn returns a copy of the cluster that shows its waits in the log of an operation.
func (c *Cluster) ShownIn(log *EventLog, node string) *Cluster {
	shown := *c
	shown.show = log.ShowWait(node)
	return &shown
}

// showWait returns a function that reports the progress of a wait. It uses the log given to ShownIn, or else a new log.
func (c *Cluster) showWait() func(line string) {
	if c.show != nil {
		return c.show
	}
	return c.Log("cluster").ShowWait("")
}
