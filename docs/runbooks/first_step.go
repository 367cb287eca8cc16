package runbooks

import "strings"

// FirstStep returns the first step of an alert's runbook, or "".
func FirstStep(alert string) string {
	page, err := pages.ReadFile(alert + ".md")
	if err != nil {
		return "" // an alert of the user
	}
	_, todo, _ := strings.Cut(string(page), "\n## What to do\n1. ")
	var words []string
	for line := range strings.Lines(todo) {
		if len(words) > 0 && !strings.HasPrefix(line, " ") { // the further lines of a step are indented
			break
		}
		words = append(words, strings.Fields(line)...)
	}
	return strings.Join(words, " ")
}
