package yamlfile

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
)

// docs/reference/files.md lists these limits.
const (
	// maxDepth is much more than a real file needs. The time of the parser grows with the square of the depth.
	maxDepth = 200
	// maxValues limits the keys and values of a file. It allows 5,000 guests with several disks each.
	maxValues = 1_000_000
	// maxAliased limits the keys and values that result from replacing aliases. A few lines of nested aliases can expand to billions.
	maxAliased = 300_000
	// maxText limits the bytes in all keys and values, counted after the aliases are replaced.
	maxText = textfile.MaxCluster
)

// checkLimits refuses a text that would cost the parser too much time or memory. It runs before the parser, so it can only estimate. The
// depth is the number of open brackets, or of dashes at the beginning of a line. Each dash, opening bracket, comma and colon counts as a
// value.
func checkLimits(text string) *Error {
	number := 0 // of the line
	openBrackets := 0
	values := 0
	for line := range strings.Lines(text) {
		number++
		indent := line[:len(line)-len(strings.TrimLeft(line, " -?"))]
		dashes := len(indent) - strings.Count(indent, " ")
		depth := dashes
		values += dashes

		for i := len(indent); i < len(line); i++ {
			switch line[i] {
			case '[', '{':
				openBrackets++
				values++
				depth = max(depth, openBrackets)
			case ']', '}':
				openBrackets = max(openBrackets-1, 0)
			case ',', ':':
				values++
			}
		}

		if depth > maxDepth {
			return &Error{Line: number, Text: fmt.Sprintf("the file is nested too deeply: the maximum is %d levels", maxDepth)}
		}
		if values > maxValues {
			return &Error{Line: number, Text: fmt.Sprintf("the file has more than %d values", maxValues)}
		}
	}
	return nil
}

// An expandedSize is the size that a tree would have after its aliases are replaced. It is counted without building that tree.
type expandedSize struct{ values, aliased, bytes int }

// add adds the size of the tree n, and stops at the first limit that is exceeded. If n was reached through aliases, aliasLine is the line
// of the outermost one, for the error. Otherwise it is 0.
func (m *expandedSize) add(n *yaml.Node, depth, aliasLine int) *Error {
	if n.Kind == yaml.AliasNode {
		if aliasLine == 0 {
			aliasLine = n.Line
		}
		n = n.Alias
	}

	line := n.Line
	m.values++
	m.bytes += len(n.Value)
	if aliasLine != 0 {
		line = aliasLine
		m.aliased++
	}

	exceeded := ""
	switch {
	case depth > maxDepth && len(n.Content) > 0: // an alias can contain itself
		exceeded = fmt.Sprintf("%d levels", maxDepth)
	case m.aliased > maxAliased:
		exceeded = fmt.Sprintf("%d values from aliases", maxAliased)
	case m.values > maxValues:
		exceeded = fmt.Sprintf("%d values", maxValues)
	case m.bytes > maxText:
		exceeded = fmt.Sprintf("%d MiB of text", maxText>>20)
	}
	if exceeded != "" {
		return &Error{Line: max(line, 1), Text: "the file has more than " + exceeded + " after all aliases are replaced"}
	}

	for _, child := range n.Content {
		if err := m.add(child, depth+1, aliasLine); err != nil {
			return err
		}
	}
	return nil
}
