package rulegen

import "github.com/quorate/quorate/internal/text/promql"

// isSelector reports whether a query is one selector and nothing else.
func isSelector(query string) bool {
	all := promql.Selectors(query)
	return len(all) == 1 && all[0].Text == query
}
