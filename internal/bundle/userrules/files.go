package userrules

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/textfile"
)

// A Rule is an alert or a recording rule of the user.
type Rule struct {
	File, Name, Expr string
	Definition       *alerts.Rule // set by ReadFiles
}

// IsFromQuorate reports whether a rule is from any version of Quorate. The name of an alert does not show that, because the user can
// have one with the same name.
func IsFromQuorate(group, name string, labels, annotations map[string]string) bool {
	isOurAlert := labels["subject"] != "" && annotations["runbook_url"] != ""
	isRecordOfOurGroup := strings.HasPrefix(group, "quorate-") && strings.Contains(name, ":")
	return isOurAlert || isRecordOfOurGroup || strings.HasPrefix(group, OwnGroupPrefix) || strings.HasPrefix(name, "quorate:")
}

// ReadFiles returns the user's rules in the rule_files of config, which is a prometheus.yml in the directory dir. It skips the rules of
// the bundle in bundleDir. Both paths are absolute. unread has an error for each file whose rules are unknown.
func ReadFiles(config []byte, dir, bundleDir string) (rules []Rule, unread []error) {
	root, err := yamledit.Theirs(config)
	if err != nil {
		return nil, []error{err}
	}

	var files []string
	for _, entry := range yamledit.Items(root, "rule_files") {
		pattern := entry.Value
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(dir, pattern)
		}
		if isInBundle(pattern, bundleDir) {
			continue
		}

		// The path can be one in a container, or in a directory that only Prometheus may read.
		matches, err := filepath.Glob(pattern)
		if err != nil || matches == nil {
			unread = append(unread, fmt.Errorf("no readable file matches %s", pattern))
		}
		files = append(files, matches...)
	}

	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		if isInBundle(file, bundleDir) {
			continue
		}
		found, err := readFile(file)
		if err != nil {
			unread = append(unread, err)
		}
		rules = append(rules, found...)
	}
	return rules, unread
}

func isInBundle(file, bundleDir string) bool {
	return filepath.Dir(file) == filepath.Join(bundleDir, "rules")
}

func readFile(file string) (rules []Rule, err error) {
	text, err := textfile.ReadText(file)
	if err != nil {
		return nil, err
	}
	var content struct{ Groups []alerts.Group }
	if err := yaml.Unmarshal(text, &content); err != nil {
		return nil, fmt.Errorf("%s is not a valid rule file: %w", file, yamledit.Redact(err))
	}

	for _, g := range content.Groups {
		for _, r := range g.Rules {
			name := cmp.Or(r.Alert, r.Record)
			if !IsFromQuorate(g.Name, name, r.Labels, r.Annotations) {
				rules = append(rules, Rule{File: file, Name: name, Expr: r.Expr, Definition: &r})
			}
		}
	}
	return rules, nil
}
