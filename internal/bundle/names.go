package bundle

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

// The job label and the metric prefix that a bundle uses if another exporter has the documented name.
const (
	separateJob    = "quorate"
	separatePrefix = metricname.CompatPrefix
)

// defaultCephJob is the job label of the scrapes for Ceph. It is not "ceph", because users often have that job for Ceph's own manager
// module.
const defaultCephJob = "quorate-ceph"

// Names returns the job labels and the metric prefix that the rules and dashboards use.
func (s Settings) Names() metricname.Names {
	names := metricname.DefaultNames()
	names.Prefix = s.MetricPrefix
	names.Beside = s.Beside
	if len(s.JobLabels) > 0 {
		names.NodeJob = s.JobLabels[0]
		names.OtherJobs = []string{s.cephJob()}
	}
	if len(s.JobLabels) > 2 { // the first two are those for the nodes and for Ceph
		names.OtherJobs = append(names.OtherJobs, s.JobLabels[2:]...)
	}
	return names
}

func (s Settings) cephJob() string {
	switch len(s.JobLabels) {
	case 0:
		return defaultCephJob
	case 1:
		return s.JobLabels[0] + "-ceph"
	}
	return s.JobLabels[1]
}

// WithBeside returns the settings with a prefix for only the metric names that these exporters have too.
func (s Settings) WithBeside(exporters []metricname.Exporter) Settings {
	s.ChooseNames = false
	s.Beside = exporters
	s.MetricPrefix = cmp.Or(s.MetricPrefix, separatePrefix)
	if len(exporters) == 0 {
		s.MetricPrefix = ""
	}
	return s
}

// avoiding returns the settings with the documented names, except for those that others use. Job labels that the user has chosen stay.
func (s Settings) avoiding(others Others) Settings {
	defaults := metricname.DefaultNames()
	switch {
	case len(s.JobLabels) > 0:
	case others.hasJob(defaults.NodeJob):
		s.JobLabels = []string{separateJob, defaultCephJob}
	// The rules must not read the user's job "ceph". A user who has other exporters may also add that job later.
	case slices.ContainsFunc(defaults.OtherJobs, others.hasJob), len(others.Exporters) > 0:
		s.JobLabels = []string{defaults.NodeJob, defaultCephJob}
	}
	return s.WithBeside(others.Exporters)
}

// withoutSeparateJobs removes the job labels if they are those that a merge chooses.
func (s Settings) withoutSeparateJobs() Settings {
	switch strings.Join(s.Names().Jobs(), ",") {
	case separateJob + "," + defaultCephJob, metricname.DefaultNames().NodeJob + "," + defaultCephJob:
		s.JobLabels = nil
	}
	return s
}

// ForKubernetes returns the settings for a Prometheus of the Operator, whose jobs cannot be read from a file. If the names are not chosen
// yet, note says what was assumed.
func (s Settings) ForKubernetes() (_ Settings, note string) {
	switch {
	case !s.ChooseNames:
		return s, ""
	case s.PrefixAllInKubernetes:
		s.MetricPrefix = separatePrefix
		if len(s.JobLabels) == 0 {
			s.JobLabels = []string{separateJob, defaultCephJob}
		}
		return s, ""
	}

	s = s.avoiding(Others{Exporters: []metricname.Exporter{metricname.NodeExporter}})
	return s, fmt.Sprintf("Assumed: your Prometheus has no job %s, and only node_exporter has metric names of Quorate. "+
		"If that is wrong, as with Rook, give `quorate bundle write` the flags --jobs and --beside.", s.Names().NodeJob)
}

// DescribeRenames returns a sentence for each other exporter, which says what is renamed because of it.
func (s Settings) DescribeRenames() (lines []string) {
	for _, e := range s.Beside {
		lines = append(lines, fmt.Sprintf("Quorate's %s_* metrics that %s has too are stored as %s%[1]s_*.", e, e.Title(), s.MetricPrefix))
	}
	if lines != nil {
		lines = append(lines, "All other metrics have their documented names.")
	}
	return lines
}

// withJob returns the settings with job added to the job labels that the rules read.
func (s Settings) withJob(job string) Settings {
	read := s.Names().Jobs()
	if slices.Contains(read, job) {
		return s
	}
	s.JobLabels = []string{read[0], s.cephJob()}
	for _, other := range append(read, job) {
		if !slices.Contains(s.JobLabels, other) {
			s.JobLabels = append(s.JobLabels, other)
		}
	}
	return s
}

// NameFlags returns the flags of `quorate bundle write` that give a bundle these names.
func (s Settings) NameFlags() string {
	flags := fmt.Sprintf("--jobs=%s --metric-prefix=%s", strings.Join(s.JobLabels, ","), s.MetricPrefix)
	if len(s.Beside) > 0 {
		flags += " --beside=" + metricname.JoinExporters(s.Beside)
	}
	return flags
}

func (s Settings) validateNames() error {
	names := s.Names()
	if err := names.Validate(); err != nil {
		return err
	}
	if len(s.Beside) > 0 && s.MetricPrefix == "" {
		return errors.New("--beside needs a prefix: leave out --metric-prefix, or give it a value")
	}

	jobs := names.Jobs()
	distinct := slices.Compact(slices.Sorted(slices.Values(jobs)))
	if len(distinct) < len(jobs) {
		return fmt.Errorf("the jobs %s do not have different names: correct --jobs", strings.Join(jobs, ", "))
	}
	return nil
}

// dashboardQuery matches a key of a dashboard that has a query, and the JSON string of that query.
var dashboardQuery = lazyregexp.New(`("(?:expr|query|definition)": )("(?:[^"\\]|\\.)*")`)

// renameInDashboard puts the job labels and the metric prefix of names into the queries of a shipped dashboard.
func renameInDashboard(text []byte, names metricname.Names) []byte {
	return []byte(dashboardQuery.ReplaceAllStringFunc(string(text), func(entry string) string {
		parts := dashboardQuery.FindStringSubmatch(entry)
		var query string
		if json.Unmarshal([]byte(parts[2]), &query) != nil {
			return entry
		}
		renamed, _ := json.Marshal(names.Query(query)) // cannot fail for a string
		return parts[1] + string(renamed)
	}))
}
