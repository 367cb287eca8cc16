package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// An Outcome says whether a guest runs again after the loss of its node.
type Outcome string

// The outcomes.
const (
	Starts         Outcome = "starts"
	OutcomeUnknown Outcome = "unknown"       // something could not be read
	MayNotStart    Outcome = "may-not-start" // it depends on the choice of the HA manager, on memory or on hardware
	StaysOff       Outcome = "stays-off"
)

// worse returns the worse of two outcomes.
func worse(a, b Outcome) Outcome {
	order := []Outcome{Starts, OutcomeUnknown, MayNotStart, StaysOff}
	if slices.Index(order, b) > slices.Index(order, a) {
		return b
	}
	return a
}

// Words returns the outcome for people.
func (o Outcome) Words() string { return strings.ReplaceAll(string(o), "-", " ") }

// A GuestForecast says what happens to a guest if its node fails.
type GuestForecast struct {
	Guest
	Node    string  `json:"node"`
	HA      bool    `json:"ha"`
	Outcome Outcome `json:"outcome"`
	// Target is the node on which HA starts the guest, or tries to. It is "" if HA has no node for it.
	Target string `json:"target,omitempty"`
	// Candidates are the nodes that HA can choose, if Target is only the most likely one of them.
	Candidates []string `json:"candidates,omitempty"`
	// FailsOn is the node that HA tries first, if the guest starts only after it was relocated.
	FailsOn string          `json:"failsOn,omitempty"`
	Reasons []FailoverIssue `json:"reasons,omitempty"` // why it does not start, or not for sure
	Notes   []string        `json:"notes,omitempty"`   // what it lacks although it starts
	// Replica is the time of the copy from which it starts. Newer data is lost.
	Replica time.Time `json:"replica,omitzero"`
	// Here is the outcome of a start on the node of the exporter. It is "" if the other exporters see all that it depends on.
	Here Outcome `json:"-"`

	choices []string // the nodes that HA can try first
}

// A FailoverIssue is a reason why a guest does not start, or not for sure.
type FailoverIssue struct {
	Code     Code        `json:"code"`
	Text     string      `json:"text"`
	Fix      string      `json:"fix,omitempty"`
	Accepted bool        `json:"accepted,omitempty"`
	Unless   NeededNodes `json:"-"`

	outcome            Outcome
	blocksRelocation   bool // it also prevents the relocation to another node
	mayBlockRelocation bool
	unseen             Code // if a path or device was not read: the code that its absence would have
	remote             bool // it is unseen, and the exporter of another node sees it
	hidden             bool // it is unseen, and no exporter sees it
	clusterWide        bool // it is a reason of the Loss itself

	unseenArchitecture bool // it is not known whether the node runs the programs of the guest
}

// IsOwn reports whether the issue is one of this guest, and not one of the whole cluster such as the loss of quorum.
func (i FailoverIssue) IsOwn() bool { return !i.clusterWide }

func (g *GuestForecast) add(issues ...FailoverIssue) {
	for _, i := range issues {
		g.Outcome = worse(g.Outcome, i.outcome)
		if !slices.ContainsFunc(g.Reasons, func(have FailoverIssue) bool { return have.Text == i.Text }) {
			g.Reasons = append(g.Reasons, i)
		}
	}
}

// Result says what happens to the guest, without its name: starts on pve2.
func (g GuestForecast) Result() string {
	text := g.Outcome.Words()
	switch {
	case g.Outcome != Starts:
	case len(g.Candidates) > 1:
		text += " on one of " + human.ShortList(g.Candidates)
	default:
		text += " on " + g.Target
	}

	var details []string
	for _, r := range g.Reasons {
		if r.Accepted {
			r.Text += " (accepted)"
		}
		details = append(details, r.Text)
	}
	details = append(details, g.Notes...)
	if len(details) > 0 {
		text += ": " + strings.Join(details, "; ")
	}
	return text
}

func unknownIssue(text string) FailoverIssue {
	return FailoverIssue{Code: FailoverUnknown, Text: text, outcome: OutcomeUnknown,
		Fix: "`quorate what-if` reads more than the exporter, if it can log in over SSH"}
}
