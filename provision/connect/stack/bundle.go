package stack

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// entryOf returns the position of a cluster's exporter in a bundle, or -1.
func (s *Stack) entryOf(c cluster, entries []bundle.Cluster) int {
	return slices.IndexFunc(entries, func(entry bundle.Cluster) bool {
		return len(entry.Nodes) == 1 && slices.Contains(s.targetsOf(c), entry.Targets()[0])
	})
}

// noteEntryInBundle remembers how the user's bundle has a cluster that is new to us.
func (s *Stack) noteEntryInBundle() error {
	settings, err := bundle.ReadSettings(s.m.Path(s.want.BundleDir))
	if err != nil || s.stored.index(s.settings) >= 0 {
		return err
	}
	c := &s.want.Clusters[s.want.index(s.settings)]
	if i := s.entryOf(*c, settings.Clusters); i >= 0 {
		c.InBundle = &settings.Clusters[i]
	}
	return nil
}

// bundleSettings returns the settings of the bundle with the wanted clusters. It has none if the bundle is to go.
func (s *Stack) bundleSettings() (bundle.Settings, error) {
	settings, err := bundle.ReadSettings(s.m.Path(s.want.BundleDir))
	if err != nil {
		return settings, err
	}
	if !settings.Stored {
		settings = bundle.Settings{Rules: bundle.CoreRules, ChooseNames: true}
	}

	for _, c := range s.stored.Clusters {
		isWanted := s.want.index(Settings{Cluster: c.Name, Port: c.Port}) >= 0
		switch i := s.entryOf(c, settings.Clusters); {
		case isWanted, i < 0:
		case c.InBundle != nil:
			settings.Clusters[i] = *c.InBundle
		default:
			settings.Clusters = slices.Delete(settings.Clusters, i, i+1)
		}
	}

	for _, c := range s.want.Clusters {
		i := s.entryOf(c, settings.Clusters)
		if i < 0 {
			if slices.ContainsFunc(settings.Clusters, func(entry bundle.Cluster) bool { return entry.Name == c.Name }) {
				return settings, fmt.Errorf("the bundle in %s has a cluster %s with other exporters: if this is another cluster, choose a name with --name",
					s.want.BundleDir, c.Name)
			}
			i = len(settings.Clusters)
			settings.Clusters = append(settings.Clusters, bundle.Cluster{Name: c.Name, Nodes: s.targetsOf(c)[:1]})
		}

		entry := &settings.Clusters[i]
		ca, password := s.loginFiles(c)
		entry.CAFile = s.m.Path(ca.Path)
		entry.PasswordFile = s.m.Path(password.Path)
		entry.AlertsFile = s.alertsPath(c)
		entry.ServerName = ""
		entry.User = ""
		labels := map[string]string{}
		maps.Copy(labels, entry.Labels)
		labels[bundle.PageLabel] = c.PageURL
		entry.Labels = labels
	}
	return settings, nil
}

// mergeBundle returns prometheus.yml with the bundle, and the settings that fit it.
func (s *Stack) mergeBundle(old []byte) (m bundle.MergedPrometheus, err error) {
	if m.Settings, err = s.bundleSettings(); err != nil {
		return m, err
	}
	if len(m.Settings.Clusters) == 0 {
		m.Text, err = s.withoutOurEntries(old)
		return m, err
	}

	f := s.prometheusFile(old)
	f.HasOnlyTokens = len(m.Settings.Clusters) == len(s.want.Clusters)
	if len(s.want.Clusters) == 0 {
		f.Alertmanager = ""
	}
	return f.Merge(m.Settings)
}

// planBundle returns the change that gives the bundle these settings, and the files of this version.
func (s *Stack) planBundle(ctx context.Context, settings bundle.Settings) ([]engine.Change, error) {
	name := s.want.BundleDir
	dir := s.m.Path(name)
	content, err := bundle.Render(settings)
	if err != nil {
		return nil, err
	}
	files, err := content.Files(false)
	if err != nil {
		return nil, err
	}
	differs, edited, err := bundle.CompareFiles(dir, files)
	if err != nil {
		return nil, err
	}
	if edited != nil && !s.settings.ReplaceRules {
		return nil, fmt.Errorf("the bundle in %s must change, but you have edited %s: move your changes to files of your own, "+
			"or add --replace-rules, which keeps a copy", name, strings.Join(edited, ", "))
	}

	old, err := bundle.ReadSettings(dir)
	if err != nil || !differs && reflect.DeepEqual(old, settings) {
		return nil, err
	}
	c := machine.Change(name, "update the bundle in "+name, func(context.Context) error {
		if err := s.m.Mark(s.prometheus.unit); err != nil {
			return err
		}
		for _, file := range edited {
			if _, err := yamledit.WriteBackup(filepath.Join(dir, file)); err != nil {
				return err
			}
		}
		if _, err := bundle.WriteFiles(dir, files, edited != nil); err != nil {
			return err
		}
		return settings.Write(dir)
	})
	if old.Stored && !s.hasRuleKeys() {
		return []engine.Change{c}, nil
	}
	if old.Stored {
		return []engine.Change{c}, s.checkRules(ctx, content.Rules[alerts.CoreFile])
	}

	c.Action = engine.Create
	c.Text = "write a bundle with the core alerts into " + name + ", because another exporter has some of Quorate's metric names"
	for _, line := range settings.DescribeRenames() {
		c.Impacts = append(c.Impacts, engine.Impact{Text: line})
	}
	return []engine.Change{c}, s.checkRules(ctx, content.Rules[alerts.CoreFile])
}

func (s *Stack) planBundleRemoval() []engine.Change {
	dir := s.m.Path(s.want.BundleDir)
	if bundle.IsNew(dir) {
		return nil
	}
	return []engine.Change{machine.Change(s.want.BundleDir, "remove the bundle in "+s.want.BundleDir+", except for files that you have edited",
		func(context.Context) error { return bundle.RemoveFiles(dir) })}
}
