package migrate

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A MoveReport is the result of a Move.
type MoveReport struct {
	Cluster string `json:"cluster"`
	Guest   string `json:"guest"` // ID of the guest, such as vm:100
	Name    string `json:"name"`
	Source  string `json:"source"`
	Target  string `json:"target"`
	Moved   bool   `json:"moved"` // false if the guest was already on the target
	Way     string `json:"way,omitempty"`
	HA      bool   `json:"ha"`
	UPID    string `json:"upid,omitempty"`
	// Duration is the time from the request until the guest is on the target. For an HA guest, it includes the reaction time of the
	// HA manager.
	Duration    *operation.Seconds `json:"durationSeconds,omitempty"`
	Transferred int64              `json:"transferredBytes,omitempty"`
	// Downtime is the part of the VM's pause that QEMU reports.
	Downtime *operation.Seconds `json:"qemuDowntimeSeconds,omitempty"`
	operation.ProbeResult
	Warnings []string `json:"warnings,omitempty"`
	Over     []string `json:"overBudget,omitempty"`
}

// OK reports whether the migration stayed within its budget.
func (r *MoveReport) OK() bool { return len(r.Over) == 0 }

// Text returns the report for people.
func (r *MoveReport) Text() string {
	guest := namedGuest(r.Guest, r.Name)
	if !r.Moved {
		return fmt.Sprintf("%s is already on %s; nothing was changed\n", guest, r.Target)
	}

	var b strings.Builder
	line := func(name, text string) { fmt.Fprintf(&b, "%-16s %s\n", name, plaintext.Line(text)) }
	fmt.Fprintf(&b, "%s moved from %s to %s (%s migration)\n", guest, r.Source, r.Target, r.Way)
	line("duration", r.Duration.String())
	if r.Transferred > 0 {
		line("memory sent", human.Size(r.Transferred))
	}

	switch {
	case r.Downtime != nil:
		line("downtime", r.Downtime.String()+", measured by QEMU; only a part of the pause")
	case r.Way == MoveLive:
		line("downtime", "unknown: not in the task log")
	}
	switch {
	case r.Gap != nil:
		line("longest gap", operation.ProbeText(r.ProbeResult))
	case r.Way != MoveOffline:
		line("longest gap", "not measured (use --probe ADDRESS to measure it)")
	}

	for _, t := range r.Warnings {
		line("warning", t)
	}
	for _, t := range r.Over {
		line("OVER BUDGET", t)
	}
	return b.String()
}

// namedGuest returns the ID and the name of a guest in the form that reports show.
func namedGuest(sid, name string) string {
	id, ok := pve.ParseGuestID(sid)
	if !ok {
		return sid
	}
	return id.Named(plaintext.Line(name))
}
