package bundle

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

// SettingsFile is the file of a bundle that keeps its Settings for the next run.
const SettingsFile = "settings.yaml"

const exporterPort = "9921"

var (
	clusterName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)
	hostName    = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,252}$`)

	containerPath = lazyregexp.New(`^/[A-Za-z0-9_./-]{1,200}$`)
)

// Settings are the choices of the user. The zero value gives the shipped rules and no scrape job.
type Settings struct {
	Clusters   []Cluster `yaml:"clusters,omitempty"`
	Rules      RuleSet   `yaml:"rules,omitempty"`
	RunbookURL string    `yaml:"runbook_url,omitempty"` // "": link to the exporter of a node that runs
	AlertsFile string    `yaml:"alerts_file,omitempty"` // in the format of package alertconfig
	Mimir      bool      `yaml:"mimir,omitempty"`       // split the rule groups that are too large for Mimir
	MountedAt  string    `yaml:"mounted_at,omitempty"`  // the path of the bundle in containers; "": the same as on this machine

	// JobLabels are the values of the label job that the rules read: first that for the nodes, then that for Ceph, then any further ones.
	// If it is empty, the defaults apply.
	JobLabels    []string `yaml:"jobs,flow,omitempty"`
	MetricPrefix string   `yaml:"metric_prefix,omitempty"` // put before the metric names that Beside selects
	// Beside limits MetricPrefix to the names that these exporters have too. If it is empty, all metricname.CompatibleMetrics get the prefix.
	Beside []metricname.Exporter `yaml:"beside,flow,omitempty"`
	// ChooseNames is set in a new bundle, until the user or the first merge into a prometheus.yml has chosen JobLabels and MetricPrefix.
	ChooseNames bool `yaml:"choose_names,omitempty"`
	// PrefixAllInKubernetes is set if the settings had ChooseNames in version 1 of their format. For such a bundle, `quorate bundle
	// kubernetes` has used separate jobs and the prefix for all names, without storing that choice.
	PrefixAllInKubernetes bool `yaml:"prefix_all_in_kubernetes,omitempty"`

	Stored bool `yaml:"-"` // the settings were read from a SettingsFile
}

// A Cluster is a set of exporters that share the value of the label cluster, and one login.
type Cluster struct {
	Name         string   `yaml:"name"`
	Nodes        []string `yaml:"nodes"`             // HOST or HOST:PORT
	CAFile       string   `yaml:"ca_file,omitempty"` // "": no TLS
	ServerName   string   `yaml:"server_name,omitempty"`
	User         string   `yaml:"user,omitempty"`
	PasswordFile string   `yaml:"password_file,omitempty"` // "": no login

	Labels   map[string]string `yaml:"labels,omitempty"`   // added to the cluster's alerts
	Severity string            `yaml:"severity,omitempty"` // replaces critical and warning in the cluster's alerts, unless ""

	AlertsFile string `yaml:"alerts_file,omitempty" json:",omitempty"` // of the exporter that `quorate connect` has set up; only for the core
}

// Targets returns HOST:PORT of each node.
func (c Cluster) Targets() (all []string) {
	for _, node := range c.Nodes {
		if _, _, err := net.SplitHostPort(node); err != nil {
			node = net.JoinHostPort(strings.Trim(node, "[]"), exporterPort)
		}
		all = append(all, node)
	}
	return all
}

func (c Cluster) scheme() string {
	if c.CAFile != "" {
		return "https"
	}
	return "http"
}

// Validate returns an error for the first invalid setting.
func (s Settings) Validate() error {
	if s.RunbookURL != "" {
		if _, err := manual.ParseBase(s.RunbookURL); err != nil {
			return err
		}
	}
	if s.MountedAt != "" && !containerPath.MatchString(s.MountedAt) {
		return fmt.Errorf("%.200q cannot be the path of the bundle in a container: give an absolute path of letters, digits and _ . / -", s.MountedAt)
	}
	if err := s.validateRules(); err != nil {
		return err
	}
	if err := s.validateNames(); err != nil {
		return err
	}

	names := map[string]bool{}
	clusterOf := map[string]string{} // by HOST:PORT
	for _, c := range s.Clusters {
		if err := c.validate(); err != nil {
			return err
		}
		if names[c.Name] {
			return fmt.Errorf("cluster %s is listed twice: remove one entry", c.Name)
		}
		names[c.Name] = true

		for _, target := range c.Targets() {
			target = strings.ToLower(target)
			switch other := clusterOf[target]; other {
			case "":
				clusterOf[target] = c.Name
			case c.Name:
				return fmt.Errorf("node %s is listed twice in cluster %s: remove one entry", target, c.Name)
			default:
				return fmt.Errorf("node %s is in the clusters %s and %s: use full host names, or rename the cluster in %s", target, other, c.Name, SettingsFile)
			}
		}
	}
	return nil
}

func (c Cluster) validate() error {
	switch {
	case !clusterName.MatchString(c.Name):
		return fmt.Errorf("%.70q is not the name of a cluster: use the name that `pvecm status` shows", c.Name)
	case len(c.Nodes) == 0:
		return fmt.Errorf("cluster %s has no nodes: name them with --nodes", c.Name)
	case c.ServerName != "" && c.CAFile == "":
		return fmt.Errorf("cluster %s has a server name but no CA: add --ca-file", c.Name)
	case c.User != "" && c.PasswordFile == "":
		return fmt.Errorf("cluster %s has a user but no password: add --password-file", c.Name)
	}

	if err := c.validateLabels(); err != nil {
		return fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	for i, target := range c.Targets() {
		if !validTarget(target) {
			// The error does not quote the node, because the user may have written a URL with a password.
			return fmt.Errorf("node %d of cluster %s is not valid: write it as HOST or HOST:PORT", i+1, c.Name)
		}
	}
	return nil
}

func validTarget(target string) bool {
	host, port, err := net.SplitHostPort(target)
	if err != nil {
		return false
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
		return false
	}
	if address, err := netip.ParseAddr(host); err == nil {
		return address.Zone() == ""
	}
	return hostName.MatchString(host)
}

// IsNew reports whether dir has no bundle yet. A bundle of an early release has no SettingsFile, and is recognised by its file of
// checksums.
func IsNew(dir string) bool {
	for _, name := range []string{SettingsFile, Sums} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return false
		}
	}
	return true
}

func marshal[T any](header string, content T) ([]byte, error) {
	b := bytes.NewBufferString(header)
	e := yaml.NewEncoder(b)
	e.SetIndent(2)
	err := e.Encode(content)
	return b.Bytes(), err
}
