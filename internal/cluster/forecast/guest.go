package forecast

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/human"
)

// An Outcome says whether a guest runs again after the loss of its node.
type Outcome string

// The outcomes.
const (
	Starts         Outcome = "starts"
	OutcomeUnknown Outcome = "unknown"       // something that the start depends on could not be read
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

// A Guest is the forecast for one guest: what happens to it if its node fails.
type Guest struct {
	cluster.Guest
	Node    string  `json:"node"`
	HA      bool    `json:"ha"`
	Outcome Outcome `json:"outcome"`
	// Target is the node on which HA starts the guest, or tries to. It is "" if HA has no node for it.
	Target string `json:"target,omitempty"`
	// Candidates is set if the choice of the HA manager is not certain. It has all possible nodes, and Target is the most likely one.
	Candidates []string `json:"candidates,omitempty"`
	// FailsOn is set if the first start fails and the guest starts only after a relocation. It is the node of the failed start.
	FailsOn string   `json:"failsOn,omitempty"`
	Reasons []Issue  `json:"reasons,omitempty"` // why the guest does not start, or may not start
	Notes   []string `json:"notes,omitempty"`   // drawbacks that do not prevent the start
	// Replica is set if the guest starts from a ZFS replica. It is the time of the last replication; newer data is lost.
	Replica time.Time `json:"replica,omitzero"`
	// Here is the outcome of a start on the node of this exporter. It is set only if the guest needs something local, such as a path or a
	// device, because the exporters of other nodes cannot check that on this node.
	Here Outcome `json:"-"`

	choices     []string // the nodes that HA can try first
	replicaNode string   // the node of Replica; unlike Target, it is also set if the cluster allows no failover
	replicaNote string   // that of the Notes which has the age of Replica
}

// LastingNotes returns the Notes of a guest that can start. It leaves out the age of a replica, which changes all the time.
func (g Guest) LastingNotes() (notes []string) {
	for _, note := range g.Notes {
		if g.Outcome != StaysOff && note != g.replicaNote {
			notes = append(notes, note)
		}
	}
	return notes
}

// An Issue is a reason why a guest does not start, or may not start, on another node.
type Issue struct {
	Code     cluster.Code `json:"code"`
	Text     string       `json:"text"`
	Fix      string       `json:"fix,omitempty"`
	Accepted bool         `json:"accepted,omitempty"`
	Unless   NeededNodes  `json:"-"`

	outcome            Outcome
	blocksRelocation   bool // HA cannot relocate the guest to a further node after the failed start
	mayBlockRelocation bool
	unseen             cluster.Code // set if a path or device was not read: the Code that would apply if it turned out to be missing
	remote             bool         // the unread path or device is on another node, whose exporter can read it
	hidden             bool         // the exporter's sandbox hides the unread path or device, so no exporter can read it
	clusterWide        bool         // the issue comes from Loss.Reasons or Loss.Unknown, and not from this guest

	unseenArchitecture bool // it is unknown whether the node supports the CPU architecture of the guest
}

// IsOwn reports whether the issue is specific to its guest. An issue of the whole cluster, such as the loss of quorum, is not.
func (i Issue) IsOwn() bool { return !i.clusterWide }

// add adds the issues whose text is new, and makes the outcome as bad as the worst of them.
func (g *Guest) add(issues ...Issue) {
	for _, i := range issues {
		g.Outcome = worse(g.Outcome, i.outcome)
		if !slices.ContainsFunc(g.Reasons, func(have Issue) bool { return have.Text == i.Text }) {
			g.Reasons = append(g.Reasons, i)
		}
	}
}

// Result says what happens to the guest, without its name: starts on pve2.
func (g Guest) Result() string {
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

// unknownIssue returns an issue for something that was not read. It makes the outcome unknown.
func unknownIssue(text string) Issue {
	return Issue{Code: cluster.FailoverUnknown, Text: text, outcome: OutcomeUnknown,
		Fix: "`quorate what-if --host NODE` reads more than the exporter, over SSH"}
}
