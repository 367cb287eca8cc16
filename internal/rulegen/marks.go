package rulegen

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// markedQuery matches the start of a query that MarkAsUsers has marked, with an "unless" or an "and" before it.
var markedQuery = lazyregexp.New(`(?:(?:unless|and) on ?\([\w, ]+\) )?\bsort\(`)

// MarkAsUsers marks a query that comes from the user's settings, so that WithoutUsersQueries finds it after Prometheus has reformatted
// the rule. The mark is a function that changes no result, and that no shipped rule calls.
func MarkAsUsers(query string) string { return "sort(" + query + ")" }

// WithoutUsersQueries removes the marked queries from an expression.
func WithoutUsersQueries(expr string) string {
	var kept strings.Builder
	for {
		at := markedQuery.FindStringIndex(expr)
		if at == nil {
			return kept.String() + expr
		}
		kept.WriteString(expr[:at[0]])
		_, expr, _ = splitArguments(expr[at[1]:]) // nothing follows a bracket that is not closed
	}
}
