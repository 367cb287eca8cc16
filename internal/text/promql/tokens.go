// Package promql finds the tokens and the selectors of a PromQL expression.
//
// It does not check the syntax, so it also reads parts of expressions, and those with variables of Grafana or verbs of printf. The
// parser of Prometheus is used only in tests, because linking it would add much to the memory of the exporter.
package promql

import (
	"iter"
	"strconv"
	"strings"
)

// A Kind is the class of a Token.
type Kind int

// The kinds of tokens.
const (
	Symbol     Kind = iota // one byte of no other kind, such as ( or +
	Space                  // spaces, tabs and line breaks
	Comment                // from # to the end of the line
	String                 // with its quotes
	Word                   // a keyword, or the name of a metric, label or function
	Variable               // $name
	Number                 // also a duration; each sign is a Symbol, even that of an exponent
	Comparison             // also the operator of a matcher
	Range                  // [RANGE] or [RANGE:STEP], with its brackets
)

// A Token is a part of an expression.
type Token struct {
	Kind  Kind
	Text  string
	Start int // the offset in the expression, in bytes
}

func (t Token) end() int { return t.Start + len(t.Text) }

// IsBlank reports whether the token is space or a comment.
func (t Token) IsBlank() bool { return t.Kind == Space || t.Kind == Comment }

// Value returns the content of a valid String, and the text of any other token.
func (t Token) Value() string {
	if t.Kind != String {
		return t.Text
	}
	rest, isClosed := strings.CutSuffix(t.Text[1:], t.Text[:1])
	if !isClosed {
		return t.Text
	}
	if t.Text[0] == '`' {
		return rest
	}

	var value strings.Builder
	for rest != "" {
		char, isMultibyte, tail, err := strconv.UnquoteChar(rest, t.Text[0])
		switch {
		case err != nil:
			return t.Text
		case isMultibyte:
			value.WriteRune(char)
		default:
			value.WriteByte(byte(char))
		}
		rest = tail
	}
	return value.String()
}

// Tokens returns all tokens, whose texts add up to the expression. A String or Range that is not closed ends with the expression.
func Tokens(expr string) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		for start := 0; start < len(expr); {
			kind, length := firstToken(expr[start:])
			if !yield(Token{Kind: kind, Text: expr[start : start+length], Start: start}) {
				return
			}
			start += length
		}
	}
}

// WithoutComments returns an expression without its comments, except for those inside a Range.
func WithoutComments(expr string) string {
	var out strings.Builder
	for t := range Tokens(expr) {
		if t.Kind != Comment {
			out.WriteString(t.Text)
		}
	}
	return out.String()
}

const (
	spaces      = " \t\r\n"
	digits      = "0123456789"
	letters     = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
	comparisons = "<>=!~"
)

// firstToken returns the kind and the length of the token with which a text begins. The text must not be empty.
func firstToken(text string) (kind Kind, length int) {
	beginsWith := func(set string) bool { return strings.IndexByte(set, text[0]) >= 0 }
	lengthWith := func(set string) int { return len(text) - len(strings.TrimLeft(text[1:], set)) }

	switch {
	case beginsWith(spaces):
		return Space, lengthWith(spaces)
	case beginsWith("#"):
		return Comment, commentLength(text)
	case beginsWith("\"'`"):
		return String, stringLength(text)
	case beginsWith("["):
		return Range, rangeLength(text)
	case beginsWith(letters + ":"):
		return Word, lengthWith(letters + digits + ":")
	case beginsWith("$"):
		return Variable, lengthWith(letters + digits + ":")
	case beginsWith(digits):
		return Number, lengthWith(letters + digits + ".")
	case beginsWith(comparisons):
		return Comparison, lengthWith(comparisons)
	}
	return Symbol, 1
}

func commentLength(text string) int {
	if end := strings.IndexAny(text, "\r\n"); end >= 0 {
		return end
	}
	return len(text)
}

func stringLength(text string) int {
	quote := text[0]
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == quote:
			return i + 1
		case text[i] == '\\' && quote != '`':
			i++
		}
	}
	return len(text)
}

func rangeLength(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case ']':
			return i + 1
		case '#':
			i += commentLength(text[i:])
		}
	}
	return len(text)
}
