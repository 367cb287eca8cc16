package promql

import (
	"slices"
	"strings"
)

// A Selector is a place in an expression that reads series.
type Selector struct {
	Text     string // as it is written, without a range or an offset
	Name     string // the name before the braces, or ""
	Matchers string // the text between the braces

	start int
}

// Metric returns the name of the metric, which can also be between the braces. It returns "" if the selector has no fixed name.
func (s Selector) Metric() string {
	for _, m := range Matchers(s.Matchers) {
		if m.IsName() {
			return m.Value
		}
	}
	return s.Name
}

// Selectors returns the selectors of an expression in their order. It never takes a keyword, such as offset, for the name of a metric.
func Selectors(expr string) (all []Selector) {
	for rest := withoutBlanks(expr); len(rest) > 0; {
		length, isSelector := rest.firstPhrase()
		if isSelector {
			all = append(all, newSelector(expr, rest[:length]))
		}
		rest = rest[length:]
	}
	return all
}

// ReplaceSelectors replaces each selector by the result of replace. A range or an offset stays behind that result.
func ReplaceSelectors(expr string, replace func(Selector) string) string {
	var out strings.Builder
	copied := 0
	for _, s := range Selectors(expr) {
		out.WriteString(expr[copied:s.start])
		out.WriteString(replace(s))
		copied = s.start + len(s.Text)
	}
	return out.String() + expr[copied:]
}

// newSelector returns the selector that consists of some tokens of expr.
func newSelector(expr string, own tokenList) Selector {
	first, last := own[0], own[len(own)-1]
	s := Selector{Text: expr[first.Start:last.end()], start: first.Start}

	if first.Kind == Word {
		s.Name = first.Text
		own = own[1:]
	}
	if len(own) > 0 {
		s.Matchers = expr[own[0].end():last.Start]
	}
	return s
}

// isOneOf reports whether the token is one of some keywords. PromQL ignores their case.
func (t Token) isOneOf(keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return strings.EqualFold(t.Text, keyword) })
}

// A tokenList has tokens without space and comments.
type tokenList []Token

func withoutBlanks(expr string) (list tokenList) {
	for t := range Tokens(expr) {
		if !t.IsBlank() {
			list = append(list, t)
		}
	}
	return list
}

// at returns the token with an index, or a token without text if there is none.
func (l tokenList) at(i int) Token {
	if i < 0 || i >= len(l) {
		return Token{}
	}
	return l[i]
}

// firstPhrase returns how many tokens at the start belong together: a selector, a keyword with its list of labels, or a single token.
func (l tokenList) firstPhrase() (length int, isSelector bool) {
	first, next := l[0], l.at(1)
	switch {
	case first.Kind != Word:
		length = l.enclosed("{", "}")
		return max(length, 1), length > 0
	case first.isOneOf("by", "without", "on", "ignoring", "group_left", "group_right"):
		return 1 + l[1:].enclosed("(", ")"), false
	case first.isOneOf("and", "or", "unless", "atan2", "bool", "offset", "inf", "nan"):
		return 1, false
	case next.Text == "(", next.isOneOf("by", "without"): // a function or an aggregation
		return 1, false
	}
	return 1 + l[1:].enclosed("{", "}"), true
}

// enclosed returns the number of tokens from the bracket at the start to its partner. It returns 0 if one of them is missing, or if
// another pair begins between them.
func (l tokenList) enclosed(opening, closing string) int {
	if l.at(0).Text != opening {
		return 0
	}
	for i := 1; i < len(l) && l[i].Text != opening; i++ {
		if l[i].Text == closing {
			return i + 1
		}
	}
	return 0
}
