package amtemplate

import (
	_ "embed"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

//go:embed default.tmpl
var defaultTemplate string

// FirstStep is the text in a description by which the default templates recognise an alert of Quorate.
const FirstStep = "First step: "

// isOurs is the template condition for an alert of Quorate.
const isOurs = `and .Labels.subject (match "` + FirstStep + `" .Annotations.description)`

// A Default replaces the default text of one service for Quorate's alerts. Alertmanager has its own definition of that template, so
// messages are still sent if the file is missing.
type Default struct {
	service string // as in the key "telegram_configs"
	setting string // the key of the text in the receiver
	format  string // for quorate.layout
	layout  layout
}

// A layout describes Alertmanager's own default text, which the user's alerts keep to the byte. The zero value is an empty text. These
// texts have not changed between 0.25 and 0.34.
type layout struct {
	list    string // the name of Alertmanager's template for a list of alerts
	head    string // template code for the first lines
	heading string // the markup before the heading of a list
	margin  string // before and after each list
	foot    string // template code for the end
}

// Defaults returns the services whose default text is empty, or exceeds the service's limit with many alerts.
func Defaults() []Default {
	const (
		list        = "__text_alert_list"
		annotations = `{{ .CommonAnnotations.SortedPairs.Values | join " " }}`
	)
	chat := layout{list: list, margin: "\n", foot: "\n"}
	annotated := layout{list: list, head: annotations, margin: "\n", foot: "\n"}
	compact := layout{list: list, head: annotations}
	card := layout{list: list + "_markdown", heading: "# ", margin: "\n", foot: "\n"}
	wechat := layout{
		list: list,
		head: `{{ template "__subject" . }}` + "\n" + annotations,
		foot: "\nAlertmanagerUrl:\n" + `{{ template "__alertmanagerURL" . }}`,
	}

	// The size "titled" leaves 100 bytes for Alertmanager's own title, which most services show above the text.
	const plain, tags, marked = "titled", "titled tags", "titled markdown"

	// If a receiver for Telegram or Pushover is set to HTML, Alertmanager escapes the plain text.
	return []Default{
		{"discord", "message", marked, chat},
		{"jira", "description", plain, card},
		{"mattermost", "text", marked, card},
		{"msteams", "text", marked, card},
		{"msteamsv2", "text", marked, card},
		{"opsgenie", "description", tags, compact},
		{"pushover", "message", "short", annotated},
		{"rocketchat", "text", marked, layout{}},
		{"slack", "text", tags, layout{}},
		{"sns", "message", plain, annotated},
		{"telegram", "message", "titled usernames", chat},
		{"victorops", "state_message", plain, compact},
		{"webex", "message", marked, annotated},
		{"wechat", "message", plain, wechat},
	}
}

// Name returns the name of the template that File redefines.
func (d Default) Name() string { return d.service + ".default." + d.setting }

// Path returns the place of File in the bundle. It is out of the reach of "templates/*.tmpl": a user may have listed that after a file
// with their own default text, and the later definition wins.
func (d Default) Path() string {
	if d.service == "slack" { // existing configurations name this path
		return "templates/slack.tmpl"
	}
	return "templates/defaults/" + d.service + ".tmpl"
}

// IsUsedBy reports whether an entry of `receivers` sends this default text.
func (d Default) IsUsedBy(receiver *yaml.Node) bool {
	for _, config := range yamledit.Items(receiver, d.service+"_configs") {
		if text := yamledit.Get(config, d.setting); text == nil || strings.Contains(yamledit.Canonical(text), d.Name()) {
			return true
		}
	}
	return false
}

// File returns the template file, which needs no other file of the bundle.
func (d Default) File() []byte {
	const eachAlert = "range .Alerts }}"
	name := "quorate.default." + d.service
	message := strings.ReplaceAll(text(name+".message", "message "+d.format), eachAlert, eachAlert+"{{ if not ("+isOurs+") }}{{ continue }}{{ end }}")

	return []byte(strings.NewReplacer(
		"@DEFAULT@", d.Name(),
		"@NAME@", name,
		"@IS_OURS@", isOurs,
		"@THEIR_TEXT@", d.layout.text(),
		"quorate.layout", name+".layout", // a copy of quorate.tmpl can be from another release
	).Replace(defaultTemplate + "\n" + message + "\n" + layoutSource))
}

// text returns template code that prints the user's alerts. It reads the variables of default.tmpl.
func (l layout) text() string {
	if l.list == "" {
		return ""
	}
	return l.head + l.section("Firing") + l.section("Resolved") + l.foot + `{{ if $hasOurs }}{{ "\n" }}{{ end }}`
}

// section returns template code for the user's alerts that are "Firing" or "Resolved". A template cannot filter a list, so in a group
// that also has Quorate's alerts, each is printed as a list of one.
func (l layout) section(status string) string {
	const alerts = `{{ $all := .Alerts.@STATUS@ }}{{ if $hasOurs }}` +
		`{{ range $i, $alert := $all }}{{ if not (` + isOurs + `) }}{{ template "@LIST@" slice (slice $all $i) 0 1 }}{{ end }}{{ end }}` +
		`{{ else }}{{ template "@LIST@" $all }}{{ end }}`

	code := "\n{{ if $hasTheir@STATUS@ }}" + l.margin + l.heading + "Alerts @STATUS@:\n" + alerts + l.margin + "{{ end }}"
	return strings.NewReplacer("@STATUS@", status, "@LIST@", l.list).Replace(code)
}
