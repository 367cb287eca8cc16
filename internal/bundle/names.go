package bundle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// The names of a bundle beside other exporters.
const (
	separateJob    = "quorate"
	separatePrefix = "quorate_compat_"
)

// defaultCephJob is not "ceph", which is often the user's job for Ceph's own module.
const defaultCephJob = "quorate-ceph"

// Names returns the names that the rules and dashboards read.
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

// BesideOthers returns the settings for a Prometheus that has other exporters. Names that are already chosen stay.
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

// withJob returns settings whose rules also read a job.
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

// renameInDashboard gives the queries of a shipped dashboard other names.
func renameInDashboard(text []byte, names rulegen.Names) []byte {
	return []byte(dashboardQuery.ReplaceAllStringFunc(string(text), func(entry string) string {
		parts := dashboardQuery.FindStringSubmatch(entry)
		var query string
		if json.Unmarshal([]byte(parts[2]), &query) != nil {
			return entry
		}
		renamed, _ := json.Marshal(names.Query(query)) // a string is always valid
		return parts[1] + string(renamed)
	}))
}
