package bundle

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// Loaded describes what a prometheus.yml has before a merge. Its paths are absolute.
type Loaded struct {
	BundleDir   string // the bundle whose rules it loads, or ""
	CoreFile    string // a copy of core.yaml, or ""
	FullSetFile string // a file of the full set that belongs to no bundle, or ""
	OwnRules    []userrules.Rule
	External    map[string]string // external_labels
	patterns    []string          // of rule_files

	// Beside has the scraped exporters that share metric names with an exporter that has only a token.
	Beside []metricname.Exporter
}

// IsCore reports whether a rule file is a copy of core.yaml, from any release.
func IsCore(text []byte) bool { return bytes.Contains(text, []byte("name: quorate-core-")) }

// Loaded reads the rule files and the jobs of f.Text.
func (f PrometheusFile) Loaded() (l Loaded, err error) {
	theirs, _, err := readTheirJobs(f.Text)
	if err != nil {
		return l, err
	}
	others, err := f.others(theirs)
	if err != nil {
		return l, err
	}
	for _, e := range others.Exporters {
		if e == metricname.PVEExporter || e == metricname.CephModule {
			l.Beside = append(l.Beside, e)
		}
	}

	if labels := yamledit.Get(theirs, "global", "external_labels"); labels != nil {
		if err := labels.Decode(&l.External); err != nil {
			return l, yamledit.Redact(err)
		}
	}

	whole, err := yamledit.Parse(f.Text)
	if err != nil {
		whole = theirs // a damaged block is replaced
	}
	l.patterns = f.patterns(whole, "rule_files")
	for _, pattern := range l.patterns {
		for _, file := range filesOf(pattern) {
			l.addRuleFile(file)
		}
	}
	l.OwnRules, _ = userrules.ReadFiles(f.Text, f.Dir, l.BundleDir) // a merge names the files that cannot be read
	return l, nil
}

// WouldLoadBackupOf reports whether a pattern, such as rules/*, also matches the copy that is kept of a replaced file.
func (l Loaded) WouldLoadBackupOf(file string) bool {
	return slices.ContainsFunc(l.patterns, func(pattern string) bool {
		matches, _ := filepath.Match(pattern, file+yamledit.BackupSuffix) // Prometheus refuses an invalid pattern
		return matches
	})
}

func (l *Loaded) addRuleFile(file string) {
	dir := filepath.Dir(filepath.Dir(file))
	_, noSettings := os.Stat(filepath.Join(dir, SettingsFile))
	text, _ := os.ReadFile(file) // a file that cannot be read is not Quorate's

	switch {
	case isInBundle(file, dir) && noSettings == nil:
		l.BundleDir = dir
	case IsCore(text):
		l.CoreFile = file
	case bytes.Contains(text, []byte("record: quorate:")):
		l.FullSetFile = file
	}
}

func isInBundle(file, dir string) bool {
	_, err := os.Stat(filepath.Join(dir, Sums))
	return err == nil && filepath.Dir(file) == filepath.Join(dir, "rules")
}

// coreSubjects returns the values of the label subject in the core.
func coreSubjects() ([]string, error) {
	groups, err := alerts.Load(alerts.Core())
	var subjects []string
	for _, g := range groups {
		for _, r := range g.Rules {
			subjects = append(subjects, r.Labels["subject"])
		}
	}
	slices.Sort(subjects)
	return slices.Compact(subjects), err
}
