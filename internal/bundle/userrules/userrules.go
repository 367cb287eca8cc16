// Package userrules finds the user's own Prometheus rules that do not work as intended beside a bundle: those that also read Quorate's
// targets, and those that expect Quorate's series under another name or job. The rules come from [ReadFiles], or from Prometheus.
package userrules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A Setup describes what a Prometheus scrapes.
type Setup struct {
	Names metricname.Names
	// Targets has all labels of each of Quorate's targets, such as job, cluster and instance.
	Targets []map[string]string
	// OthersHave reports whether another exporter has series for a selector. Its metric is "up" or one that Quorate exports. It is nil
	// if there is no other exporter.
	OthersHave func(Selector) bool
	// HasOnlyTokens is set if no target is an exporter on a node.
	HasOnlyTokens bool
}

// A Kind says what is wrong with a rule.
type Kind int

// The kinds of a Finding.
const (
	ReadsOurTargets    Kind = iota + 1 // the rule reads "up" of all jobs, so it also reports a lost node
	ReadsRenamedMetric                 // the rule gets no data, because the bundle renames its metric
	ReadsRenamedJob                    // the rule gets no data, because it selects a default job, and the bundle has other jobs
)

// A Finding is a selector that the user should replace in a rule.
type Finding struct {
	Rule     Rule
	Kind     Kind
	Old, New string
}

// Problem says what is wrong, and where.
func (f Finding) Problem() string {
	rule := fmt.Sprintf("your rule %s in %s", f.Rule.Name, f.Rule.File)
	switch f.Kind {
	case ReadsOurTargets:
		return rule + " also reads the targets of Quorate, so a lost node can cause a second alert"
	case ReadsRenamedMetric:
		return rule + " gets no data for " + f.Old + ", because the bundle renames this metric"
	default:
		return rule + " gets no data for " + f.Old + ", because Quorate's targets have another job label"
	}
}

// Repair says how to change the rule.
func (f Finding) Repair() string { return "replace " + f.Old + " with " + f.New }

// String returns the problem and its repair.
func (f Finding) String() string { return f.Problem() + ": " + f.Repair() }

// Check returns the findings in the order of the rules.
func (s Setup) Check(rules []Rule) (findings []Finding) {
	metrics := map[string]bool{"up": true}
	for _, name := range install.ExportedNames() {
		metrics[name] = !s.HasOnlyTokens || !needsPackage(name)
	}

	for _, r := range rules {
		for _, selector := range selectorsIn(r.Expr, metrics) {
			kind, repaired := s.checkSelector(selector)
			f := Finding{Rule: r, Kind: kind, Old: selector.String(), New: repaired.String()}
			if f.New != f.Old && !slices.Contains(findings, f) {
				findings = append(findings, f)
			}
		}
	}
	return findings
}

// needsPackage reports whether the name of a metric states a source that only an exporter on a node can read.
func needsPackage(metric string) bool {
	source, _, _ := strings.Cut(metric, "_")
	return slices.Contains([]string{"corosync", "node", "qemu", "smartctl"}, source)
}

// checkSelector returns the selector that the rule should have. That is the same one if nothing is wrong.
func (s Setup) checkSelector(selector Selector) (kind Kind, repaired Selector) {
	jobs := s.jobs()
	if selector.Metric == "up" && selector.acceptsNewJobs() && slices.ContainsFunc(s.Targets, selector.selects) {
		return ReadsOurTargets, selector.withJobs("!~", jobs)
	}
	if s.OthersHave != nil && s.OthersHave(selector) {
		return 0, selector
	}

	repaired = selector
	switch {
	case selector.acceptsOneOf(jobs):
	case selector.acceptsNewJobs(), !selector.acceptsOneOf(metricname.DefaultNames().Jobs()):
		return 0, selector // the rule is not meant for Quorate's jobs
	case selector.Metric == "up" && selector.Accepts("job", metricname.DefaultNames().NodeJob):
		return ReadsRenamedJob, selector.withoutJobs().withJobs("=~", []string{s.Names.NodeJob})
	default:
		kind = ReadsRenamedJob
		repaired = selector.withoutJobs().withJobs("=~", jobs)
	}

	repaired.Metric = s.Names.Metric(selector.Metric)
	if repaired.Metric != selector.Metric {
		kind = ReadsRenamedMetric
	}
	return kind, repaired
}

// jobs returns the job labels of Quorate's targets. The Names can list more, such as "ceph", which may be a job of the user.
func (s Setup) jobs() []string {
	jobs := []string{s.Names.NodeJob}
	for _, labels := range s.Targets {
		if !slices.Contains(jobs, labels["job"]) {
			jobs = append(jobs, labels["job"])
		}
	}
	return jobs
}
