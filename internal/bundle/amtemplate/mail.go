package amtemplate

import (
	_ "embed"
	"strings"
)

//go:embed mail.tmpl
var mailSource string

// mailTemplates returns the definitions of quorate.mail.subject and quorate.mail.body.
func mailTemplates() string {
	const all = "true"
	f := format{name: "quorate.mail", limit: mailLimit, detailed: true}

	return f.expand(strings.ReplaceAll(mailSource, "@IS_OURS@", isOurs), all) + "\n" + f.templates(all)
}
