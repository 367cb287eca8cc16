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

// checkText refuses a text with control characters, or one that exceeds the limits, before it is parsed. The YAML library refuses control
// characters too, but its error has no line number.
func checkText(text string) *Error {
	number := 0
	for line := range strings.Lines(text) {
		number++
		// U+FFFD stands for bytes that are not UTF-8. They are allowed in comments, so they are ignored here; checkScalars finds them in
		// keys and values.
		if damage := textfile.Damage(strings.ReplaceAll(line, "\ufffd", "")); damage != "" {
			return &Error{Line: number, Text: "the line " + damage}
		}
	}
	return checkLimits(text)
}

// checkScalars refuses keys and values that are valid YAML but differ from what they look like, for example because of a non-breaking
// space. It also removes the curly quotes around a value.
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
	if !strings.ContainsFunc(n.Value[size:], textfile.IsCurlyQuote) { // a comma or a # has cut off the closing quote
		return &Error{Line: n.Line, Text: "the line " + textfile.Cause(string(first))}
	}
	n.Value = textfile.Unquote(n.Value)
	n.Style = yaml.DoubleQuotedStyle
	return nil
}

// hasOddSeparator returns whether a value without quotes has an odd space, such as a non-breaking one, where YAML needs an ordinary
// space. These places are the ends of the value, after a dash or a colon, and before a comment.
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

// syntaxError converts an error of the YAML library. Where it can, it replaces the library's text by the likely cause: a character from a
// word processor or a web page, or a common typing error.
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
	// Prefer a cause next to the reported line. But the library sometimes reports only the first line of the mapping, so keep the first
	// certain cause in any other line as a fallback.
	var elsewhere *Error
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
	if slip := findWrongIndentation(text, err); slip != nil {
		return slip
	}
	return &Error{Line: reportedLine, Text: message, Syntax: true, Vague: true}
}

// causeIn returns a likely reason why a line is invalid YAML, or "". certain is true if a valid line hardly ever looks like this one.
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

// NeedsQuotes returns whether Documents would change a value that is written without quotes, for example by removing an invisible
// character. Such a value must be written in double quotes, and the file must be passed through EscapeHidden.
func NeedsQuotes(text string) bool {
	first, _ := utf8.DecodeRuneInString(text)
	return textfile.IsCurlyQuote(first) || strings.ContainsFunc(text, isHidden)
}

// EscapeHidden replaces invisible characters and odd spaces in a YAML text by escapes such as \u00A0. YAML reads escapes only in double
// quotes. So the caller must make sure that such characters occur only in double quotes or in comments.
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
