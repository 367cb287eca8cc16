// Package amtemplate makes the message templates for an Alertmanager without the relay, and the settings that use them.
//
// A template of Alertmanager 0.25 takes one argument and returns no value. So format.tmpl is repeated for each format, with the
// escapes and the limit of that format.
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

// All names begin with "quorate.", so the file changes no other message.
const header = `{{/* Message templates for Alertmanager. Written by "quorate bundle write". */}}

{{/* An end is grey, because it does not prove a repair. */}}
{{ define "quorate.color" }}
  {{- $color := "#808080" }}
  {{- if .Alerts.Firing }}{{ $color = "warning" }}{{ end }}
  {{- range .Alerts.Firing }}{{ if eq .Labels.severity "critical" }}{{ $color = "danger" }}{{ end }}{{ end }}
  {{- $color }}
{{- end }}
`

// mainAlert sets $main to the alert that the message is about. That is the newest of the most severe alerts that fire, or else the
// first one that has ended.
const mainAlert = `{{- $main := index (or .Alerts.Firing .Alerts) 0 }}
  {{- range .Alerts.Firing }}
    {{- $critical := eq .Labels.severity "critical" }}
    {{- if eq $critical (eq $main.Labels.severity "critical") }}
      {{- if .StartsAt.After $main.StartsAt }}{{ $main = . }}{{ end }}
    {{- else if $critical }}{{ $main = . }}{{ end }}
  {{- end }}`

// Parts of pipelines.
const (
	oneLine  = `reReplaceAll "[\\pC\\pZ]+" " " | reReplaceAll "^ | $" ""`
	entities = ` | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"`
	// A mention has no escape, so it gets an invisible character.
	markdown   = ` | reReplaceAll "[\\\\*_~\x60|\\[\\]<>#]" "\\$0" | reReplaceAll "(?i)@(all|channel|here|everyone)\\b" "@\u2060$1"`
	paragraphs = ` | reReplaceAll "\n+" "\n\n"`
	htmlLines  = ` | reReplaceAll "(?m)^Runbook: (https?://[^\"\\s]+)$" "Runbook: <a href=\"$1\">$1</a>" | reReplaceAll "\n" "<br>\n" | safeHtml`
)

// A format is a markup and a length.
type format struct {
	name      string
	escape    string // for each text from an alert
	escapeURL string
	finish    string // for the summary in the title, and for the whole text
	// limit is the number of bytes at which the lists end. It leaves space for their last lines, and for a title.
	limit int
}

// File returns the template file.
func File() []byte {
	text := header
	for _, f := range []format{
		{name: "quorate", limit: 3500},
		{name: "quorate.short", limit: 930}, // Pushover allows 1,024
		{name: "quorate.long", limit: 60_000},
		{name: "quorate.html", limit: 60_000, escape: entities, escapeURL: entities, finish: htmlLines},
		// Telegram allows 4,096 characters, and Alertmanager counts the entities too.
		{name: "quorate.telegram", limit: 3500, escape: entities, escapeURL: entities, finish: " | safeHtml"},
		{name: "quorate.slack", limit: 3500, escape: entities, escapeURL: entities},
		{name: "quorate.markdown", limit: 3500, escape: markdown, finish: paragraphs}, // Discord allows 4,096
	} {
		text += "\n" + strings.NewReplacer(
			"@NAME@", f.name,
			"@MAIN@", mainAlert,
			"@ESCAPE@", oneLine+f.escape,
			"@ESCAPE_URL@", oneLine+f.escapeURL,
			"@FINISH@", f.finish,
			"@LIMIT@", strconv.Itoa(f.limit),
			"@DESCRIPTION_LIMIT@", strconv.Itoa(f.limit*3/5),
		).Replace(formatTemplates)
	}
	return []byte(text)
}
