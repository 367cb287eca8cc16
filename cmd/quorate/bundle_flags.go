package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/pager/install/alertconfig"
)

// A settingFlag changes a stored setting only if the user gives it. An empty value removes the setting.
type settingFlag struct {
	value  string
	given  bool
	isPath bool // it is stored as an absolute path
}

// Set implements kingpin.Value.
func (f *settingFlag) Set(value string) (err error) {
	if f.isPath && value != "" {
		value, err = filepath.Abs(value)
	}
	f.value = value
	f.given = true
	return err
}

func (f *settingFlag) String() string { return f.value }

func (f *settingFlag) update(setting *string) {
	if f.given {
		*setting = f.value
	}
}

// bundleFlags change bundle.Settings.
type bundleFlags struct {
	cluster, nodes, caFile, passwordFile, runbookURL, alertsFile settingFlag

	mimir, mimirGiven bool
}

func newBundleFlags(c *kingpin.CmdClause) *bundleFlags {
	path := settingFlag{isPath: true}
	f := &bundleFlags{caFile: path, passwordFile: path, alertsFile: path}
	c.Flag("cluster", "Name of the cluster to add or change, as `pvecm status` shows it.").PlaceHolder("NAME").SetValue(&f.cluster)
	c.Flag("nodes", "All nodes of this cluster, as HOST or HOST:PORT, separated by commas.").PlaceHolder("HOSTS").SetValue(&f.nodes)
	c.Flag("ca-file", "Scrape this cluster with TLS, and trust the CA in this file.").PlaceHolder("FILE").SetValue(&f.caFile)
	c.Flag("password-file", "Log in to the exporters of this cluster with the password in this file.").PlaceHolder("FILE").SetValue(&f.passwordFile)
	c.Flag("runbook-url", "Link to the runbooks of the exporter at this address (default: a node that runs).").PlaceHolder("URL").SetValue(&f.runbookURL)
	c.Flag("alerts", "Read thresholds and switched-off alerts from this file (default for a new bundle: "+alertconfig.Path+", if it can be read).").PlaceHolder("FILE").SetValue(&f.alertsFile)
	c.Flag("mimir", "Split the rule groups that are too large for Mimir's default limit. Some alerts then come later.").IsSetByUser(&f.mimirGiven).BoolVar(&f.mimir)
	return f
}

// apply returns the stored settings with the changes of the flags.
func (f *bundleFlags) apply(s bundle.Settings) (bundle.Settings, error) {
	// A bundle with settings keeps its choice, also that of no file.
	if !s.Stored {
		if _, err := os.ReadFile(alertconfig.Path); err == nil {
			s.AlertsFile = alertconfig.Path
		}
	}
	f.alertsFile.update(&s.AlertsFile)
	f.runbookURL.update(&s.RunbookURL)
	if f.mimirGiven {
		s.Mimir = f.mimir
	}
	if !f.cluster.given && !f.nodes.given && !f.caFile.given && !f.passwordFile.given {
		return s, s.Validate()
	}
	if !f.cluster.given {
		return s, errors.New("no cluster given: add --cluster with the name that `pvecm status` shows")
	}
	s.Clusters = slices.Clone(s.Clusters)
	i := slices.IndexFunc(s.Clusters, func(c bundle.Cluster) bool { return c.Name == f.cluster.value })
	if i < 0 {
		i = len(s.Clusters)
		s.Clusters = append(s.Clusters, bundle.Cluster{Name: f.cluster.value})
	}
	c := &s.Clusters[i]
	if f.nodes.given {
		c.Nodes = list(f.nodes.value)
	}
	f.caFile.update(&c.CAFile)
	f.passwordFile.update(&c.PasswordFile)
	return s, s.Validate()
}
