package rulegen

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	nodeJobSelector = lazyregexp.New(`\bup\{job="([^"]+)"\}`)
	allJobsSelector = lazyregexp.New(`\bjob=~"(\w[^"]*)"`) // does not match AnyJob

	// sampleMetric matches the prefix and the name of one metric of each Exporter, and of one that only Quorate has.
	sampleMetric = lazyregexp.New(`(?:^|[^\w:])(\w*)(ceph_health_status|node_hwmon_temp_celsius|pve_guest_info|pve_cluster_quorum)\{`)
)

// NamesIn takes the expressions of installed rules, and infers the Names for which these rules were generated. A name that cannot be
// inferred has its value from DefaultNames. readsAllJobs is true if the rules read their metrics from any job, as those of older releases
// do. The rules read no metric of SmartctlExporter, so only NamesRecord shows whether Beside has it.
func NamesIn(expressions []string) (n metricname.Names, readsAllJobs bool) {
	n = metricname.DefaultNames()
	text := strings.Join(expressions, "\n")
	if job := mostFrequent(nodeJobSelector.FindAllStringSubmatch(text, -1)); job != "" {
		n.NodeJob = job
	}
	n.Prefix, n.Beside = prefixIn(text)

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

// prefixIn infers Names.Prefix and Names.Beside from the text of rules.
func prefixIn(text string) (prefix string, beside []metricname.Exporter) {
	matches := map[metricname.Exporter][][]string{}
	for _, m := range sampleMetric.FindAllStringSubmatch(text, -1) {
		e := metricname.ExporterOf(m[2])
		matches[e] = append(matches[e], m)
	}
	if ofOwnMetric := mostFrequent(matches[""]); ofOwnMetric != "" {
		return ofOwnMetric, nil
	}

	for _, e := range metricname.Exporters() {
		if found := mostFrequent(matches[e]); found != "" {
			prefix = found
			beside = append(beside, e)
		}
	}
	return prefix, beside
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
