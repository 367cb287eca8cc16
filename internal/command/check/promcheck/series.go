package promcheck

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

const doubledItem = "doubled series"

// A family stands for the series of one metric from one job and cluster.
type family struct {
	metric, job, cluster string
	sharedWith           metricname.Exporter // "" if no known exporter has this name too
}

// exporterWith returns the exporter that also has a metric of Quorate, or "".
func exporterWith(metric string) metricname.Exporter {
	word, _, _ := strings.Cut(metric, "_")
	e := metricname.Exporter(word)
	if regexp.MustCompile("^(?:" + e.SharedMetrics() + ")$").MatchString(metric) {
		return e
	}
	return ""
}

// families lists what Prometheus stores under "up" and under the documented or prefixed names of Quorate's metrics.
type families struct {
	ours, others []family
}

// shared returns the families of other exporters whose metric Quorate has too.
func (f families) shared() (both []family) {
	for _, other := range f.others {
		if other.metric != "up" && slices.ContainsFunc(f.ours, func(our family) bool { return our.metric == other.metric }) {
			both = append(both, other)
		}
	}
	return both
}

// checkOverlap checks how Quorate's series fit with the user's other jobs and rules.
func (s snapshot) checkOverlap(ctx context.Context, p prom.Client) []check.Item {
	failing, unsure := failingRules(ctx, p, s.otherRules, userRulesItem)
	if !s.hasRulesAndTargets() {
		return append(notChecked(doubledItem, userRulesItem), s.reportFailing(failing, families{})...)
	}
	stored, err := s.readFamilies(ctx, p)
	if err != nil {
		return append([]check.Item{unreadable(doubledItem, err), unreadable(userRulesItem, err)}, s.reportFailing(failing, families{})...)
	}

	doubled := slices.Concat(s.checkDoubleScrapes(), s.checkSharedNames(stored))
	ofUser := slices.Concat(unsure, s.reportFailing(failing, stored), s.checkUserRules(stored))
	found := human.Count(len(s.userRules()), "rule") + ", and none fails"
	return slices.Concat(s.checkRenames(stored), orGood(doubled, doubledItem, "none"), orGood(ofUser, userRulesItem, found))
}

func (s snapshot) readFamilies(ctx context.Context, p prom.Client) (stored families, err error) {
	var jobs, instances []string
	for _, t := range s.targets {
		jobs = append(jobs, regexp.QuoteMeta(t.job))
		instances = append(instances, regexp.QuoteMeta(t.instance))
	}
	ourTargets := fmt.Sprintf("up{job=~%q, instance=~%q}", strings.Join(distinct(jobs), "|"), strings.Join(distinct(instances), "|"))
	series := fmt.Sprintf(`{__name__=~"up|(%s)?(%s)"}`, s.prefix(), strings.Join(install.ExportedNames(), "|"))

	stored.ours, err = queryFamilies(ctx, p, series+" and on (job, instance) "+ourTargets)
	if err != nil {
		return stored, err
	}
	stored.ours = s.withoutOldNames(stored.ours)

	// The series of a removed target of Quorate can remain for some minutes. They are not from another exporter.
	stored.others, err = queryFamilies(ctx, p, series+" unless on (job, instance) ("+ourTargets+" or "+metricname.SourceUp+")")
	return stored, err
}

func queryFamilies(ctx context.Context, p prom.Client, series string) (all []family, err error) {
	samples, err := p.Query(ctx, "group by (__name__, job, cluster) ("+series+")", time.Time{})
	for _, sample := range samples {
		m := sample.Metric
		name := string(m["__name__"])
		all = append(all, family{metric: name, job: string(m["job"]), cluster: string(m["cluster"]), sharedWith: exporterWith(name)})
	}
	return all, err
}

// prefix returns the prefix that jobs may add: that of the rules, or else the one that a bundle chooses.
func (s snapshot) prefix() string { return cmp.Or(s.names.Prefix, metricname.CompatPrefix) }

// nameInRules returns the name under which the rules read a stored metric.
func (s snapshot) nameInRules(stored string) string {
	if documented, found := strings.CutPrefix(stored, s.prefix()); found && slices.Contains(install.ExportedNames(), documented) {
		return s.names.Metric(documented)
	}
	return s.names.Metric(stored)
}

// withoutOldNames removes the families that their job now stores under the name in the rules. They remain for some minutes after that change.
func (s snapshot) withoutOldNames(ours []family) (current []family) {
	for _, f := range ours {
		renamed := family{metric: s.nameInRules(f.metric), job: f.job, cluster: f.cluster}
		if renamed.metric == f.metric || !slices.Contains(ours, renamed) {
			current = append(current, f)
		}
	}
	return current
}

// checkRenames fails if the rules read a metric under another name than a job of theirs gives it.
func (s snapshot) checkRenames(stored families) []check.Item {
	var jobs, missing []string
	for _, f := range stored.ours {
		expected := s.nameInRules(f.metric)
		isInRules := metricname.ExporterOf(expected) != metricname.SmartctlExporter
		if expected != f.metric && isInRules && slices.Contains(s.names.Jobs(), f.job) {
			jobs = append(jobs, fmt.Sprintf("%q", f.job))
			missing = append(missing, expected)
		}
	}
	if missing == nil {
		return nil
	}
	return []check.Item{failed("metric names",
		fmt.Sprintf("the rules read %s, but job %s stores other names, so these alerts cannot fire", list(missing), list(jobs)),
		"run `quorate bundle prometheus --write FILE`, or copy metric_relabel_configs from the bundle's scrape.yaml, and reload Prometheus")}
}

// checkSharedNames warns if another exporter has a metric under the same name as Quorate.
func (s snapshot) checkSharedNames(stored families) []check.Item {
	var jobs, metrics []string
	var isReadByRules bool
	for _, other := range stored.shared() {
		jobs = append(jobs, fmt.Sprintf("%q", other.job))
		metrics = append(metrics, other.metric)
		isReadByRules = isReadByRules || slices.Contains(s.names.Jobs(), other.job)
	}
	if metrics == nil {
		return nil
	}

	found := fmt.Sprintf("both Quorate and your job %s have %s", list(jobs), list(metrics))
	if isReadByRules && !s.hasCopiedCore() {
		return []check.Item{warning(doubledItem, found+", and the alerts of Quorate read both, so they can be false or come twice",
			"run `quorate bundle prometheus --choose-names --prometheus URL --write FILE`, and reload Prometheus")}
	}
	return []check.Item{warning(doubledItem, found+", so a query without a job reads both", s.renameRepair(metrics))}
}

// renameRepair says how to rename these metrics, and keep the names of those that are renamed already.
func (s snapshot) renameRepair(metrics []string) string {
	if s.hasCopiedCore() {
		return "remove Quorate's job and core.yaml, and install a bundle, which renames these metrics: run " +
			"`quorate bundle write DIR --rules core --cluster NAME --nodes NODES` and `quorate bundle prometheus --write FILE`, and reload Prometheus"
	}

	const selectJob = "select a job in your queries"
	beside := slices.Clone(s.names.Beside)
	for _, metric := range metrics {
		if e := exporterWith(metric); e != "" && !s.names.Avoids(e) && !slices.Contains(beside, e) {
			beside = append(beside, e)
		}
	}
	if len(beside) == len(s.names.Beside) {
		return selectJob
	}

	slices.Sort(beside)
	return selectJob + "; or rename these metrics of Quorate: run `quorate bundle write DIR --beside " + metricname.JoinExporters(beside) +
		"` and `quorate bundle prometheus --write FILE`, and reload Prometheus"
}

// checkDoubleScrapes warns if two targets scrape the same collector of one exporter.
func (s snapshot) checkDoubleScrapes() []check.Item {
	var pools, instances []string
	for i, t := range s.targets {
		for _, other := range s.targets[i+1:] {
			if t.overlaps(other) {
				pools = append(pools, t.ScrapePool, other.ScrapePool)
				instances = append(instances, t.instance)
			}
		}
	}
	if instances == nil {
		return nil
	}
	return []check.Item{warning(doubledItem, fmt.Sprintf("the same metrics of %s are scraped twice, by %s", list(instances), list(pools)),
		"remove the second job or target; beside a job for /ceph, the job for /metrics needs `params: {'exclude[]': [ceph]}`")}
}

// overlaps reports whether two targets scrape a common collector of one exporter, which can have several addresses.
func (t target) overlaps(other target) bool {
	isSame := t.sameExporter(other)
	if t.node != "" && other.node != "" {
		labelsAgree := t.cluster == other.cluster || t.cluster == "" || other.cluster == ""
		inOneCluster := labelsAgree && !(cluster{t, other}).mixesClusters()
		isSame = t.node == other.node && (isSame || inOneCluster)
	}
	return isSame && slices.ContainsFunc(collector.Specs(), func(c collector.Spec) bool { return t.collects(c.Name) && other.collects(c.Name) })
}
