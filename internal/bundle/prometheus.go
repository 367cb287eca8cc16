package bundle

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// A PrometheusFile is the user's prometheus.yml.
type PrometheusFile struct {
	Text      []byte
	Dir       string // absolute; the paths in Text are relative to it
	BundleDir string // absolute
}

// Merge returns the text with the rule files of the bundle and with jobs, and notes for the user. It replaces the entries of an
// earlier run, and changes no global setting.
func (f PrometheusFile) Merge(jobs []Job) (merged []byte, notes []string, err error) {
	text, replaced, err := yamledit.CommentOut(f.Text, []string{"scrape_configs"}, func(n *yaml.Node) bool { return isCopy(n, jobs) })
	if err != nil {
		return nil, nil, err
	}
	root, err := yamledit.Theirs(text)
	if err != nil {
		return nil, nil, err
	}
	switch {
	case !f.includes(root, "scrape_config_files", ScrapeFile):
		jobs = f.keepCephLabels(jobs)
	case replaced > 0:
		notes = append(notes, "With "+ScrapeFile+", the metrics of Ceph get the label job=\""+CephJob+"\".")
	}
	if replaced > 0 {
		notes = append(notes, "The jobs of the bundle replace yours for the same exporters.")
	}
	for _, key := range []string{"route", "groups", "clusters"} {
		if yamledit.Get(root, key) != nil {
			return nil, nil, fmt.Errorf("a configuration of Prometheus has no key %s: give your prometheus.yml", key)
		}
	}
	for _, n := range yamledit.Items(root, "scrape_configs") {
		var theirs Job
		if err := n.Decode(&theirs); err != nil {
			return nil, nil, yamledit.Redact(err)
		}
		if err := theirs.conflict(jobs); err != nil {
			return nil, nil, fmt.Errorf("line %d: %w", n.Line, err)
		}
		notes = append(notes, theirs.overlap()...)
	}
	blocks, err := f.blocks(root, jobs)
	if err != nil {
		return nil, nil, err
	}
	merged, err = yamledit.Merge(text, blocks...)
	// Jobs that replace those of the user add no series.
	if slices.ContainsFunc(jobs, func(j Job) bool { return j.Static[0].Labels["job"] == CephJob }) {
		notes = append(notes, f.affectedRules(root)...)
	}
	return merged, notes, err
}

// keepCephLabels returns jobs in which those for Ceph have the label job of the entry that they replace. The user's rules can select
// that label, and would never fire again with another one.
func (f PrometheusFile) keepCephLabels(jobs []Job) []Job {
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
		for i, ours := range jobs {
			if old.Name == ours.Name || isCopy(&n, []Job{ours}) {
				group := ours.Static[0]
				group.Labels = maps.Clone(group.Labels)
				group.Labels["job"] = cmp.Or(old.Static[0].Labels["job"], old.Name)
				jobs[i].Static = []TargetGroup{group}
			}
		}
	}
	return jobs
}

// blocks returns the entries that the user's file does not include already.
func (f PrometheusFile) blocks(root *yaml.Node, jobs []Job) (all []yamledit.Block, err error) {
	if !f.includes(root, "rule_files", "rules/*.yaml") {
		// A relative path is also valid in a container that has the directory at another place.
		pattern := strings.TrimPrefix(filepath.Join(f.BundleDir, "rules/*.yaml"), f.Dir+"/")
		all = append(all, yamledit.Block{Path: []string{"rule_files"}, Items: fmt.Sprintf("- %q\n", pattern)})
	}
	if f.includes(root, "scrape_config_files", ScrapeFile) {
		return all, nil
	}
	items, err := marshal("", jobs)
	return append(all, yamledit.Block{Path: []string{"scrape_configs"}, Items: string(items)}), err
}

// includes reports whether a pattern below key matches a name in the bundle.
func (f PrometheusFile) includes(root *yaml.Node, key, name string) bool {
	return slices.ContainsFunc(f.patterns(root, key), func(pattern string) bool {
		matches, err := filepath.Match(pattern, filepath.Join(f.BundleDir, name))
		return err == nil && matches
	})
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

// isCopy reports whether a job of the user differs from one of ours only in its name and times, so that ours can replace it.
func isCopy(n *yaml.Node, jobs []Job) bool {
	text, err := yamledit.Encode(n)
	if err != nil {
		return false
	}
	var theirs Job
	d := yaml.NewDecoder(strings.NewReader(text))
	d.KnownFields(true)
	if d.Decode(&theirs) != nil || len(theirs.Static) != 1 || len(theirs.Static[0].Labels) != 1 {
		return false
	}
	return slices.ContainsFunc(jobs, func(ours Job) bool { return reflect.DeepEqual(ours.essentials(), theirs.essentials()) })
}

// essentials returns what a job with one group of targets reads, and for which cluster.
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
	if j.Name == NodeJob || slices.ContainsFunc(j.Static, func(g TargetGroup) bool { return g.Labels["job"] == NodeJob }) {
		return fmt.Errorf("your job %q has the label job=%q, which the rules use for the exporters of Quorate: "+
			"rename it, also in your queries; if it scrapes such exporters, remove it and give its nodes to `quorate bundle write`", j.Name, NodeJob)
	}
	return nil
}
