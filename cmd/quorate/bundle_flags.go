package main

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A settingFlag changes a stored setting only if the user gives it. An empty value removes the setting.
type settingFlag struct {
	value  string
	given  bool
	isPath bool // the value is a path, and is stored as an absolute one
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

// bundleFlags are the flags of `quorate bundle write` that change the stored bundle.Settings.
type bundleFlags struct {
	cluster, nodes, caFile, passwordFile, runbookURL, alertsFile settingFlag
	jobs, beside, metricPrefix, mountedAt, severity, rules       settingFlag

	labels map[string]string

	mimir, mimirGiven bool
}

func newBundleFlags(c *kingpin.CmdClause) *bundleFlags {
	path := settingFlag{isPath: true}
	f := &bundleFlags{caFile: path, passwordFile: path, alertsFile: path, labels: map[string]string{}}
	c.Flag("cluster", "Name of the cluster to add or change, as `pvecm status` shows it.").PlaceHolder("NAME").SetValue(&f.cluster)
	c.Flag("nodes", "All nodes of this cluster, as HOST or HOST:PORT, separated by commas.").PlaceHolder("HOSTS").SetValue(&f.nodes)
	c.Flag("ca-file", "Scrape this cluster with TLS, and trust the CA in this file (default for a new cluster: /etc/prometheus/quorate-NAME.pem, if it exists with the password file).").PlaceHolder("FILE").SetValue(&f.caFile)
	c.Flag("password-file", "Log in to the exporters of this cluster with the password in this file (default for a new cluster: /etc/prometheus/quorate-NAME.password, if it exists with the CA file).").PlaceHolder("FILE").SetValue(&f.passwordFile)
	c.Flag("label", "Give the alerts of this cluster a label. An empty value removes it. Can be repeated.").PlaceHolder("KEY=VALUE").StringMapVar(&f.labels)
	c.Flag("severity", "Give all alerts of this cluster this severity: critical or warning.").PlaceHolder("SEVERITY").SetValue(&f.severity)
	c.Flag("mounted-at", "Path of this directory in your containers, if they mount it at another path.").PlaceHolder("DIR").SetValue(&f.mountedAt)
	c.Flag("jobs", "Values of the label job, separated by commas: that for the nodes, that for Ceph, and further ones that the rules read.").PlaceHolder("NAMES").SetValue(&f.jobs)
	c.Flag("beside", "Rename only the metrics that these exporters have too: ceph, node, pve or smartctl, separated by commas (default for a new bundle: those that `quorate bundle prometheus` finds).").PlaceHolder("EXPORTERS").SetValue(&f.beside)
	c.Flag("metric-prefix", "With --beside: the prefix of the renamed metrics (default: quorate_compat_). Alone: put this before all of pve_*, ceph_*, node_* and smartctl_*. An empty value renames nothing.").PlaceHolder("PREFIX").SetValue(&f.metricPrefix)
	c.Flag("runbook-url", "Link to the runbooks of the exporter at this address (default: a node that runs).").PlaceHolder("URL").SetValue(&f.runbookURL)
	c.Flag("rules", "Write this set of alert rules: full, or the short file core (default for a new bundle: full).").PlaceHolder("SET").SetValue(&f.rules)
	c.Flag("alerts", "Read thresholds and switched-off alerts from this file (default for a new bundle: "+alertconfig.Path+", if it can be read).").PlaceHolder("FILE").SetValue(&f.alertsFile)
	c.Flag("mimir", "Split the rule groups that are too large for Mimir's default limit. Some alerts then come later.").IsSetByUser(&f.mimirGiven).BoolVar(&f.mimir)
	return f
}

// apply returns the stored settings with the changes of the flags.
func (f *bundleFlags) apply(s bundle.Settings) (bundle.Settings, error) {
	if f.rules.given {
		s.Rules = bundle.RuleSet(f.rules.value)
	}

	// Only a new bundle gets the default file with alert thresholds. An existing bundle keeps its setting, even if that is empty.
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
	f.mountedAt.update(&s.MountedAt)
	if f.beside.given || f.metricPrefix.given {
		s = s.WithBeside(metricname.SplitExporters(f.beside.value))
		f.metricPrefix.update(&s.MetricPrefix)
	}
	if f.jobs.given {
		s.JobLabels = splitList(f.jobs.value)
	}

	changesCluster := f.nodes.given || f.caFile.given || f.passwordFile.given || f.severity.given || len(f.labels) > 0
	if !f.cluster.given && !changesCluster {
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
		if !f.caFile.given && !f.passwordFile.given {
			s.Clusters[i].UseLoginFiles()
		}
	}

	f.applyToCluster(&s.Clusters[i])
	return s, s.Validate()
}

// applyToCluster changes the settings of the cluster that --cluster names.
func (f *bundleFlags) applyToCluster(c *bundle.Cluster) {
	if f.nodes.given {
		c.Nodes = splitList(f.nodes.value)
	}
	f.caFile.update(&c.CAFile)
	f.passwordFile.update(&c.PasswordFile)
	f.severity.update(&c.Severity)
	if len(f.labels) > 0 {
		labels := map[string]string{}
		maps.Copy(labels, c.Labels)
		maps.Copy(labels, f.labels)
		maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
		c.Labels = labels
	}
}
