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

// mainAlert is template code that sets $main to the alert that the message is about. That is the newest firing critical alert, or else the
// newest firing alert. If no alert fires, it is the first one that has ended.
const mainAlert = `{{- $main := index (or .Alerts.Firing .Alerts) 0 }}
  {{- range .Alerts.Firing }}
    {{- $critical := eq .Labels.severity "critical" }}
    {{- if eq $critical (eq $main.Labels.severity "critical") }}
      {{- if .StartsAt.After $main.StartsAt }}{{ $main = . }}{{ end }}
    {{- else if $critical }}{{ $main = . }}{{ end }}
  {{- end }}`

// Stages of template pipelines, which escape or format a text.
const (
	oneLine  = `reReplaceAll "[\\pC\\pZ]+" " " | reReplaceAll "^ | $" ""`
	entities = ` | reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"`
	// Markdown has no escape for a mention such as @all, so an invisible character is put after the @.
	markdown   = ` | reReplaceAll "[\\\\*_~\x60|\\[\\]<>#]" "\\$0" | reReplaceAll "(?i)@(all|channel|here|everyone)\\b" "@\u2060$1"`
	paragraphs = ` | reReplaceAll "\n+" "\n\n"`
	htmlLines  = ` | reReplaceAll "(?m)^Runbook: (https?://[^\"\\s]+)$" "Runbook: <a href=\"$1\">$1</a>" | reReplaceAll "\n" "<br>\n" | safeHtml`
)

// A format has the escapes and the length limit of one kind of message, such as HTML mail or Telegram.
type format struct {
	name      string
	escape    string // pipeline stages for each text that comes from an alert
	escapeURL string
	finish    string // last pipeline stages for the summary in the title, and for the whole text
	// limit is the size in bytes above which a message lists no further alerts. It is below the limit of the service, to leave room for the
	// title and the last lines.
	limit int
}

// File returns the template file.
func File() []byte {
	text := header
	for _, f := range []format{
		{name: "quorate", limit: 3500},
		{name: "quorate.short", limit: 930}, // Pushover allows 1,024 characters
		{name: "quorate.long", limit: 60_000},
		{name: "quorate.html", limit: 60_000, escape: entities, escapeURL: entities, finish: htmlLines},
		// Telegram allows 4,096 characters. Alertmanager counts each character of an HTML entity towards that limit.
		{name: "quorate.telegram", limit: 3500, escape: entities, escapeURL: entities, finish: " | safeHtml"},
		{name: "quorate.slack", limit: 3500, escape: entities, escapeURL: entities},
		{name: "quorate.markdown", limit: 3500, escape: markdown, finish: paragraphs}, // Discord allows 4,096 characters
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
