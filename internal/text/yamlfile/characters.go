package yamlfile

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/text/textfile"
)

// checkText refuses a text before it is parsed. The library refuses control characters too, but names no line.
func checkText(text string) *Error {
	number := 0
	for line := range strings.Lines(text) {
		number++
		// A comment can have characters that are not UTF-8. checkScalars finds those in values.
		if damage := textfile.Damage(strings.ReplaceAll(line, "\ufffd", "")); damage != "" {
			return &Error{Line: number, Text: "the line " + damage}
		}
	}
	return checkLimits(text)
}

// checkScalars finds characters with which a key or a value is valid YAML, but not what it looks like. It removes curly quotes.
func checkScalars(n *yaml.Node, isKey bool) *Error {
	if isBareTemplate(n) {
		return &Error{Line: n.Line, Text: bareTemplate}
	}
	for i, child := range n.Content {
		childIsKey := n.Kind == yaml.MappingNode && i%2 == 0
		if err := checkScalars(child, childIsKey); err != nil {
			return err
		}
	}

	if n.Kind != yaml.ScalarNode {
		return nil
	}
	if strings.Contains(n.Value, "\ufffd") {
		return &Error{Line: n.Line, Text: "the line " + textfile.Damage("\ufffd")}
	}
	if n.Style != 0 { // quotes say that the text is meant as it is
		return nil
	}
	isKeyWithOddSpace := isKey && strings.ContainsFunc(n.Value, textfile.IsOddSpace)
	if isKeyWithOddSpace || hasOddSeparator(n.Value) {
		return &Error{Line: n.Line, Text: "the line " + textfile.Cause("\u00a0")}
	}

	first, size := utf8.DecodeRuneInString(n.Value)
	if !textfile.IsCurlyQuote(first) {
		return nil
	}
	if !strings.ContainsFunc(n.Value[size:], textfile.IsCurlyQuote) { // a comma or a # has ended the value
		return &Error{Line: n.Line, Text: "the line " + textfile.Cause(string(first))}
	}
	n.Value = textfile.Unquote(n.Value)
	n.Style = yaml.DoubleQuotedStyle
	return nil
}

// hasOddSeparator returns whether a value without quotes has an odd space where YAML needs or ignores a space.
func hasOddSeparator(value string) bool {
	for i, r := range value {
		if !textfile.IsOddSpace(r) {
			continue
		}
		before := value[:i]
		after := value[i+utf8.RuneLen(r):]
		if before == "" || before == "-" || after == "" || strings.HasSuffix(before, ":") || strings.HasPrefix(after, "#") {
			return true
		}
	}
	return false
}

var (
	libraryError  = regexp.MustCompile(`^(?:yaml: )?(?:line (\d+): )?(.*)`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced`)
)

// syntaxError adds the line to an error of the library, and the cause if an editor or a web page has changed the text.
func syntaxError(text string, err error) *Error {
	parts := libraryError.FindStringSubmatch(err.Error())
	message := parts[2]
	if found := unknownAnchor.FindStringSubmatch(message); found != nil { // this error has no line number
		anchor := found[1]
		before, _, _ := strings.Cut(text, "*"+anchor)
		return &Error{Line: 1 + strings.Count(before, "\n"), Text: message, Anchor: anchor, Syntax: true}
	}

	reportedLine, _ := strconv.Atoi(parts[1])
	reportedLine = max(reportedLine, 1)
	var elsewhere *Error // the library can name the line in which a mapping begins, far above the cause
	number := 0
	for line := range strings.Lines(text) {
		number++
		cause, certain := causeIn(line)
		switch {
		case cause != "" && number >= reportedLine-1 && number <= reportedLine+1:
			return &Error{Line: number, Text: "the line " + cause, Syntax: true}
		case certain && elsewhere == nil:
			elsewhere = &Error{Line: number, Text: "the line " + cause, Syntax: true}
		}
	}

	if elsewhere != nil {
		return elsewhere
	}
	if slip := findTypo(text, reportedLine, err); slip != nil {
		return slip
	}
	return &Error{Line: reportedLine, Text: message, Syntax: true, Vague: true}
}

// causeIn returns what can make a line invalid YAML, or "". certain is true if a valid line hardly ever looks like this.
func causeIn(line string) (cause string, certain bool) {
	content := strings.TrimLeft(line, " ")
	first, _ := utf8.DecodeRuneInString(content)
	switch {
	case first == '\t':
		return "begins with a tab: use spaces", false
	case strings.HasPrefix(content, "```"), strings.HasPrefix(content, "~~~"):
		return "belongs to Markdown: remove it", true
	case first == '#':
		return "", false
	}
	content, _, _ = strings.Cut(content, " #")
	return textfile.Cause(content), textfile.IsOddSpace(first) || first == utf8.RuneError
}

// NeedsQuotes returns whether Documents returns a text unchanged only if it is written in double quotes, with EscapeHidden.
func NeedsQuotes(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	return textfile.IsCurlyQuote(first) || strings.ContainsFunc(text, isHidden)
}

// EscapeHidden writes the characters that people do not see as escapes. They must be only in comments and in double quotes.
func EscapeHidden(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, r := range string(text) {
		switch {
		case !isHidden(r):
			out = utf8.AppendRune(out, r)
		case r <= 0xffff:
			out = fmt.Appendf(out, `\u%04X`, r)
		default:
			out = fmt.Appendf(out, `\U%08X`, r)
		}
	}
	return out
}

func isHidden(r rune) bool {
	if r < utf8.RuneSelf {
		return false
	}
	return textfile.IsInvisible(r) || textfile.IsOddSpace(r) || plaintext.IsControl(r)
}
