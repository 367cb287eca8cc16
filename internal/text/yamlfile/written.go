package yamlfile

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
)

// An original finds out how a parsed value was written in the file, before textfile.Clean removed characters from it.
//
// It is a cursor that moves forward through two texts at once: the written one, and the clean one that the parser has read. That works
// because the clean text has the same characters in the same order, except that some are removed and all line ends are \n.
type original struct {
	written, clean string // the rest of each text, from the cursor on
	line, column   int    // of the cursor in the clean text
	secrets        []string
}

// restore puts back the characters that textfile.Clean has removed from the values below n. It does so for values in straight quotes, and
// for the values of the keys in o.secrets.
func (o *original) restore(n *yaml.Node) {
	for i, child := range n.Content {
		switch {
		case child.Kind != yaml.ScalarNode:
			o.restore(child)
		case n.Kind == yaml.MappingNode && i%2 == 0: // a key
		case IsQuoted(child):
			o.restoreQuoted(child)
		case n.Kind == yaml.MappingNode && child.Style == 0 && slices.Contains(o.secrets, n.Content[i-1].Value):
			o.restorePlain(child)
		}
	}
}

// IsQuoted returns whether a value is in quotes.
func IsQuoted(n *yaml.Node) bool { return n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 }

var quotedValue = regexp.MustCompile(`^(?s:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')`)

func (o *original) restoreQuoted(n *yaml.Node) {
	o.moveTo(n)
	start := strings.IndexAny(o.written, `"'`) // an anchor can come first
	quoted := quotedValue.FindString(o.written[max(start, 0):])
	var value string
	if strings.ContainsFunc(quoted, isHidden) && yaml.Unmarshal([]byte(quoted), &value) == nil {
		n.Value = value
	}
}

func (o *original) restorePlain(n *yaml.Node) {
	o.moveTo(n)
	// A node with an anchor begins at "&NAME ". Move past that, to the value.
	if n.Anchor != "" {
		valueColumn := n.Column + len("& ") + len(n.Anchor)
		for o.line == n.Line && o.clean != "" && o.column < valueColumn {
			o.step()
		}
	}
	if n.Value == "" || !strings.HasPrefix(o.clean, n.Value) { // the value is empty, or has several lines
		return
	}

	from := o.written
	for range n.Value {
		o.step()
	}
	o.skipRemoved()
	value := strings.TrimRight(from[:len(from)-len(o.written)], " ")

	hasNonASCII := strings.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf })
	if hasNonASCII {
		n.SetString(strings.ToValidUTF8(value, "\ufffd"))
		n.Style = yaml.DoubleQuotedStyle // checkScalars does not change or refuse a value in quotes
	}
}

// moveTo moves the cursor to the beginning of a node. If characters were removed at that place, the cursor stops before them.
func (o *original) moveTo(n *yaml.Node) {
	for o.clean != "" && o.isBefore(n) {
		o.step()
	}
}

func (o *original) isBefore(n *yaml.Node) bool {
	if o.line != n.Line {
		return o.line < n.Line
	}
	return o.column < n.Column
}

// step moves the cursor past the next character of the clean text.
func (o *original) step() {
	o.skipRemoved()
	_, size := utf8.DecodeRuneInString(o.written)
	o.written = o.written[size:]
	r, size := utf8.DecodeRuneInString(o.clean)
	o.clean = o.clean[size:]
	o.column++
	if r == '\n' {
		o.line++
		o.column = 1
	}
}

// skipRemoved moves the cursor past the characters that textfile.Clean has removed at this place.
func (o *original) skipRemoved() {
	next, _ := utf8.DecodeRuneInString(o.clean)
	for o.written != "" {
		r, size := utf8.DecodeRuneInString(o.written)
		if r == next || textfile.IsLineEnd(r) {
			return
		}
		o.written = o.written[size:]
	}
}
