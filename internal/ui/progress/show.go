package progress

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// A State says whether an operation runs.
type State string

// The states of an operation.
const (
	Running   State = "running"
	Rebooting State = "rebooting" // the operation's node reboots, and the operation continues afterwards
	Silent    State = "silent"    // the operation has not ended, but its record is older than Silence
	Starting  State = "starting"  // the cluster starts after a shutdown; see ShowStart
	Failed    State = "failed"
	Done      State = "done"
)

// State returns the state of the operation. now must be by the clock of the nodes, as the times in the record are.
func (r Record) State(now time.Time) State {
	switch {
	case r.Ended && r.Exit == 0:
		return Done
	case r.Ended:
		return Failed
	case now.Before(r.Back):
		return Rebooting
	// A record that is far in the future, as after a change of the clock, does not prove that the operation runs either.
	case now.Sub(r.Alive).Abs() > Silence:
		return Silent
	}
	return Running
}

// An Operation is a record as people see it.
type Operation struct {
	Command string    `json:"command"`
	State   State     `json:"state"`
	Host    string    `json:"host"`
	Unit    string    `json:"unit,omitempty"`
	Began   time.Time `json:"began,omitzero"`
	Wait    *Wait     `json:"wait,omitempty"`
	Text    string    `json:"text"`              // a sentence with the command and the state
	Details []string  `json:"details,omitempty"` // what it waits for, and what people can do
}

// Troubled reports whether the operation needs a person.
func (o Operation) Troubled() bool { return o.State == Silent || o.State == Failed }

// resultRetention is how long the result of an operation is shown if nobody has read it.
const resultRetention = 24 * time.Hour

const stopCommand = "`quorate operation stop`"

// Show returns the operations that have not ended, and recent unread results. Times are in the zone of now.
func Show(records []Record, now time.Time) []Operation {
	var all []Operation
	for _, r := range records {
		isRecentAndUnread := !r.Seen && now.Sub(r.Alive) < resultRetention
		if !r.Ended || isRecentAndUnread {
			all = append(all, r.show(now))
		}
	}
	return all
}

func (r Record) show(now time.Time) Operation {
	o := Operation{Command: r.Command, State: r.State(now), Host: r.Host, Unit: r.Unit, Began: r.Began}
	name := "`quorate " + r.Command + "`"
	add := func(format string, args ...any) { o.Details = append(o.Details, fmt.Sprintf(format, args...)) }

	switch o.State {
	case Running:
		o.Text = fmt.Sprintf("%s runs on %s since %s", name, r.Host, human.ExactClock(r.Began, now))
		o.Wait = r.Wait
	case Rebooting:
		o.Text = fmt.Sprintf("%s is paused while %s reboots", name, r.Host)
		o.Wait = &Wait{For: r.Host + " to boot", Until: r.Back}
	case Silent:
		o.Text = fmt.Sprintf("%s on %s is not finished, and has not reported since %s", name, r.Host, human.ExactClock(r.Alive, now))
	case Failed:
		o.Text = fmt.Sprintf("%s on %s ended at %s with exit code %d", name, r.Host, human.ExactClock(r.Alive, now), r.Exit)
	case Done:
		o.Text = fmt.Sprintf("%s on %s finished at %s", name, r.Host, human.ExactClock(r.Alive, now))
	}

	if r.Step != "" && !r.Ended {
		add("last step: %s", r.Step)
	}
	for line := range strings.Lines(r.Error) {
		add("%s", strings.TrimSpace(line))
	}

	switch {
	case o.Wait != nil && o.Wait.Until.IsZero():
		add("waits for %s, without a time limit", o.Wait.For)
	case o.Wait != nil:
		left := max(o.Wait.Until.Sub(now), 0)
		add("waits for %s, until %s at most (%s left)", o.Wait.For, human.ExactClock(o.Wait.Until, now), human.Duration(left))
	}

	switch {
	case o.Wait != nil:
		add("to end the wait: %s", cmp.Or(o.Wait.End, stopCommand+" stops the operation"))
	case o.State == Running:
		add("to stop it: %s", stopCommand)
	case o.State == Silent && r.Kind == Shutdown:
		// This is also the normal end of a shutdown, and the same command would switch a booted node off again.
		add("a shutdown and the start after it cannot report without quorum")
		add("to start the cluster, switch on all nodes; if they were not off, run `quorate shutdown --undo`")
		add("to switch off the nodes that are on, run `quorate shutdown`")
	case o.State == Silent:
		add("it was killed or hangs, or %s is off or has no quorum", r.Host)
		add("to continue, run the command again; to give it up, run %s", stopCommand)
	case r.Unit != "":
		add("`quorate operation follow` shows the result")
	default:
		add("%s removes these lines", stopCommand)
	}
	return o
}
