package statuspage

import (
	"html/template"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

// maxCardLines is the highest number of lines that a card shows. For further lines, it shows only their number.
const maxCardLines = 4

// A card answers one question of an ordinary morning, such as which guests have no recent backup. It has no limits or forecasts of its own,
// but uses those of the alert rules.
type card struct {
	Title    string
	Tab      string // ID of the table with the details
	Severity cluster.Severity
	Answer   string
	Note     string // what the answer does not cover, or why it is unknown
	Loading  bool   // the page refreshes sooner

	lines []verdict.Line    // the most important first
	links map[string]string // by the name of a line; may be nil
}

// LinkOf returns the address of the page that a line is about, or "". The template would take the colon in a plain string for the
// end of an unknown scheme, and drop the link.
func (c card) LinkOf(l verdict.Line) template.URL {
	first, _, _ := strings.Cut(l.Name, " ")
	if id, isGuest := pve.ParseGuestID(first); isGuest && id.Kind != "" && !strings.Contains(l.Name, ", ") {
		return template.URL(guestLink(id))
	}
	return template.URL(c.links[l.Name])
}

// Lines returns the lines that the card shows.
func (c card) Lines() []verdict.Line { return c.lines[:min(len(c.lines), maxCardLines)] }

// More returns the number of lines that the card does not show.
func (c card) More() int { return max(len(c.lines)-maxCardLines, 0) }

func (c *card) add(severity cluster.Severity, name, text string) {
	c.lines = append(c.lines, verdict.Line{Severity: severity, Name: name, Text: text})
}

// setUnknown sets the answer for a question whose data was not read.
func (c *card) setUnknown() {
	c.Severity = cluster.Unknown
	c.Answer = "unknown"
}

// setLoading replaces an answer that would be incomplete, because Prometheus has not answered yet. Known faults stay.
func (c *card) setLoading() {
	c.Loading = true
	c.Answer = "loading"
	c.Note = ""
	c.lines = slices.DeleteFunc(c.lines, func(l verdict.Line) bool { return l.Severity == cluster.Unknown })
	if c.Severity == cluster.Unknown || c.Severity == cluster.OK {
		c.Severity = cluster.Info
	}
}

// prometheusAdvice names the two ways in which the page gets a Prometheus.
const prometheusAdvice = "your own (`quorate setup --prometheus URL`), or a pager on this node."

// needsPrometheus returns the note for values that could not be read from a Prometheus. The argument what names these values in the
// plural, such as "Forecasts". A remote exporter has no such notes: the footer says once what it lacks.
func needsPrometheus(s cluster.State, what string) string {
	if s.Remote {
		return ""
	}
	if s.AlertState != nil && s.AlertState.Node != "" && s.AlertState.Node != s.SourceNode {
		return what + " need a working pager on this node. Open the page of " + s.AlertState.Node + "."
	}
	return what + " need a working Prometheus: " + prometheusAdvice
}
