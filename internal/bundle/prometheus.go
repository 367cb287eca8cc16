package bundle

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A PrometheusFile is the user's prometheus.yml.
type PrometheusFile struct {
	Text      []byte
	Dir       string // the absolute path of its directory, to which the paths in Text are relative
	BundleDir string // the absolute path of the bundle

	Running     Others // from QueryOthers; empty if the running Prometheus was not asked
	ChooseAgain bool   // choose the job labels and metric names even if the bundle already has some

	// Alertmanager is the HOST:PORT to which a file without an Alertmanager must send its alerts. "" adds none.
	Alertmanager string

	IsForConnect  bool // the advice must not name the flags of `quorate bundle prometheus`
	HasOnlyTokens bool // no cluster of the bundle has the package

	mountedAt string // Settings.MountedAt
}

// A MergedPrometheus is the user's prometheus.yml with our entries.
type MergedPrometheus struct {
	Text     []byte
	Settings Settings // the settings with which the bundle must be written to match Text
	Notes    []string
}

// Merge returns the text with the rule files and the jobs of the bundle. It replaces the entries of an earlier run, and changes no global
// setting.
func (f PrometheusFile) Merge(s Settings) (m MergedPrometheus, err error) {
	// Comment out the user's jobs that ours replace, and read the others.
	text, replaced, err := yamledit.CommentOut(f.Text, []string{"scrape_configs"}, func(n *yaml.Node) bool { return isCopy(n, s.Jobs()) })
	if err != nil {
		return m, err
	}
	root, theirs, err := readTheirJobs(text)
	if err != nil {
		return m, err
	}

	// Choose the job labels and metric names, and make our jobs.
	f.mountedAt = s.MountedAt
	others, err := f.others(root)
	if err != nil {
		return m, err
	}
	s, m.Notes = f.chooseNames(s, others, replaced > 0)
	jobs := s.Jobs()
	if !f.includes(root, "scrape_config_files", ScrapeFile) { // our jobs go into the user's file itself
		jobs = f.keepCephLabels(jobs, s)
	} else if replaced > 0 {
		m.Notes = append(m.Notes, fmt.Sprintf("With %s, the metrics of Ceph get the label job=%q.", ScrapeFile, s.cephJob()))
	}
	for _, job := range jobs {
		s = s.withJob(job.Static[0].Labels["job"])
	}
	if s.MountedAt != "" {
		useContainerPaths(jobs, f.BundleDir, s.MountedAt)
	}

	// Check that the user's remaining jobs can run beside ours.
	for i, job := range theirs {
		if err := job.conflict(jobs); err != nil {
			return m, fmt.Errorf("line %d: %w", yamledit.Items(root, "scrape_configs")[i].Line, err)
		}
	}
	if replaced > 0 {
		m.Notes = append(m.Notes, "The jobs of the bundle replace yours for the same exporters.")
	}
	m.Notes = append(m.Notes, f.userRuleNotes(s.Names(), jobs, others)...)

	blocks, err := f.blocks(root, jobs)
	if err != nil {
		return m, err
	}
	m.Settings = s
	m.Text, err = yamledit.Merge(text, append(blocks, f.alertmanagerBlocks(root)...)...)
	return m, errors.Join(err, s.Validate())
}

// RemoveFromPrometheus returns the text of a prometheus.yml without what Merge has added. original is the file before the first merge,
// or nil.
func RemoveFromPrometheus(text, original []byte) ([]byte, error) {
	return yamledit.Remove(text, original, "scrape_configs", []string{"rule_files"},
		[]string{"alerting", "alert_relabel_configs"}, []string{"alerting", "alertmanagers"}, []string{"alerting"})
}

// readTheirJobs parses a prometheus.yml without the blocks that Quorate has added, and returns the user's scrape jobs. It refuses a file
// that is evidently of another kind.
func readTheirJobs(text []byte) (root *yaml.Node, jobs []Job, err error) {
	if root, err = yamledit.Theirs(text); err != nil {
		return nil, nil, err
	}
	for _, key := range []string{"route", "groups", "clusters"} {
		if yamledit.Get(root, key) != nil {
			return nil, nil, fmt.Errorf("a configuration of Prometheus has no key %s: give your prometheus.yml", key)
		}
	}
	for _, n := range yamledit.Items(root, "scrape_configs") {
		var job Job
		if err := n.Decode(&job); err != nil {
			return nil, nil, yamledit.Redact(err)
		}
		jobs = append(jobs, job)
	}
	return root, jobs, nil
}

// chooseNames chooses the job labels and the metric names of a new bundle. If Prometheus already scrapes the exporters, it keeps the names,
// so that the stored series continue. replacesJobs says that it does so in jobs of the user.
func (f PrometheusFile) chooseNames(s Settings, others Others, replacesJobs bool) (_ Settings, notes []string) {
	earlier, hasEarlier := f.earlierJob()
	switch {
	case f.ChooseAgain:
		return s.withoutSeparateJobs().avoiding(others), f.assumptionNotes(others)
	case !s.ChooseNames:
	case hasEarlier:
		s = s.withNamesOf(earlier)
	case !replacesJobs:
		return s.avoiding(others), f.assumptionNotes(others)
	}

	s.ChooseNames = false
	return s, f.mismatchNotes(others, s)
}

// earlierJob returns a job for the nodes that an earlier merge has written into the file.
func (f PrometheusFile) earlierJob() (job Job, found bool) {
	var file struct {
		Jobs []Job `yaml:"scrape_configs"`
	}
	_ = yaml.Unmarshal(f.Text, &file) // without valid jobs, there are no names to keep

	for _, j := range file.Jobs {
		if strings.HasPrefix(j.Name, JobPrefix) && j.Path != cephPath && len(j.Static) == 1 {
			return j, true
		}
	}
	return Job{}, false
}

// withNamesOf returns the settings with the job label and the metric names of a job of an earlier bundle.
func (s Settings) withNamesOf(earlier Job) Settings {
	if job := earlier.Static[0].Labels["job"]; len(s.JobLabels) == 0 && job != "" && job != s.Names().NodeJob {
		s.JobLabels = []string{job}
	}
	if len(earlier.Renames) != 1 {
		return s
	}

	s.MetricPrefix = strings.TrimSuffix(earlier.Renames[0].Replacement, "$1")
	for _, e := range metricname.Exporters() {
		if strings.Contains(earlier.Renames[0].Regex, e.SharedMetrics()) {
			s.Beside = append(s.Beside, e)
		}
	}
	if len(s.Beside) > 0 {
		return s.avoiding(Others{Exporters: s.Beside})
	}
	return s
}

// keepCephLabels keeps the label "job" stable if one of our Ceph jobs replaces an entry in the user's file: our job gets the label of that
// entry. The user's own rules may select that label, and would never fire again if it changed. If s.JobLabels is set, an old label is kept
// only if it is listed there.
func (f PrometheusFile) keepCephLabels(jobs []Job, s Settings) []Job {
	var file struct {
		Jobs []yaml.Node `yaml:"scrape_configs"`
	}
	if yaml.Unmarshal(f.Text, &file) != nil {
		return jobs
	}

	jobs = slices.Clone(jobs)
	for _, n := range file.Jobs {
		var old Job
		if n.Decode(&old) != nil || old.Path != cephPath || len(old.Static) != 1 {
			continue
		}
		label := cmp.Or(old.Static[0].Labels["job"], old.Name)
		if len(s.JobLabels) > 0 && !slices.Contains(s.Names().OtherJobs, label) {
			continue
		}

		for i, ours := range jobs {
			if old.Name == ours.Name || isCopy(&n, []Job{ours}) {
				group := ours.Static[0]
				group.Labels = maps.Clone(group.Labels)
				group.Labels["job"] = label
				jobs[i].Static = []TargetGroup{group}
			}
		}
	}
	return jobs
}

// blocks returns the entries to add to rule_files and scrape_configs. It leaves out what a pattern in the user's file already includes.
func (f PrometheusFile) blocks(root *yaml.Node, jobs []Job) (all []yamledit.Block, err error) {
	if !f.includes(root, "rule_files", "rules/*.yaml") {
		// Prefer a path that is relative to prometheus.yml: it stays valid if a container mounts the directory somewhere else.
		pattern := strings.TrimPrefix(filepath.Join(f.BundleDir, "rules/*.yaml"), f.Dir+"/")
		if f.mountedAt != "" {
			pattern = filepath.Join(f.mountedAt, "rules/*.yaml")
		}
		all = append(all, yamledit.Block{Path: []string{"rule_files"}, Items: fmt.Sprintf("- %q\n", pattern)})
	}
	if f.includes(root, "scrape_config_files", ScrapeFile) {
		return all, nil
	}
	items, err := marshal("", jobs)
	return append(all, yamledit.Block{Path: []string{"scrape_configs"}, Items: string(items)}), err
}

// includes reports whether the user's configuration already loads a file of the bundle. name is the path of that file within the bundle.
// key is the setting whose file patterns are checked, such as rule_files.
func (f PrometheusFile) includes(root *yaml.Node, key, name string) bool {
	for _, pattern := range f.patterns(root, key) {
		for _, file := range f.pathsOf(name) {
			if matches, err := filepath.Match(pattern, file); err == nil && matches {
				return true
			}
		}
	}
	return false
}

// pathsOf returns the paths of a file of the bundle: on this machine and, if the bundle is mounted, in the container.
func (f PrometheusFile) pathsOf(name string) []string {
	all := []string{filepath.Join(f.BundleDir, name)}
	if f.mountedAt != "" {
		all = append(all, filepath.Join(f.mountedAt, name))
	}
	return all
}

// patterns returns the entries below key as absolute paths.
func (f PrometheusFile) patterns(root *yaml.Node, key string) (all []string) {
	for _, n := range yamledit.Items(root, key) {
		if filepath.IsAbs(n.Value) {
			all = append(all, filepath.Clean(n.Value))
		} else {
			all = append(all, filepath.Join(f.Dir, n.Value))
		}
	}
	return all
}

// isCopy reports whether a job of the user scrapes the same as one of ours, so that ours can replace it. Its name, interval and timeout may
// differ.
func isCopy(n *yaml.Node, jobs []Job) bool {
	text, err := yamledit.Encode(n)
	if err != nil {
		return false
	}
	var theirs Job
	d := yaml.NewDecoder(strings.NewReader(text))
	d.KnownFields(true)
	if d.Decode(&theirs) != nil {
		return false // the job has settings that ours do not have
	}

	// A copy has one group of targets, whose only label is cluster, and does not rename metrics.
	if len(theirs.Static) != 1 || len(theirs.Static[0].Labels) != 1 || theirs.Renames != nil {
		return false
	}
	return slices.ContainsFunc(jobs, func(ours Job) bool { return reflect.DeepEqual(ours.essentials(), theirs.essentials()) })
}

// essentials returns only the fields that decide what a job scrapes, and for which cluster, so that two jobs can be compared. The job must
// have one group of targets.
func (j Job) essentials() Job {
	return Job{
		Scheme: cmp.Or(j.Scheme, "http"),
		Path:   j.path(),
		Params: map[string][]string{"exclude[]": j.Params["exclude[]"], "collect[]": j.Params["collect[]"]},
		TLS:    j.TLS,
		Login:  j.Login,
		Static: []TargetGroup{{
			Targets: slices.Sorted(slices.Values(j.Static[0].Targets)),
			Labels:  map[string]string{"cluster": j.Static[0].Labels["cluster"]},
		}},
	}
}

func (j Job) path() string { return cmp.Or(j.Path, "/metrics") }

// conflict returns an error if this job of the user cannot run beside ours.
func (j Job) conflict(jobs []Job) error {
	for _, ours := range jobs {
		if j.Name == ours.Name {
			return fmt.Errorf("the bundle also has a job %q: remove yours", j.Name)
		}
		for _, target := range ours.Static[0].Targets {
			if j.path() == ours.Path && slices.ContainsFunc(j.Static, func(g TargetGroup) bool { return slices.Contains(g.Targets, target) }) {
				return fmt.Errorf("your job %q already scrapes %s, with other settings than the bundle: remove it, or keep it and skip this command", j.Name, target)
			}
		}
	}

	for _, ours := range jobs {
		label := ours.Static[0].Labels["job"]
		hasLabel := j.Name == label || slices.ContainsFunc(j.Static, func(g TargetGroup) bool { return g.Labels["job"] == label })
		if hasLabel && ours.Path != cephPath {
			return fmt.Errorf("your job %q has the label job=%q, which the rules use for the exporters of Quorate: "+
				"choose another label with `quorate bundle write DIR --jobs NAME`; if the job scrapes such exporters, remove it and give its nodes to that command", j.Name, label)
		}
	}
	return nil
}
