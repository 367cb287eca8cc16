package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
)

// Text returns the report for people: a line for each item, and then a summary.
func (r Report) Text() string { return itemLines(r.Items, "") + r.summary() + "\n" + r.advice() }

// Overview returns a summary line for each report. Below each line, it lists the items that have failed, are unknown or have a repair; with
// verbose, it lists all items.
func Overview(reports []Report, verbose bool) string {
	var b strings.Builder
	for _, r := range reports {
		var shown []Item
		for _, i := range r.Items {
			if verbose || i.State == Failed || i.State == Unknown || i.Repair != "" {
				shown = append(shown, i)
			}
		}
		b.WriteString(r.summary() + "\n" + itemLines(shown, "  ") + r.advice())
	}
	return b.String()
}

// Highlights returns the parts of Text and Overview that a terminal shows in color.
func (r Report) Highlights() []ui.Highlight {
	switch {
	case r.OK() && r.count()[Untested]+r.count()[Warning] == 0:
		return []ui.Highlight{{Text: r.summary(), Color: ui.Green}}
	case r.count()[Failed] == 0:
		return []ui.Highlight{{Text: r.summary(), Color: ui.Yellow}}
	}
	return []ui.Highlight{{Text: r.summary(), Color: ui.Red}, {Text: "FAIL", Color: ui.Red}}
}

func itemLines(items []Item, indent string) string {
	var b strings.Builder
	width := 0
	for _, i := range items {
		width = max(width, len(i.Name))
	}
	marks := map[State]string{OK: "ok", Failed: "FAIL", Absent: "-", Unknown: "?", Untested: "?", Warning: "warn"}
	for _, i := range items {
		fmt.Fprintf(&b, "%s%-4s %-*s  %s\n", indent, marks[i.State], width, plaintext.Line(i.Name), plaintext.Line(i.Found))
		if i.Repair != "" {
			fmt.Fprintf(&b, "%s     %-*s  repair: %s\n", indent, width, "", plaintext.Line(i.Repair))
		}
	}
	return b.String()
}

func (r Report) summary() string {
	n := r.count()
	text := fmt.Sprintf("%s: %d ok, %d failed", plaintext.Line(r.Machine), n[OK], n[Failed])
	if n[Unknown] > 0 {
		text += fmt.Sprintf(", %d unknown", n[Unknown])
	}
	if slices.ContainsFunc(r.Items, func(i Item) bool { return i.State == Unknown && strings.HasPrefix(i.Repair, "sudo ") }) {
		text += " without root"
	}
	if n[Warning] > 0 {
		text += ", " + human.Count(n[Warning], "warning")
	}
	if n[Untested] > 0 {
		text += fmt.Sprintf(", %d not tested", n[Untested])
	}
	return text
}

// advice returns a hint if the check has found nothing to read on the machine, and otherwise "".
func (r Report) advice() string {
	if n := r.count(); n[Absent] == 0 || n[OK]+n[Failed]+n[Unknown] > 0 {
		return ""
	}
	return "This machine is not a cluster node. To monitor a cluster from here, run `quorate connect NODE`. " +
		"To check a token, run `quorate check --pve.url URL --pve.token-file FILE`. " +
		"To install the exporter on all nodes, run `quorate setup` on one of them. " +
		"To check a cluster from here, run `quorate check --host NODE`.\n"
}
