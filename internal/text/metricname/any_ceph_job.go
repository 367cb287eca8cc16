package metricname

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// AnyJob is the value of a job matcher that accepts each job. Only the rules for the DefaultNames have it: their users write the scrape
// jobs themselves, and may give the one for Ceph any name. For other Names, Query replaces it by their jobs.
const AnyJob = ".+"

// These patterns are only for the shipped rules, in the form that Query gives them.
const (
	matcherList    = `\{(?:[^{}"']|"[^"]*"|'[^']*')*\}`
	cephSelector   = `\bceph_\w+` + matcherList
	optionalOffset = `(?: offset \w+)?`
)

var (
	// ownCephSelector matches a selector for a metric about Ceph that no other exporter has.
	ownCephSelector = lazyregexp.New(`\bquorate_ceph_\w+` + matcherList + `|\bquorate_source_\w+\{[^{}]*\bsource=~?["']ceph[^{}]*\}`)
	// sharedCephVector matches the smallest instant vector around a selector for a metric that Ceph's module has too.
	sharedCephVector = lazyregexp.New(`\w+\(` + cephSelector + `\[\w+\]` + optionalOffset + `\)|timestamp\(` + cephSelector + `\)|` +
		cephSelector + optionalOffset)
	selectorMatchers = lazyregexp.New(matcherList)
	// otherCephFilter matches what FromAnyCephJob puts after such a vector.
	otherCephFilter = lazyregexp.New(` unless \([\w(]*ceph_\w+\{job!~[^{}]*\}[^{}]*` +
		` unless on \(cluster, job, instance\) quorate_source_up\{job!~[^{}]*\}\)`)
)

// ReadsAnyCephJob reports whether the expression of an installed rule reads the health of Ceph from a job with any name.
func ReadsAnyCephJob(expression string) bool {
	return strings.Contains(expression, `ceph_health_status{job=~"`+AnyJob+`"}`)
}

// FromAnyCephJob changes a result of Query or Template so that it reads the metrics of Ceph from each job that scrapes Quorate's
// exporters. Outside of the default jobs, a ceph_* series counts only if its target has quorate_source_up, which Ceph's module lacks.
// For other names than the DefaultNames, the text stays as it is.
func (n Names) FromAnyCephJob(text, quote string) string {
	if !n.IsDefault() {
		return text
	}
	ours := "job=~" + quote + n.JobPattern() + quote
	all := "job=~" + quote + AnyJob + quote
	others := "{job!~" + quote + n.JobPattern() + quote + "}"

	text = ownCephSelector.ReplaceAllStringFunc(text, func(selector string) string {
		if strings.HasPrefix(selector, "quorate_ceph_network_") { // these come with the job for the nodes
			return selector
		}
		return strings.Replace(selector, ours, all, 1)
	})

	// The matchers of the selector are not repeated, because in a template they can have a verb of printf.
	return sharedCephVector.ReplaceAllStringFunc(text, func(vector string) string {
		if !strings.Contains(vector, ours) { // the end of the name of a recording rule
			return vector
		}
		return fmt.Sprintf("(%s unless (%s unless on (cluster, job, instance) quorate_source_up%s))",
			strings.Replace(vector, ours, all, 1), selectorMatchers.ReplaceAllString(vector, others), others)
	})
}
