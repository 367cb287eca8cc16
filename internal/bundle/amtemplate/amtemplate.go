// Package amtemplate makes the message templates for a user's own Alertmanager, which sends its messages without Quorate's relay.
//
// layout.tmpl has the words, escapes and limits of all formats. A template of Alertmanager 0.25 cannot pass on both the alerts and a
// format, so title.tmpl and text.tmpl are repeated for each format, and pass on strings.
package amtemplate

import (
	_ "embed"
	"strings"
)

// Path is the place of the template file in the bundle.
const Path = "templates/quorate.tmpl"

var (
	//go:embed quorate.tmpl
	fileSource string
	//go:embed layout.tmpl
	layoutSource string
	//go:embed mail.tmpl
	mailSource string
	//go:embed title.tmpl
	titleSource string
	//go:embed text.tmpl
	textSource string
	//go:embed main_alert.tmpl
	mainAlertSource string
)

// File returns the template file for mails and chats. It is a part of each bundle, and `make install` installs it as examples/quorate.tmpl.
func File() []byte {
	return []byte(strings.Join([]string{
		expand(strings.NewReplacer("@LAYOUT@", layoutSource, "@MAIL@", mailSource).Replace(fileSource), "@IS_OURS@", isOurs),
		title("quorate.title", "title"),
		title("quorate.slack.title", "title tags"),
		title("quorate.telegram.title", "title tags usernames"),
		title("quorate.markdown.title", "title markdown"),
		text("quorate.text", "text"),
		text("quorate.short.text", "text short"),
		text("quorate.long.text", "text long"),
		text("quorate.html.text", "text long tags html"),
		text("quorate.slack.text", "text tags"),
		text("quorate.telegram.text", "text tags usernames"),
		text("quorate.markdown.text", "text markdown"),
		mailText(),
	}, "\n"))
}

// Files returns all template files, by their places in the bundle.
func Files() map[string][]byte {
	files := map[string][]byte{Path: File()}
	for _, d := range Defaults() {
		files[d.Path()] = d.File()
	}
	return files
}

// title returns the definition of a template that prints a title. layout.tmpl lists the words of a format.
func title(name, format string) string {
	return expand(titleSource, "@NAME@", name, "@FORMAT@", format)
}

// text returns the definition of a template that prints a text, with the summaries of the other alerts.
func text(name, format string) string {
	return expand(textSource, "@NAME@", name, "@FORMAT@", format, "@IS_MAIN@", "eq .Fingerprint $main.Fingerprint", "@DESCRIPTION@", "")
}

// mailText returns the definition of the text of a mail, which has room for the description of each firing alert.
func mailText() string {
	// The text does not name a main alert that has ended, so a list without it would look as if that alert still fired.
	const isMain = `and (eq .Fingerprint $main.Fingerprint) (or (eq .Status "firing") (not $more))`
	const description = `
    {{- if eq .Status "firing" }}{{ $line = or (reReplaceAll "(?s)\\s*First step: .*" "" .Annotations.description) $line }}{{ end }}`

	return expand(textSource, "@NAME@", "quorate.mail.text", "@FORMAT@", "text long paragraphs", "@IS_MAIN@", isMain, "@DESCRIPTION@", description)
}

// expand fills in @MAIN@, and the placeholders in pairs of a name and a text.
func expand(source string, pairs ...string) string {
	return strings.NewReplacer(append(pairs, "@MAIN@\n", mainAlertSource)...).Replace(source)
}
