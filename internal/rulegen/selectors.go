package rulegen

import (
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/promql"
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
	return promql.ReplaceSelectors(query, func(found promql.Selector) string {
		s := Selector{Name: found.Name, Matchers: found.Matchers, ReadsPast: found.ReadsPast}
		if !s.IsRecord() && !isExported(s.Name) {
			return found.Text
		}
		return replace(s)
	})
}

// isSelector reports whether a query is one selector and nothing else.
func isSelector(query string) bool {
	all := promql.Selectors(query)
	return len(all) == 1 && all[0].Text == query
}
