package shutdown

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A ShutdownReport is the result or the plan of a Shutdown.
type ShutdownReport struct {
	Cluster string             `json:"cluster"`
	Planned bool               `json:"planned"` // the report is a plan, and nothing was changed
	Guests  []Guest            `json:"guests"`  // in the order in which they stop
	Tasks   []string           `json:"tasks,omitempty"`
	Flags   []string           `json:"osdFlags,omitempty"`
	Nodes   []string           `json:"nodes"` // in the order in which they go off
	AtMost  *operation.Seconds `json:"atMostSeconds"`
	Within  *operation.Seconds `json:"withinSeconds,omitempty"`
	// Share says how much of their timeouts the guests get within the time limit, from 0 to 1. It is the time available for the
	// guests, divided by the time that they need if each one uses its whole timeout.
	Share     float64            `json:"guestTimeShare"`
	AtOnce    bool               `json:"allAtOnce,omitempty"` // there is no time for the startup order
	Cancelled []string           `json:"cancelledTasks,omitempty"`
	Forced    []string           `json:"forcedGuests,omitempty"`     // guests that were stopped by force
	Unstopped []string           `json:"guestsNotStopped,omitempty"` // guests that may still run when their nodes go off
	StayOn    []string           `json:"nodesThatStayOn,omitempty"`
	Warnings  []string           `json:"warnings,omitempty"`
	Duration  *operation.Seconds `json:"durationSeconds,omitempty"`

	usesHA   bool
	taskTime time.Duration // how long the shutdown waits for Tasks, before it cancels them
	problems []cluster.Problem
}

// ShownProblems returns the problems of the cluster that are among the warnings of a plan.
func ShownProblems(plan *ShutdownReport) []cluster.Problem { return plan.problems }

// fill writes the plan into the report: the guests, tasks, flags and nodes, and the time that they get.
func (r *ShutdownReport) fill(v *shutdownRun, wanted request) {
	r.Guests = slices.DeleteFunc(slices.Clone(v.running), func(g Guest) bool { return v.backupOnly[g.VMID] })
	r.Flags = v.flagsToSet()
	r.Nodes = v.offOrder(wanted.Stay)
	r.StayOn = wanted.Stay
	r.usesHA = v.usesHA() && v.quorate()
	r.Share = 1

	for _, t := range v.busyTasks() {
		r.Tasks = append(r.Tasks, t.String())
	}
	r.taskTime = taskTimeout
	if wanted.Within > 0 {
		r.taskTime = v.taskTime(wanted.Within - powerOffReserve(wanted.Within))
	}
	r.AtMost = operation.SecondsOf(r.sumOfLimits())

	if wanted.Within == 0 {
		return
	}
	r.Within = operation.SecondsOf(wanted.Within)

	// The guests get what the time limit leaves after the nodes and HA.
	left := wanted.Within - powerOffReserve(wanted.Within)
	if r.usesHA {
		left -= min(usualDisarmTime, left/2)
	}
	if len(r.Guests) > 0 {
		r.Share = min(1, float64(left)/float64(guestTime(r.Guests)))
	}
	hasSeveralGroups := firstGroupSize(r.Guests) < len(r.Guests)
	r.AtOnce = hasSeveralGroups && left <= forceStopTime+stopAllTime(wanted.Within)
}

// shortestLimit is the shortest duration that a plan promises, even for a shorter time limit. Guests get minGuestTime and
// forceStopTime even after the limit has passed.
const shortestLimit = time.Minute

// sumOfLimits returns the duration of a shutdown in which each step takes as long as it may.
func (r *ShutdownReport) sumOfLimits() time.Duration {
	guests := max(guestTime(r.Guests), guestTimeout) // the shutdown waits guestTimeout for a node that does not answer
	sum := haTimeout + guests + powerOffTimeout
	if len(r.Tasks) > 0 {
		sum += r.taskTime + forceStopTime
	}
	return sum
}

// OK is always true: a shutdown that fails returns an error.
func (r *ShutdownReport) OK() bool { return true }

// Text returns the report for people.
func (r *ShutdownReport) Text() string {
	var w reportWriter
	if r.Planned {
		r.writePlan(&w)
	} else {
		r.writeResult(&w)
	}
	w.list("Warnings:", r.Warnings)
	return w.text.String()
}

// A reportWriter collects the lines of a ShutdownReport.
type reportWriter struct {
	text  strings.Builder
	steps int // numbered lines so far
}

func (w *reportWriter) line(format string, args ...any) {
	fmt.Fprintln(&w.text, plaintext.Line(fmt.Sprintf(format, args...)))
}

// step writes a line with the next number.
func (w *reportWriter) step(format string, args ...any) {
	w.steps++
	w.line("%d. %s", w.steps, fmt.Sprintf(format, args...))
}

// list writes a heading and its items, or nothing if there are no items.
func (w *reportWriter) list(heading string, items []string) {
	if len(items) > 0 {
		w.line("%s", heading)
	}
	for _, item := range items {
		w.line("  %s", item)
	}
}

func (r *ShutdownReport) writeResult(w *reportWriter) {
	switch {
	case r.Duration == nil:
		w.line("%s: the shutdown has ended before all nodes were off", r.Cluster)
	case len(r.Unstopped) > 0:
		w.line("%s: the nodes that answer are off or going off, but not all guests are stopped (%s)", r.Cluster, r.Duration)
	default:
		w.line("%s: all guests are stopped, and the nodes are off or going off (%s)", r.Cluster, r.Duration)
	}
	w.list("Cancelled tasks:", r.Cancelled)
	w.list("Guests that did not react and were stopped:", r.Forced)
	w.list("Guests that can still run:", r.Unstopped)
}

func (r *ShutdownReport) writePlan(w *reportWriter) {
	atMost := r.AtMost
	if r.Within != nil && atMost != nil && r.Within.Duration() < atMost.Duration() {
		atMost = operation.SecondsOf(max(r.Within.Duration(), shortestLimit))
	}
	w.line("Shutdown of %s, which takes at most %s:", r.Cluster, atMost)

	switch tasks := strings.Join(r.Tasks, "; "); {
	case tasks == "":
	case r.taskTime == 0:
		w.step("cancel running tasks: %s", tasks)
	default:
		w.step("wait up to %s for running tasks, then cancel them: %s", r.taskTime, tasks)
	}
	if r.usesHA {
		w.step("disarm HA")
	}
	if len(r.Guests) > 0 {
		w.step("shut down %s:", human.Count(len(r.Guests), "guest"))
		r.writeGuestGroups(w)
	}
	if len(r.Flags) > 0 {
		w.step("set the OSD flag %s", strings.Join(r.Flags, ", "))
	}
	if off := exclude(r.Nodes, r.StayOn); len(off) > 0 {
		w.step("switch off %s", strings.Join(off, ", "))
	}

	if r.Within != nil && r.Share < 1 {
		within := r.Within.Duration()
		forceAfter := max(within-powerOffReserve(within)-forceStopTime, 0)
		togetherAfter := forceAfter - stopAllTime(within)
		w.line("%s is too short if all guests need their whole timeout: after %s, all that still run shut down at the same time, "+
			"and after %s they are stopped like by a power failure", r.Within, togetherAfter.Round(time.Second), forceAfter.Round(time.Second))
	}
}

// writeGuestGroups writes one line for each group of guests that shut down together.
func (r *ShutdownReport) writeGuestGroups(w *reportWriter) {
	for rest := r.Guests; len(rest) > 0; {
		size := firstGroupSize(rest)
		order := fmt.Sprintf("order %d", rest[0].Order)
		if rest[0].Order == noOrder {
			order = "without order"
		}
		if r.AtOnce {
			size = len(rest)
			order = "at the same time"
		}

		var names []string
		longest := 0
		for _, g := range rest[:size] {
			names = append(names, g.String()+" on "+g.Node)
			longest = max(longest, g.Down)
		}
		w.line("     %s, up to %s: %s", order, r.limit(longest), strings.Join(names, ", "))
		rest = rest[size:]
	}
}

// limit returns the longest time that a guest gets to shut down. down is its own timeout in seconds, which the time limit can shorten.
func (r *ShutdownReport) limit(down int) time.Duration {
	limit := time.Duration(down) * time.Second
	if r.Within != nil {
		within := r.Within.Duration()
		limit = min(limit, max(within-powerOffReserve(within)-forceStopTime, minGuestTime).Round(time.Second))
	}
	return limit
}

// A StartReport is the result of Start.
type StartReport struct {
	Cluster  string             `json:"cluster"`
	Started  bool               `json:"started"` // false if there was no shutdown, or if another node has finished the start
	Guests   int                `json:"guests"`  // number of guests that run again
	Missing  []string           `json:"missing,omitempty"`
	Notes    []string           `json:"notes,omitempty"` // about guests that stay off on purpose
	Duration *operation.Seconds `json:"durationSeconds,omitempty"`

	unfinished bool // the command has failed, or a new shutdown has been requested
}

// OK reports whether everything has started again.
func (r *StartReport) OK() bool { return len(r.Missing) == 0 }

// Text returns the report for people.
func (r *StartReport) Text() string {
	if !r.Started && r.unfinished {
		return ""
	}
	if !r.Started {
		return fmt.Sprintf("%s is not switched off; nothing was changed\n", r.Cluster)
	}
	text := fmt.Sprintf("%s runs again after %s, with %s\n", r.Cluster, r.Duration, human.Count(r.Guests, "guest"))
	for _, m := range r.Missing {
		text += "  ! " + plaintext.Line(m) + "\n"
	}
	for _, note := range r.Notes {
		text += "  " + plaintext.Line(note) + "\n"
	}
	return text
}
