package amtemplate

// SlackPath is the place of SlackFile in the bundle.
const SlackPath = "templates/slack.tmpl"

// SlackDefault is what a Slack receiver without the setting "text" sends. Alertmanager defines it as empty.
const SlackDefault = `{{ template "slack.default.text" . }}`

// SlackFile redefines the template slack.default.text, so that Quorate's alerts have a text in Slack. Alertmanager has its own definition
// of that template, so messages are still sent if the file is missing.
const SlackFile = `{{/* Gives the alerts of Quorate a text in Slack. Other alerts keep the empty default. Written by "quorate bundle write". */}}
{{ define "slack.default.text" }}
  {{- range .Alerts }}
    {{- if and .Labels.subject (match "First step: " .Annotations.description) }}
      {{- $text := printf "%s\n%s\n%s" .Annotations.summary .Annotations.description .Annotations.runbook_url }}
      {{- if ne .Status "firing" }}{{ $text = printf "No longer reported: \"%s\"" .Annotations.summary }}{{ end }}
      {{- $text` + entities + ` }}{{ "\n" }}
    {{- end }}
  {{- end }}
{{- end }}
`
