// Package install makes the files of a pager: the configuration of Prometheus and Alertmanager, the rules and the units, from the
// settings and the size of the cluster. Its Follower keeps the list of targets equal to the nodes of the cluster.
package install

import (
	"bytes"
	"io/fs"
	"maps"
	"net/netip"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install/alertconfig"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/packaging"
)

const (
	// ExportersCredential is the name under which systemd gives passwordFile to Prometheus and the relay.
	ExportersCredential = "exporters"
	// passwordFile has Config.Password.
	passwordFile = pager.Dir + "/exporters"
	// CAFile has Config.CA. Prometheus reads it again for each scrape.
	CAFile = pager.Dir + "/exporters-ca.pem"
	// remotePasswordFile has the password of the remote store.
	remotePasswordFile = pager.Dir + "/remote-write"
	// OwnRulesFile has the rules that the user has added.
	OwnRulesFile = pager.Dir + "/rules/" + alertconfig.OwnFile
	// DataDir has the data of Prometheus.
	DataDir = "/var/lib/private/quorate-prometheus"
	// PrometheusUnitFile has the limits of a pager.
	PrometheusUnitFile = pager.UnitDir + pager.PrometheusUnit
	// TargetsUnitFile is the service that updates TargetsFile. It starts and stops with Prometheus.
	TargetsUnitFile = pager.UnitDir + pager.TargetsUnit
)

func Dirs() []string {
	return []string{
		pager.Dir, "/var/lib/quorate-prometheus", "/var/lib/quorate-alertmanager", "/var/lib/quorate-relay",
		DataDir, "/var/lib/private/quorate-alertmanager", "/var/lib/private/quorate-relay",
	}
}

type Node struct {
	Name string
	Addr netip.Addr // of its exporter and its Alertmanager
	Port int        // of its exporter; 0: Config.Exporter
	TLS  bool       // its exporter answers only HTTPS requests
	Disk Disk       // of a node with a pager
}

type Config struct {
	Cluster  string
	Nodes    []Node // all of the cluster
	Pagers   []Node // those with a pager
	Exporter int    // port of the exporters
	Program  string // path of quorate on the nodes
	Notify   []relay.Address
	Password string // with which Prometheus logs in to the exporters; "" if none requires a login
	CA       string // that has signed the certificates of the exporters, as PEM; "" if they cannot be verified

	Members  pve.Members // as the cluster lists them now; those that are not in Nodes are scraped too
	Guests   int         // their number
	Settings Settings
	Alerts   alertconfig.Config
}

type File struct {
	Path, Mode string
	Data       []byte
	Unit       string // to restart after a change
}

// Units returns all units that must restart after a change of the file.
func (f File) Units() []string {
	if f.Path == passwordFile {
		return []string{f.Unit, pager.RelayUnit}
	}
	return []string{f.Unit}
}

// readFiles returns files of this program by name.
func readFiles(from fs.FS) (map[string][]byte, error) {
	names, err := fs.Glob(from, "*")
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, name := range names {
		if all[name], err = fs.ReadFile(from, name); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// inDir returns texts as files in dir, below Dir.
func inDir(texts map[string][]byte, dir, unit string) (all []File) {
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		all = append(all, File{pager.Dir + dir + name, "0644", texts[name], unit})
	}
	return all
}

// Units are the services of a pager, in the order in which they are started.
func Units() []string { return []string{pager.RelayUnit, pager.AlertmanagerUnit, pager.PrometheusUnit} }

func Packages() []string { return []string{"prometheus", "prometheus-alertmanager"} }

// Files returns the files of one pager. The same configuration gives the same bytes.
func (c Config) Files(self Node) ([]File, error) {
	limits := c.Limits(self.Disk)
	rules, err := c.ruleFiles(limits)
	if err != nil {
		return nil, err
	}
	c.linkRunbooks(rules, self.Name)

	prometheus, err := c.prometheus(self, limits, rules)
	if err != nil {
		return nil, err
	}
	alertmanager, err := c.alertmanager()
	if err != nil {
		return nil, err
	}

	out := []File{
		{pager.NotifyFile, "0600", relay.NotifyText(c.Notify), pager.RelayUnit},
		{pager.Dir + "/alertmanager.yml", "0644", alertmanager, pager.AlertmanagerUnit},
		{pager.Dir + "/prometheus.yml", "0644", prometheus, pager.PrometheusUnit},
		{TargetsFile, "0644", c.targets(self), ""}, // Prometheus looks for changes itself
		{TargetsUnitFile, "0644", c.targetsService(), pager.PrometheusUnit},
		{pager.UnitDir + pager.RelayUnit, "0644", c.relayService(), pager.RelayUnit},
		{pager.UnitDir + pager.AlertmanagerUnit, "0644", c.alertmanagerService(self), pager.AlertmanagerUnit},
		{pager.UnitDir + pager.PrometheusUnit, "0644", c.prometheusService(limits), pager.PrometheusUnit},
	}

	if c.Password != "" {
		out = append(out, File{passwordFile, "0600", []byte(c.Password), pager.PrometheusUnit})
	}
	if c.CA != "" {
		out = append(out, File{CAFile, "0644", []byte(c.CA), pager.PrometheusUnit})
	}
	if password, hasLogin := c.remotePassword(); hasLogin {
		out = append(out, File{remotePasswordFile, "0600", []byte(password), pager.PrometheusUnit})
	}
	return append(out, inDir(rules, "/rules/", pager.PrometheusUnit)...), nil
}

// OptionalFiles are those that a pager has only with some settings. Without the setting, they must not stay.
func OptionalFiles() []string { return []string{passwordFile, CAFile, remotePasswordFile} }

// readExample reads a configuration of the bundle, so that intervals, routes and inhibition rules are the same everywhere.
func readExample(name string, into any) error {
	text, err := fs.ReadFile(packaging.Examples(), name)
	if err == nil {
		err = yaml.Unmarshal(text, into)
	}
	return err
}

func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(pager.FileHeader)
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := e.Encode(v)
	return b.Bytes(), err
}

type object = map[string]any
