package yamlfile

import (
	"regexp"
	"slices"
	"sort"
	"strings"
)

const wrongIndentation = "the indentation does not fit the lines above: begin the line in the same column as the other entries of its level"

// entryLine matches a line that begins an entry of a list or a mapping. Any other line could become a part of the text above it.
var entryLine = regexp.MustCompile(`^ *(?:-|[^\s#][^#]*?:)(?:\s|$)`)

// findWrongIndentation returns the line at which parsing fails, if another indentation repairs that line. The YAML library reports the
// line at which the surrounding mapping begins, or the one before.
func findWrongIndentation(text string, reported error) *Error {
	lines := strings.Split(text, "\n")
	failsUpTo := func(i int) bool {
		err := parseError(lines[:i+1])
		return err != nil && err.Error() == reported.Error()
	}
	i := sort.Search(len(lines), failsUpTo)
	if i == len(lines) || !entryLine.MatchString(lines[i]) {
		return nil
	}

	// The line can open a bracket, and the file can have further mistakes. So either its start or all of it must become valid.
	repaired := slices.Clone(lines)
	for _, column := range openColumns(lines[:i]) {
		repaired[i] = strings.Repeat(" ", column) + strings.TrimLeft(lines[i], " ")
		if parses(repaired[:i+1]) || parses(repaired) {
			return &Error{Line: i + 1, Text: wrongIndentation, Syntax: true}
		}
	}
	return nil
}

// openColumns returns the columns of the innermost lists and mappings that a line after these could continue.
func openColumns(lines []string) (columns []int) {
	const most = 8 // each column costs a run of the parser

	for _, line := range slices.Backward(lines) {
		if !entryLine.MatchString(line) {
			continue
		}
		afterDashes := len(line) - len(strings.TrimLeft(line, " -"))
		afterSpaces := len(line) - len(strings.TrimLeft(line, " "))
		for _, column := range []int{afterDashes, afterSpaces} {
			if len(columns) < most && (columns == nil || column < columns[len(columns)-1]) {
				columns = append(columns, column)
			}
		}
	}
	return columns
}
