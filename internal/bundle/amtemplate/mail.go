package amtemplate

import (
	_ "embed"
	"strings"
)

//go:embed mail.tmpl
var mailSource string

const mailHeader = `{{/* The subject and the text of a mail, for alertmanager.yml. "make docs" writes this file from internal/bundle/amtemplate. */}}

`

// MailFile returns examples/quorate.tmpl. It has only the templates of File that a plain mail needs, for a user without a bundle.
func MailFile() []byte { return []byte(mailHeader + mailTemplates()) }

// mailTemplates returns the definitions of quorate.mail.subject and quorate.mail.body.
func mailTemplates() string {
	const all = "true"
	f := format{name: "quorate.mail", limit: mailLimit, detailed: true}

	return f.expand(strings.ReplaceAll(mailSource, "@IS_OURS@", isOurs), all) + "\n" + f.templates(all)
}
