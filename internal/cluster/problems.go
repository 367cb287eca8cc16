package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Severity says how serious something is. The status page uses the values as CSS classes.
type Severity string

// The severities. Warning and Critical are also the values of the label "severity" of alerts.
const (
	OK       Severity = "ok"
	Info     Severity = "info" // neither good nor bad
	Unknown  Severity = "unknown"
	Warning  Severity = "warning"
	Critical Severity = "critical"
)

// Worst returns the most serious of some severities.
func Worst(all ...Severity) Severity {
	order := []Severity{Info, OK, Unknown, Warning, Critical}
	return slices.MaxFunc(all, func(a, b Severity) int { return cmp.Compare(slices.Index(order, a), slices.Index(order, b)) })
}

// A Problem is something that is broken now, or a value that the verdict needs and that is unknown. The type also describes a risk, which
// breaks only at the next failure, and an obstacle, which keeps an operation from starting.
type Problem struct {
	Code     Code      `json:"code"`
	Severity Severity  `json:"severity"`
	Subject  string    `json:"subject"`            // pve3, vm:100, Ceph, HA, quorum
	Since    time.Time `json:"since,omitzero"`     // zero if it is unknown
	OnlySeen bool      `json:"onlySeen,omitempty"` // Since is when the fault was first seen; it can be older
	Cause    Cause     `json:"cause,omitzero"`     // zero unless it is the effect of exactly one other problem
	Text     string    `json:"text"`               // what is wrong
	Guests   []Guest   `json:"guests,omitempty"`   // the guests that it affects
	Next     string    `json:"next,omitempty"`     // what happens next; "" if that is unknown
	Runbook  string    `json:"runbook,omitempty"`
	Alerts   []Code    `json:"alerts,omitempty"`   // the alerts that fire for it
	Silenced bool      `json:"silenced,omitempty"` // all of Alerts are silenced
	Accepted bool      `json:"accepted,omitempty"` // users have accepted this risk

	Fix    string `json:"-"` // for an obstacle: what to do before the next operation
	Accept string `json:"-"` // for an obstacle: the value of --accept that overrides it

	// The verdict uses the next fields to match alerts with the problem, and to write messages.
	Group         *NodeGroup `json:"-"` // how a message sums it up with the same problem of other nodes; can be nil
	IsOfflineNode bool       `json:"-"` // it says that the cluster has lost the node Subject

	OtherAlerts   []Code   `json:"-"` // alerts with another name than Code that report the same fault
	OtherSubjects []string `json:"-"` // daemons or nodes that its alerts can name instead of Subject
	Object        string   `json:"-"` // the disk, port, storage or other object, as in Alert.Object
	Check         string   `json:"-"` // the code of the Ceph health check, if the problem only repeats that check
	OnlyAlert     bool     `json:"-"` // only an alert reports it; the state does not show it
	IsPast        bool     `json:"-"` // only an alert reports it, and it may be over
	Used          float64  `json:"-"` // the share that has passed its limit, from 0 to 1
	Network       string   `json:"-"` // the Ceph network that is down
}

// A Cause identifies the problem from which another one follows.
type Cause struct {
	Code    Code   `json:"code"`
	Subject string `json:"subject"`
	Object  string `json:"-"` // as in Alert.Object
}

// A Guest is a guest that a problem affects.
type Guest struct {
	ID   string `json:"id"` // vm:100, ct:101
	Name string `json:"name,omitempty"`
}

// String returns the guest as people see it: vm:100 (mail).
func (g Guest) String() string {
	id, ok := pve.ParseGuestID(g.ID)
	if !ok {
		return g.ID
	}
	return id.Named(g.Name)
}

// GuestOf returns the ID and the name of a guest.
func GuestOf(g pve.Guest) Guest { return Guest{ID: g.SID(), Name: g.Name} }

// IsEffect reports whether the problem follows from another one.
func (p Problem) IsEffect() bool { return p.Cause != Cause{} }

// AsCause returns the Cause that the effects of the problem have.
func (p Problem) AsCause() Cause { return Cause{Code: p.Code, Subject: p.Subject, Object: p.Object} }

// maxNamedGuests is the highest number of guests that a sentence names.
const maxNamedGuests = 30

// Sentence says what is wrong, which guests it affects, and what happens next.
func (p Problem) Sentence() string {
	text := p.Text
	names := p.GuestNames()
	if len(names) > 0 {
		text += ": " + strings.Join(names[:min(len(names), maxNamedGuests)], ", ")
	}
	if more := len(names) - maxNamedGuests; more > 0 {
		text += " and " + strconv.Itoa(more) + " more"
	}

	if p.Next != "" {
		text += "; " + p.Next
	}
	if p.Accepted {
		text += " (accepted)"
	}
	return text
}

// GuestNames returns the guests that a sentence lists after Text.
func (p Problem) GuestNames() (names []string) {
	for _, g := range p.Guests {
		if g.ID != p.Subject { // Text already names a guest that is the subject
			names = append(names, g.String())
		}
	}
	return names
}

// Note says since when the problem exists and which of its alerts fire. It is "" if neither is known, or if the fault may be over.
func (p Problem) Note(now time.Time) string {
	if p.IsPast && !p.Silenced {
		return ""
	}

	var parts []string
	if !p.Since.IsZero() {
		layout := time.TimeOnly
		if now.Sub(p.Since) > 12*time.Hour {
			layout = time.DateTime
		}
		since := "for " + human.Duration(max(now.Sub(p.Since), 0)) + " since " + p.Since.In(now.Location()).Format(layout)
		if p.OnlySeen {
			since = "seen " + since
		}
		parts = append(parts, since)
	}

	state := " fires"
	if p.Silenced {
		state = " is silenced"
	}
	for _, code := range p.Alerts {
		parts = append(parts, "alert "+string(code)+state)
	}
	return strings.Join(parts, ", ")
}

// Sentences returns the sentence of each problem, in two lists: what is broken, and what is unknown.
func Sentences(all []Problem) (problems, unknown []string) {
	for _, p := range all {
		if p.Severity == Unknown {
			unknown = append(unknown, p.Sentence())
		} else {
			problems = append(problems, p.Sentence())
		}
	}
	return problems, unknown
}

// Reason returns the text with which an operation refuses to start: what is wrong, what to do, and how to accept the problem.
func (p Problem) Reason() string {
	text := p.Text
	if p.Fix != "" {
		text += "; " + p.Fix
	}
	if p.Accept != "" {
		text += " (use --accept " + p.Accept + " to continue anyway)"
	}
	return text
}

// A NodeGroup has the words with which a message sums up the same problem of several nodes.
type NodeGroup struct {
	Nodes  string                 // follows their number
	Guests func(count int) string // the sentence about the guests of all these nodes
}
