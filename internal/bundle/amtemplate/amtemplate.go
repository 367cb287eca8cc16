// Package amtemplate makes the message templates for a user's own Alertmanager, which sends its messages without Quorate's relay.
//
// A template of Alertmanager 0.25 takes one argument and returns no value, so escapes and limits cannot be passed to a shared template.
// Instead, format.tmpl is repeated for each message format, with the escapes and the length limit of that format filled in.
package amtemplate

import (
	_ "embed"
	"strconv"
	"strings"
)

// Path is the place of the template file in the bundle.
const Path = "templates/quorate.tmpl"

//go:embed format.tmpl
var formatTemplates string

// header is the start of the template file. The names of all templates begin with "quorate.", so the file changes no message of the user.
const header = `{{/* Message templates for Alertmanager. Written by "quorate bundle write". */}}

{{/* An end is grey, because it does not prove a repair. */}}
{{ define "quorate.color" }}
  {{- $color := "#808080" }}
  {{- if .Alerts.Firing }}{{ $color = "warning" }}{{ end }}
  {{- range .Alerts.Firing }}{{ if eq .Labels.severity "critical" }}{{ $color = "danger" }}{{ end }}{{ end }}
  {{- $color }}
{{- end }}
`

// mainAlert is template code that sets $main to the alert that the message is about, and $mainTitle to its title. $more is empty unless
// other alerts have the same status. $title is $mainTitle with their number.
//
//go:embed main_alert.tmpl
var mainAlert string

// Sizes in bytes of a whole message, with its title.
const (
	phoneLimit    = 1400
	pushoverLimit = 1024
	mailLimit     = 60_000
	// countsSize is kept free for the last lines, which count the alerts that are not listed.
	countsSize = 85
)

// Stages of template pipelines, which escape or format a text.
const (
	oneLine  = `reReplaceAll "[\\pC\\pZ]+" " " | reReplaceAll "^ | $" ""`
	entities = ` | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"`
	// Markdown has no escape for a mention such as @all, so an invisible character is put after the @.
	markdown  = ` | reReplaceAll "[\\\\*_~\x60|\\[\\]<>#]" "\\$0" | reReplaceAll "(?i)@(all|channel|here|everyone)\\b" "@\u2060$1"`
	htmlLines = ` | reReplaceAll "(?m)^Runbook: (https?://[^\"\\s]+)$" "Runbook: <a href=\"$1\">$1</a>" | reReplaceAll "\n" "<br>\n" | safeHtml`
	// ellipsis ends a text that was cut at any byte. It drops the last word, which can be a part of a number, a character or an escape.
	ellipsis = `reReplaceAll "\\S{0,30}$" "…" | reReplaceAll "&[a-z]{0,3}…$" "…"`
)

// firingDescription is template code for the description of a firing alert, without its first step. Other alerts get their $summary.
const firingDescription = `or (and (eq .Status "firing") (reReplaceAll "(?s)\\s*First step: .*" "" .Annotations.description)) $summary`

// A format has the escapes and the length limit of one kind of message, such as HTML mail or Telegram.
type format struct {
	name       string
	escape     string // pipeline stages for each text that comes from an alert
	escapeURL  string
	finish     string // last pipeline stages for the title and for the text
	paragraphs bool   // only an empty line breaks a line, as in Markdown
	detailed   bool   // there is room for empty lines between the parts, and for the description of each firing alert
	limit      int
}

// File returns the template file.
func File() []byte {
	text := header
	for _, f := range []format{
		{name: "quorate", limit: phoneLimit},
		{name: "quorate.short", limit: pushoverLimit},
		{name: "quorate.long", limit: mailLimit},
		{name: "quorate.html", limit: mailLimit, escape: entities, escapeURL: entities, finish: htmlLines},
		{name: "quorate.telegram", limit: phoneLimit, escape: entities, escapeURL: entities, finish: " | safeHtml"},
		{name: "quorate.slack", limit: phoneLimit, escape: entities, escapeURL: entities},
		{name: "quorate.markdown", limit: phoneLimit, escape: markdown, paragraphs: true},
	} {
		text += "\n" + f.templates("true")
	}
	return []byte(text + "\n" + mailTemplates())
}

// Files returns all template files, by their places in the bundle.
func Files() map[string][]byte {
	files := map[string][]byte{Path: File()}
	for _, d := range Defaults() {
		files[d.Path()] = d.File()
	}
	return files
}

// templates returns the definitions of a format. They print only the alerts for which the template condition selected is true.
func (f format) templates(selected string) string { return f.expand(formatTemplates, selected) }

// expand fills in the placeholders of a template source.
func (f format) expand(source, selected string) string {
	lineBreak := `\n`
	if f.paragraphs {
		lineBreak = `\n\n`
	}
	gap := lineBreak
	item := "$summary"
	isListed := "ne .Fingerprint $main.Fingerprint"
	if f.detailed {
		gap = `\n\n`
		item = firingDescription
		// The text does not name a main alert that has ended, so a list without it would look as if that alert still fired.
		isListed = `or (` + isListed + `) (and $more (ne $main.Status "firing"))`
	}
	room := f.limit - countsSize

	return strings.NewReplacer(
		"@NAME@", f.name,
		"@SELECTED@", selected,
		"@ESCAPE@", oneLine+f.escape,
		"@ESCAPE_URL@", oneLine+f.escapeURL,
		"@ELLIPSIS@", ellipsis,
		"@BREAK@", lineBreak,
		"@GAP@", gap,
		"@ITEM@", item,
		"@IS_LISTED@", isListed,
		"@FINISH@", f.finish,
		"@LIMIT@", strconv.Itoa(room),
		"@ADVICE_LIMIT@", strconv.Itoa(room/4), // the longest title, first step and link together still leave room in each format
	).Replace(strings.ReplaceAll(source, "@MAIN@", mainAlert))
}
