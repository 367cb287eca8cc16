package operation

import (
	"time"

	"github.com/quorate/quorate/internal/ui"
)

// A Reporter sends the progress of a change as events. Its methods are safe for concurrent use.
type Reporter struct {
	Send func(ui.Event)
	Keep func(name string, data []byte) error // saves a backup copy of data before it is changed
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

// Warning reports a problem that does not stop the operation. For a task that has succeeded with warnings, upid is the task and log has
// the lines with these warnings. Both can be empty.
func (r Reporter) Warning(node, upid, text string, log []string) {
	r.Send(ui.Event{Event: ui.EventWarning, Node: node, UPID: upid, Text: text, Log: log})
}

// An EventLog sends the events of one operation.
type EventLog struct {
	Reporter
	c       *Cluster
	step    string
	began   time.Time
	Percent int // how much of the operation is done; each event gets this value
}

// Log returns a new EventLog. Its events have step as their Step, and their Seconds count from this call.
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

// Change reports a change that the operation is about to make on a node.
func (l *EventLog) Change(node, text string) {
	l.send(ui.Event{Event: ui.EventChange, Node: node, Text: text})
}

// ShownIn returns a copy of the cluster whose waits send their progress to log, as events of node.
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
