package promcheck

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A coreSetup describes a Prometheus that has the core alerts, and no rule of the full set.
type coreSetup struct {
	shipped []rule
	// isCopy is set if the file is not from a bundle. Its rules then read each job, and the user may have changed them.
	isCopy bool
	// nodeJobs are the jobs with the main scrapes of the exporters. They are set only for a copy.
	nodeJobs []string
}

// isCore reports whether a loaded rule is from the core. A user can rename the file or its groups.
func (r rule) isCore() bool {
	return strings.HasPrefix(r.group, "quorate-core-") || path.Base(r.file) == alerts.CoreFile
}

// filesOfSets returns the files of the loaded core alerts, and those of the full set.
func (s snapshot) filesOfSets() (core, full []string) {
	for _, r := range s.rules {
		if r.isCore() {
			core = append(core, r.file)
		} else {
			full = append(full, r.file)
		}
	}
	return core, full
}

func (s snapshot) hasCopiedCore() bool { return s.core != nil && s.core.isCopy }

// usesBundle reports whether advice may name `quorate bundle`. Without rules, only the names of the jobs show a bundle.
func (s snapshot) usesBundle() bool {
	if len(s.rules) > 0 {
		return !s.hasCopiedCore()
	}
	return slices.ContainsFunc(s.targets, func(t target) bool { return strings.HasPrefix(t.ScrapePool, bundle.JobPrefix) })
}

// readCoreSetup completes the snapshot of a Prometheus with only the core alerts: their names, and the targets.
func (s *snapshot) readCoreSetup(ctx context.Context, p prom.Client, loaded []prom.RuleGroup) error {
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		return err
	}
	s.core = &coreSetup{shipped: rulesOf(groups)}

	s.names = metricname.DefaultNames()
	if recorded, found := recordedNames(loaded); found {
		s.names = recorded
	}
	s.core.isCopy = !slices.ContainsFunc(s.rules, s.isUnchangedCore) // compares with the rules of a bundle, because isCopy is still false
	if s.core.isCopy {
		s.findJobs(ctx, p)
	}

	s.namesKnown = true
	s.readsAllJobs = s.core.isCopy
	if s.targetsErr == nil {
		s.targets, s.cephIn, s.targetsErr = s.readTargets(ctx, p)
	}
	return nil
}

// findJobs takes the names of the jobs from the targets that seem to be exporters, because a copy of the core names no job.
func (s *snapshot) findJobs(ctx context.Context, p prom.Client) {
	s.names = metricname.DefaultNames()
	s.targets, _, s.targetsErr = s.readTargets(ctx, p)

	var nodeJobs, all []string
	for _, t := range s.targets {
		all = append(all, t.job)
		if !t.isForCeph() {
			nodeJobs = append(nodeJobs, t.job)
		}
	}
	if nodeJobs == nil {
		return
	}

	s.core.nodeJobs = distinct(nodeJobs)
	s.names.NodeJob = s.core.nodeJobs[0]
	s.names.OtherJobs = slices.DeleteFunc(distinct(all), func(job string) bool { return job == s.names.NodeJob })
}

// isNodeJob reports whether the rules take the state of nodes from a job.
func (s snapshot) isNodeJob(job string) bool {
	if s.hasCopiedCore() {
		return slices.Contains(s.core.nodeJobs, job)
	}
	return s.namesKnown && job == s.names.NodeJob
}

// isUnchangedCore reports whether a loaded alert has the expression that this program gives it, apart from numbers.
func (s snapshot) isUnchangedCore(r rule) bool {
	shipped := byName(s.core.shipped)[r.Name]
	if shipped == nil {
		return false
	}

	want := shipped[0].Query
	if !s.core.isCopy {
		want = s.names.Query(want)
	}
	return signature(r.Query) == signature(want)
}

// compareCore reports core alerts that are loaded twice, differ, or are missing. In a copy, only the first is a fault, and
// a copy of an earlier release than the exporters is a warning.
func (s snapshot) compareCore() []check.Item {
	const name = "rules"
	loaded := byName(s.rules)
	var different, missing, filesOfDoubles []string
	for _, r := range s.rules {
		if !s.isUnchangedCore(r) {
			different = append(different, r.Name)
		}
		if groupCount(loaded[r.Name]) > 1 {
			filesOfDoubles = append(filesOfDoubles, r.file)
		}
	}
	for _, r := range s.core.shipped {
		if loaded[r.Name] == nil {
			missing = append(missing, r.Name)
		}
	}

	found := human.Count(len(s.rules), "core alert") + " loaded"
	switch {
	case filesOfDoubles != nil:
		return []check.Item{failed(name, "core alerts are loaded twice, from "+list(filesOfDoubles), "remove one copy from rule_files, and reload Prometheus")}
	case s.core.isCopy && s.isCoreOlderThanExporters():
		return []check.Item{warning(name, "core.yaml is older than the exporter"+namesAfter(", and lacks ", missing),
			"replace it by core.yaml of the exporter's release, and reload Prometheus, as `quorate connect` does with a token; "+
				"if you have edited it, first read docs/upgrade.md")}
	case different == nil && missing == nil:
		return []check.Item{good(name, found)}
	case s.core.isCopy && different == nil:
		return []check.Item{good(name, found+namesAfter("; removed: ", missing))}
	case s.core.isCopy:
		return []check.Item{good(name, found+"; changed: "+list(different)+namesAfter("; removed: ", missing))}
	}
	return []check.Item{failed(name, "from an older or newer version of Quorate, or edited: "+list(slices.Concat(different, missing)),
		"run `quorate bundle write` again with the newest version, and reload Prometheus")}
}

// namesAfter returns a text and all names, or "" without names.
func namesAfter(text string, names []string) string {
	if names == nil {
		return ""
	}
	return text + strings.Join(distinct(names), ", ")
}

// isCoreOlderThanExporters reports whether each exporter has a later CoreMetricsVersion than the loaded core asks for. While one has not,
// a newer core would not work with it.
func (s snapshot) isCoreOlderThanExporters() bool {
	version, isStated := s.statedCoreVersion()
	if !isStated && s.coreReadsJudgements() {
		return false // the user has deleted the alert that states the version
	}

	hasExporter := false
	for _, t := range s.targets {
		if t.isMain() && t.isExporter {
			hasExporter = true
			if t.coreVersion <= version {
				return false
			}
		}
	}
	return hasExporter
}

// coreReadsJudgements reports whether the loaded core is of a release whose exporters have a CoreMetricsVersion.
func (s snapshot) coreReadsJudgements() bool {
	readsNewMetrics := regexp.MustCompile(metricname.CoreMetricsVersion + `|quorate_(node|guest|osd)_down\b`)
	return slices.ContainsFunc(s.rules, func(r rule) bool { return readsNewMetrics.MatchString(r.Query) })
}

// checkExporterVersions fails for the exporters that are older than the loaded core. An older core works with each exporter.
func (s snapshot) checkExporterVersions() []check.Item {
	if s.core == nil || !s.coreReadsJudgements() {
		return nil
	}

	stated, _ := s.statedCoreVersion()
	needed := max(stated, 1)
	old := s.targetNames(func(t target) bool { return t.isMain() && t.isExporter && t.coreVersion < needed })
	if old == nil {
		return nil
	}
	return []check.Item{failed("exporters", "older than the core alerts, so some of them cannot fire: "+list(old),
		"upgrade these exporters to the release of core.yaml, and restart them")}
}

// statedCoreVersion returns the limit in the loaded alert QuorateExporterTooOld. In its first release, that alert has no number.
func (s snapshot) statedCoreVersion() (version int, isStated bool) {
	limit := regexp.MustCompile(metricname.CoreMetricsVersion + `[^)]*\) >= (\d{1,9})`)
	for _, r := range s.rules {
		if found := limit.FindStringSubmatch(r.Query); found != nil {
			version, _ = strconv.Atoi(found[1]) // the pattern allows only digits
			return version, true
		}
	}
	if slices.ContainsFunc(s.rules, func(r rule) bool { return strings.Contains(r.Query, metricname.CoreMetricsVersion) }) {
		return 1, true
	}
	return 0, false
}

// checkLoneTargets fails for a node that has a job to itself. The core's QuorateDown needs another target of the same job and cluster.
func (s snapshot) checkLoneTargets() []check.Item {
	if !s.hasCopiedCore() {
		return nil
	}

	lone := s.targetNames(func(t target) bool {
		var jobsOfOthers []string
		for _, other := range s.targets {
			if other.isMain() && other.cluster == t.cluster && other.instance != t.instance {
				jobsOfOthers = append(jobsOfOthers, other.job)
			}
		}
		return t.isMain() && jobsOfOthers != nil && !slices.Contains(jobsOfOthers, t.job)
	})
	if lone == nil {
		return nil
	}
	return []check.Item{failed("job name", "QuorateDown cannot fire for a node that is alone in its job: "+list(lone), "put all nodes of a cluster into one job")}
}
