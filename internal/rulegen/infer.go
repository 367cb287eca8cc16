package rulegen

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

var (
	nodeJobSelector = lazyregexp.New(`\bup\{job="([^"]+)"\}`)
	allJobsSelector = lazyregexp.New(`\bjob=~"([^"]+)"`)
	prefixedMetric  = lazyregexp.New(`(?:^|[^\w:])(\w*)pve_guest_info\{`)
)

// NamesIn takes the expressions of installed rules, and infers the Names for which these rules were generated. A name that cannot be
// inferred has its value from DefaultNames. readsAllJobs is true if the rules read their metrics from any job, as those of older releases
// do.
func NamesIn(expressions []string) (n Names, readsAllJobs bool) {
	n = DefaultNames()
	text := strings.Join(expressions, "\n")
	if job := mostFrequent(nodeJobSelector.FindAllStringSubmatch(text, -1)); job != "" {
		n.NodeJob = job
	}
	n.Prefix = mostFrequent(prefixedMetric.FindAllStringSubmatch(text, -1))

	pattern := mostFrequent(allJobsSelector.FindAllStringSubmatch(text, -1))
	if pattern == "" {
		return n, len(expressions) > 0
	}
	n.OtherJobs = nil
	for job := range strings.SplitSeq(strings.ReplaceAll(pattern, "[.]", "."), "|") {
		if job != n.NodeJob {
			n.OtherJobs = append(n.OtherJobs, job)
		}
	}
	return n, false
}

// mostFrequent returns the most frequent text of the first capture group. It takes the majority so that a single rule that the user has
// edited does not change the result.
func mostFrequent(matches [][]string) (value string) {
	counts := map[string]int{}
	for _, m := range matches {
		counts[m[1]]++
		if counts[m[1]] > counts[value] {
			value = m[1]
		}
	}
	return value
}
