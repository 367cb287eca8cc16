// Package runbooks has the pages that alerts point to in the program: one an alert, and an index. Pages with lowercase
// names describe repairs by hand.
package runbooks

import (
	"embed"
	"io/fs"
	"strings"
)

//go:embed *.md
var pages embed.FS

// Pages are the runbook pages by name: NodeDown.md and so on, and README.md.
func Pages() fs.FS { return pages }

// Meaning returns the first sentence of the runbook of an alert, or "".
func Meaning(alert string) string {
	text, err := pages.ReadFile(alert + ".md")
	_, body, found := strings.Cut(string(text), "## Meaning\n")
	if err != nil || !found {
		return ""
	}
	body, _, _ = strings.Cut(body, "\n\n")
	sentence, _, _ := strings.Cut(strings.Join(strings.Fields(body), " "), ". ")
	return strings.TrimSuffix(sentence, ".") + "."
}

// PlainText removes the marks of Markdown for emphasis and code from a text.
func PlainText(text string) string { return strings.NewReplacer("*", "", "`", "").Replace(text) }
