package install

import (
	"bytes"
	"io/fs"
	"maps"
	"net/netip"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/packaging"
)

const (
	// ExportersCredential is the name under which systemd gives passwordFile to Prometheus and the relay.
	ExportersCredential = "exporters"
	// passwordFile contains Config.Password, with which the pager logs in to the exporters.
	passwordFile = pager.Dir + "/exporters"
	// CAFile contains Config.CA, the CA certificate of the exporters. Prometheus reads the file again for each scrape.
	CAFile = pager.Dir + "/exporters-ca.pem"
	// remotePasswordFile contains the password for Prometheus' remote write.
	remotePasswordFile = pager.Dir + "/remote-write"
	// OwnRulesFile has the rules that the user has added.
	OwnRulesFile = pager.Dir + "/rules/" + alertconfig.OwnFile
	// DataDir has the data of Prometheus.
	DataDir = "/var/lib/private/quorate-prometheus"
	// PrometheusUnitFile is the systemd unit of Prometheus. It contains the pager's limits for memory, disk and retention.
	PrometheusUnitFile = pager.UnitDir + pager.PrometheusUnit
	// TargetsUnitFile is the systemd unit of the service that updates TargetsFile. The service starts and stops with Prometheus.
	TargetsUnitFile = pager.UnitDir + pager.TargetsUnit
)

// Dirs returns the directories with the configuration and the data of a pager.
func Dirs() []string {
	return []string{
		pager.Dir, "/var/lib/quorate-prometheus", "/var/lib/quorate-alertmanager", "/var/lib/quorate-relay",
		DataDir, "/var/lib/private/quorate-alertmanager", "/var/lib/private/quorate-relay",
	}
}

// A Node is a node of the cluster, with or without a pager.
type Node struct {
	Name string
	Addr netip.Addr // the address of its exporter and its Alertmanager
	Port int        // the port of its exporter; 0 means Config.Exporter
	TLS  bool       // its exporter answers only HTTPS requests
	Disk Disk       // only for a node with a pager
}

// A Config has everything from which the files of a cluster's pagers are made.
type Config struct {
	Cluster  string
	Nodes    []Node // the nodes to scrape
	Pagers   []Node // the nodes that have a pager
	Exporter int    // port of the exporters
	Program  string // path of quorate on the nodes
	Notify   []notify.Address
	Password string // for the login to the exporters; "" if no exporter requires one
	CA       string // the CA certificate of the exporters, as PEM; "" if their certificates cannot be verified

	// PeerSecret is the secret from which the Alertmanagers' certificate is derived. If it is "", they use no TLS among themselves.
	PeerSecret string

	// Login differs between the nodes. It is that of the node whose files are made. The zero value means no login.
	Login Login

	Members  pve.Members // the current members of the cluster; those that Nodes lacks are scraped too
	Guests   int         // the number of guests in the cluster
	Settings Settings
	Alerts   alertconfig.Config
}

// A File is a file to install on a node.
type File struct {
	Path, Mode string
	Data       []byte
	Unit       string // the systemd unit to restart after the file has changed; "" for none
}

// Units returns all units that must restart after a change of the file.
func (f File) Units() []string {
	switch f.Path {
	case passwordFile:
		return []string{f.Unit, pager.RelayUnit}
	case pager.PasswordFile:
		return Units()
	}
	return []string{f.Unit}
}

// readFiles returns the content of each file at the top of an embedded file system, by name.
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

// inDir returns a File for each text, sorted by name. dir is relative to pager.Dir, and begins and ends with a slash.
func inDir(texts map[string][]byte, dir, unit string) (all []File) {
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		all = append(all, File{pager.Dir + dir + name, "0644", texts[name], unit})
	}
	return all
}

// Units are the services of a pager, in the order in which they are started.
func Units() []string { return []string{pager.RelayUnit, pager.AlertmanagerUnit, pager.PrometheusUnit} }

// Packages returns the Debian packages that a pager needs.
func Packages() []string { return []string{"prometheus", "prometheus-alertmanager"} }

// Files returns the files of one pager. The same configuration gives the same bytes.
func (c Config) Files(self Node) ([]File, error) { return new(Builder).Files(c, self) }

// filesWith returns the files of one pager. It replaces entries of rules.
func (c Config) filesWith(rules map[string][]byte, self Node, limits Limits) ([]File, error) {
	c.linkRunbooks(rules, self.Name)

	prometheus, err := c.prometheus(self, limits, rules)
	if err != nil {
		return nil, err
	}
	alertmanager, err := c.alertmanager()
	if err != nil {
		return nil, err
	}
	peerTLS, err := c.peerTLSFiles()
	if err != nil {
		return nil, err
	}

	out := []File{
		{pager.NotifyFile, "0600", notify.Text(c.Notify), pager.RelayUnit},
		{pager.Dir + "/alertmanager.yml", "0644", alertmanager, pager.AlertmanagerUnit},
		{pager.Dir + "/prometheus.yml", "0644", prometheus, pager.PrometheusUnit},
		{TargetsFile, "0644", c.targets(self), ""}, // no restart: Prometheus watches this file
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
	return slices.Concat(out, c.Login.files(), peerTLS, inDir(rules, "/rules/", pager.PrometheusUnit)), nil
}

// OptionalFiles returns the paths of the files that a pager has only with certain settings. The caller must remove those that Files does
// not return.
func OptionalFiles() []string {
	return []string{passwordFile, CAFile, remotePasswordFile, peerConfigFile, peerCAFile, PeerKeyFile}
}

// readExample decodes one of the shipped example configurations. The configuration of a pager is derived from these, so that it has the
// same intervals, routes and inhibition rules as a user's own Prometheus and Alertmanager.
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
