package rulegen

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Selector is a place in a query that reads a metric of the exporter or a recording rule.
type Selector struct {
	Name      string
	Matchers  string // without the braces
	ReadsPast bool   // a range or an offset follows
}

var selectedRecord = lazyregexp.New(`^[a-z_]+(?::\w+)+$`)

// IsRecord reports whether the selector reads a recording rule.
func (s Selector) IsRecord() bool { return selectedRecord.MatchString(s.Name) }

// String returns the selector as PromQL, without its range and offset.
func (s Selector) String() string {
	if s.Matchers == "" {
		return s.Name
	}
	return s.Name + "{" + s.Matchers + "}"
}

// ReplaceSelectors replaces each selector in a query by the result of replace. A range or an offset stays behind that result.
func ReplaceSelectors(query string, replace func(Selector) string) string {
	var out strings.Builder
	for {
		at := queryToken.FindStringIndex(query)
		if at == nil {
			return out.String() + query
		}
		out.WriteString(query[:at[0]])
		token := query[at[0]:at[1]]
		query = query[at[1]:]

		name, matchers, _ := strings.Cut(strings.TrimSuffix(token, "}"), "{")
		s := Selector{Name: name, Matchers: matchers, ReadsPast: strings.HasPrefix(query, "[") || strings.HasPrefix(query, " offset ")}
		if s.IsRecord() || isExported(name) {
			token = replace(s)
		}
		out.WriteString(token)
	}
}
