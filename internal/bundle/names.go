package bundle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// The job label and the metric prefix that a bundle uses in a Prometheus that also scrapes other exporters.
const (
	separateJob    = "quorate"
	separatePrefix = "quorate_compat_"
)

// defaultCephJob is the job label of the scrapes for Ceph. It is not "ceph", because users often have that job for Ceph's own manager
// module.
const defaultCephJob = "quorate-ceph"

// Names returns the job labels and the metric prefix that the rules and dashboards use.
func (s Settings) Names() rulegen.Names {
	names := rulegen.DefaultNames()
	names.Prefix = s.MetricPrefix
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

// BesideOthers returns the settings with a job label and a metric prefix that do not collide with those of other exporters. It changes
// nothing if the names are already chosen.
func (s Settings) BesideOthers() Settings {
	if !s.ChooseNames {
		return s
	}
	s.ChooseNames = false
	s.MetricPrefix = separatePrefix
	if len(s.JobLabels) == 0 {
		s.JobLabels = []string{separateJob, defaultCephJob}
	}
	return s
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
	return fmt.Sprintf("--jobs=%s --metric-prefix=%s", strings.Join(s.JobLabels, ","), s.MetricPrefix)
}

func (s Settings) validateNames() error {
	names := s.Names()
	if err := names.Validate(); err != nil {
		return err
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
func renameInDashboard(text []byte, names rulegen.Names) []byte {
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
