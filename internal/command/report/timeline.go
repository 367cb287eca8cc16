package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// An event is a line of the timeline, without secrets.
type event struct {
	at   time.Time
	node string
	text string
}

// writeTimeline writes the journals of all nodes as one list, sorted by time. Offsets between the clocks of the nodes are not corrected.
func (r *Report) writeTimeline(b *strings.Builder) {
	ofNodes, _ := parallel.Map(r.nodes, func(n *node) ([]event, error) { return r.events(n), nil })
	events := slices.Concat(ofNodes...)
	slices.SortStableFunc(events, func(a, b event) int { return a.at.Compare(b.at) })
	for _, e := range events {
		fmt.Fprintf(b, "%s %s %s\n", e.at.Format(time.DateTime+".000"), e.node, e.text)
	}
	if len(events) == 0 {
		b.WriteString("No entries were read for this period.\n")
	}
}

// events returns the boots and journal entries of one node as lines of the timeline.
func (r *Report) events(n *node) []event {
	name := plaintext.Line(n.name)
	var events []event
	for _, boot := range n.boots {
		events = append(events, event{boot.at, name, "-- boot, reason: " + boot.sentence() + " --"})
	}
	programs := map[string]string{} // caches the scrubbed name of each program
	for i, message := range r.messages(n) {
		e := n.entries[i]
		if programs[e.Program] == "" {
			programs[e.Program] = r.cleanLine(e.Program)
		}
		sender := programs[e.Program]
		if e.PID != 0 {
			sender += "[" + strconv.Itoa(e.PID) + "]"
		}
		events = append(events, event{e.Time, name, sender + ": " + plaintext.Cut(plaintext.Line(message), maxLine)})
	}
	return events
}

// messages returns the scrubbed message of each journal entry of a node. It scrubs the entries of each program together, because a secret
// can span several entries, and entries of other programs can lie between them.
func (r *Report) messages(n *node) []string {
	byProgram := map[string][]int{}
	for i, e := range n.entries {
		byProgram[e.Program] = append(byProgram[e.Program], i)
	}
	clean := make([]string, len(n.entries))
	for _, places := range byProgram {
		lines := make([]string, len(places))
		for i, place := range places {
			lines[i] = n.entries[place].Message
		}
		for i, line := range r.secrets.Lines(lines) {
			clean[places[i]] = line
		}
	}
	return clean
}
