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

// NamesIn returns the names for which the expressions of rules were generated. What they do not show is as in DefaultNames.
// readsAllJobs is true for rules that name no job but the NodeJob, as older versions do.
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

// mostFrequent returns the most frequent first group of the matches, so that one edited rule does not decide.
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
