package engine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
)

// An Action says what a Change does.
type Action string

const (
	Create    Action = "create"
	Update    Action = "update"
	Noop      Action = "noop"      // changes nothing; the line is only information
	Forbidden Action = "forbidden" // apply refuses this change; the note has the reason
	Unread    Action = "unread"    // this may differ: its node is offline, or an API token cannot read it
)

// A Risk says how much a change can disturb a cluster that is in use.
type Risk string

const (
	Safe   Risk = "none"
	Low    Risk = "low"    // services restart
	Medium Risk = "medium" // data moves, or the connections of a node are interrupted
	High   Risk = "high"   // data is destroyed
)

// A Change is one line of a plan.
type Change struct {
	Step   string `json:"step"`
	Node   string `json:"node,omitempty"` // the node that is changed or runs the task; "" for the whole cluster
	Path   string `json:"path"`           // names the object: "pool/vm-storage", "pool/vm-storage/size"
	From   string `json:"from,omitempty"`
	To     string `json:"to,omitempty"`
	Action Action `json:"action"`
	Risk   Risk   `json:"risk"`
	Note   string `json:"note,omitempty"` // for a forbidden change: the reason, and what to do
	Text   string `json:"text,omitempty"` // an imperative such as "create pool vm-storage"; for Noop a statement

	// Settings has what the field To does not say about the result, such as the DB of an OSD. Plans of 0.12.0 and earlier lack it.
	Settings string `json:"settings,omitempty"`

	Impacts []Impact `json:"impacts,omitempty"` // what the change does to guests and their backups
	Accept  []string `json:"accept,omitempty"`  // for a forbidden change: the values of --accept that override its reasons

	// Effect says what the change can do to a cluster that is in use. It is nil if the change is harmless.
	Effect *Effect `json:"-"`

	// AddsNode is true if Node is a member of the cluster only after the change. Unlike an Effect, that needs no confirmed plan.
	AddsNode bool `json:"-"`

	// IsStaged is true if the change takes effect only with the next one that is not staged, and is undone if that fails. Do must undo
	// the staged changes if the run is stopped.
	IsStaged bool `json:"-"`

	// Afterwards is what the user must do on the node after the run, as an imperative. The last lines of apply repeat it.
	Afterwards string `json:"-"`

	// Summary is Text without its details, such as "create pool vm-storage". The error of a failed change shows it. If it is "", Text is
	// used.
	Summary string `json:"-"`

	// ToOfProgram is true if the field To depends only on the version of quorate, such as the number of files that it installs.
	// Plan.Matches then ignores the field To, because another version may have saved the plan.
	ToOfProgram bool `json:"-"`

	// NewGuest is the guest that Do creates, such as vm:100. No later change of the run can harm it.
	NewGuest string `json:"-"`

	// Differs is true for a Noop that states a difference from the cluster file, which apply does not change.
	Differs bool `json:"-"`

	// ErasesDisk is true if Do erases a disk that has data. The risk High has other causes too.
	ErasesDisk bool `json:"-"`

	// FollowsGuest is true if Node is only where the guest is now. After a migration, it is still the same change.
	FollowsGuest bool `json:"-"`

	// Busy describes the running tasks that the change has to wait for, or returns "". It can be nil.
	Busy func(ctx context.Context) (string, error) `json:"-"`

	// Do makes the change. It returns when the change is complete.
	Do func(ctx context.Context, report operation.Reporter) error `json:"-"`
}

// Writes returns whether apply makes the change.
func (c Change) Writes() bool { return c.Action == Create || c.Action == Update }

// hasSameObject returns whether c changes the object of a change that was planned earlier.
func (c Change) hasSameObject(planned Change) bool {
	return c.Step == planned.Step && c.Path == planned.Path && (c.Node == planned.Node || c.FollowsGuest)
}

func (c Change) isRisky() bool { return c.Risk == Medium || c.Risk == High }

// String returns the change in one line: "pve1: create a Ceph monitor".
func (c Change) String() string {
	text := cmp.Or(c.Text, c.Path)
	note := c.Note
	if c.Action == Forbidden {
		text = "cannot " + text + ": " + c.Note
		note = ""
	}
	if c.Action == Unread {
		text = "not read: " + text
	}
	if c.Node != "" {
		text = c.Node + ": " + text
	}
	if c.Writes() && c.isRisky() {
		text += fmt.Sprintf(" [risk: %s]", c.Risk)
	}
	if note != "" {
		text += fmt.Sprintf(" (%s)", note)
	}
	return strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", " | ")
}

// Of returns those changes whose Action is one of actions.
func Of(changes []Change, actions ...Action) []Change {
	return slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return !slices.Contains(actions, c.Action) })
}
