package maintenance

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Report is the result of a Request.
type Report struct {
	Cluster  string             `json:"cluster"`
	Node     string             `json:"node"`
	On       bool               `json:"maintenance"` // true for Enable, false for Disable
	Changed  bool               `json:"changed"`
	Waited   bool               `json:"waited"`
	Moved    []MovedGuest       `json:"moved"`
	Stay     []string           `json:"stay,omitempty"` // guests that do not move, a sentence each
	Duration *operation.Seconds `json:"durationSeconds,omitempty"`
	// NotRunning has a sentence for each guest that ran before and does not run now.
	NotRunning []string `json:"notRunning,omitempty"`
	// Noout is true if the flag noout that the maintenance has set for the node is still set.
	Noout bool `json:"noout,omitempty"`

	offline bool        // the maintenance was ended while the node was offline
	guests  []pve.Guest // all guests of the cluster, to show their names
}

// A MovedGuest is a guest and its new node.
type MovedGuest struct {
	Guest string `json:"guest"`
	Node  string `json:"node"`
}

// completed notes that the run has made changes, and has waited for their result.
func (r *Report) completed(after time.Duration) {
	r.Changed = true
	r.Waited = true
	r.Duration = operation.SecondsOf(after)
}

// OK reports whether all guests run that ran before.
func (r *Report) OK() bool { return len(r.NotRunning) == 0 }

// Text returns the report for people.
func (r *Report) Text() string {
	state := "online"
	verb := "leaves"
	where := "back"
	if r.On {
		state = "in maintenance mode"
		verb = "enters"
		where = "away"
	}

	var b strings.Builder
	switch {
	case r.offline:
		fmt.Fprintf(&b, "%s is offline, and is not in maintenance mode when it is back\n", r.Node)
	case !r.Changed:
		fmt.Fprintf(&b, "%s is %s; nothing was changed\n", r.Node, state)
	case !r.Waited:
		fmt.Fprintf(&b, "%s %s maintenance mode; `quorate status` shows the progress\n", r.Node, verb)
	default:
		fmt.Fprintf(&b, "%s is %s; %s moved %s in %s\n", r.Node, state, human.Count(len(r.Moved), "guest"), where, r.Duration)
	}

	for _, s := range r.NotRunning {
		fmt.Fprintf(&b, "  ! %s\n", plaintext.Line(s))
	}
	for _, m := range r.Moved {
		fmt.Fprintf(&b, "  %s is now on %s\n", plaintext.Line(guestName(r.guests, m.Guest)), m.Node)
	}
	for _, s := range r.Stay {
		fmt.Fprintf(&b, "  %s\n", plaintext.Line(s))
	}
	if r.Noout {
		fmt.Fprintf(&b, "  the OSD flag noout is set for %s, so Ceph does not replace its copies while it is off\n", r.Node)
	}

	if r.On {
		fmt.Fprintf(&b, "Next step: when your work on %s is done, run `quorate maintenance disable %s`\n", r.Node, r.Node)
	}
	return b.String()
}

// guestName returns the ID and the name of the guest with the service ID sid, such as "vm:100 (dns)". If that guest is not in guests, it
// returns sid.
func guestName(guests []pve.Guest, sid string) string {
	for _, g := range guests {
		if g.SID() == sid {
			return g.String()
		}
	}
	return sid
}

// guestNames returns the IDs and names of guests, separated by commas. For a guest that no longer exists, it has only the VMID.
func guestNames(s cluster.State, vmids []int) string {
	var names []string
	for _, id := range vmids {
		g, _ := s.Guest(id)
		g.VMID = id
		names = append(names, g.String())
	}
	return strings.Join(names, ", ")
}
