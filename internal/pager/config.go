// Package pager runs Prometheus and Alertmanager on some nodes of the cluster, and a relay that sends their messages. It needs
// no quorum, Ceph or HA. The Alertmanagers synchronize, so that an alert is sent once although all of them have it. Only a loss
// of quorum is sent by each pager.
package pager

import (
	"bytes"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager/install/alertconfig"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/packaging"
)

// The ports. Only GossipPort, with which the Alertmanagers synchronize, is open for other machines: the other pagers.
const (
	PrometheusPort   = 9922
	AlertmanagerPort = 9923
	GossipPort       = 9924
	RelayPort        = collector.PagerPort
)

const (
	Dir        = "/etc/quorate-pager" // not below /etc/quorate, which holds secrets and may be closed to the services
	NotifyFile = Dir + "/notify"      // mode 0600: addresses may hold passwords
	// passwordFile has Config.Password.
	passwordFile = Dir + "/exporters"
	// CAFile has Config.CA. Prometheus reads it again for each scrape.
	CAFile = Dir + "/exporters-ca.pem"
	// remotePasswordFile has the password of the remote store.
	remotePasswordFile = Dir + "/remote-write"
	// OwnRulesFile has the rules that the user has added.
	OwnRulesFile = Dir + "/rules/" + alertconfig.OwnFile
	// DataDir has the data of Prometheus.
	DataDir = "/var/lib/private/quorate-prometheus"
	// UndeliveredFile has a line for each receiver that gets no messages.
	UndeliveredFile = "/run/quorate-relay/undelivered"
	unitDir         = "/etc/systemd/system/"
	// AlertmanagerUnitFile exists on each node with a pager.
	AlertmanagerUnitFile = unitDir + alertmanagerUnit
	// PrometheusUnitFile has the limits of a pager.
	PrometheusUnitFile = unitDir + prometheusUnit
	// TargetsUnitFile is the service that updates TargetsFile. It starts and stops with Prometheus.
	TargetsUnitFile = unitDir + targetsUnit
)

func Dirs() []string {
	return []string{
		Dir, "/var/lib/quorate-prometheus", "/var/lib/quorate-alertmanager", "/var/lib/quorate-relay",
		DataDir, "/var/lib/private/quorate-alertmanager", "/var/lib/private/quorate-relay",
	}
}

const (
	heartbeatAlert   = "Heartbeat"
	testAlert        = "PagerTest"
	undeliveredAlert = "AlertsNotDelivered"
	startedAlert     = "ClusterStarted"
	shutdownAlert    = "ClusterShutdown"
	offAlert         = "ClusterOff"
	quorumAlert      = "ClusterQuorumLost"
)

// Wanted is the number of pagers in a cluster that has as many nodes. A message is then sent even if two nodes fail.
const Wanted = 3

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
	Notify   []Address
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
		all = append(all, File{Dir + dir + name, "0644", texts[name], unit})
	}
	return all
}

// The services, in the order in which they start.
const (
	relayUnit        = "quorate-relay.service"
	alertmanagerUnit = "quorate-alertmanager.service"
	prometheusUnit   = "quorate-prometheus.service"
	targetsUnit      = "quorate-targets.service"
)

// Units are the services of a pager, in the order in which they are started.
func Units() []string { return []string{relayUnit, alertmanagerUnit, prometheusUnit} }

func Packages() []string { return []string{"prometheus", "prometheus-alertmanager"} }

// Files returns the files of one pager. The same configuration gives the same bytes.
func (c Config) Files(self Node) ([]File, error) {
	limits := c.Limits(self.Disk)
	rules, err := c.ruleFiles(limits)
	if err != nil {
		return nil, err
	}
	prometheus, err := c.prometheus(self, limits, rules)
	if err != nil {
		return nil, err
	}
	alertmanager, err := c.alertmanager()
	if err != nil {
		return nil, err
	}
	out := []File{
		{NotifyFile, "0600", notifyText(c.Notify), relayUnit},
		{Dir + "/alertmanager.yml", "0644", alertmanager, alertmanagerUnit},
		{Dir + "/prometheus.yml", "0644", prometheus, prometheusUnit},
		{TargetsFile, "0644", c.targets(self), ""}, // Prometheus looks for changes itself
		{TargetsUnitFile, "0644", c.targetsService(), prometheusUnit},
		{unitDir + relayUnit, "0644", c.relayService(), relayUnit},
		{unitDir + alertmanagerUnit, "0644", c.alertmanagerService(self), alertmanagerUnit},
		{unitDir + prometheusUnit, "0644", c.prometheusService(limits), prometheusUnit},
	}
	if c.Password != "" {
		out = append(out, File{passwordFile, "0600", []byte(c.Password), prometheusUnit})
	}
	if c.CA != "" {
		out = append(out, File{CAFile, "0644", []byte(c.CA), prometheusUnit})
	}
	if password, hasLogin := c.remotePassword(); hasLogin {
		out = append(out, File{remotePasswordFile, "0600", []byte(password), prometheusUnit})
	}
	return append(out, inDir(rules, "/rules/", prometheusUnit)...), nil
}

// OptionalFiles are those that a pager has only with some settings. Without the setting, they must not stay.
func OptionalFiles() []string { return []string{passwordFile, CAFile, remotePasswordFile} }

// example reads a configuration of the bundle, so that intervals, routes and inhibition rules are the same everywhere.
func example(name string, into any) error {
	text, err := fs.ReadFile(packaging.Examples(), name)
	if err == nil {
		err = yaml.Unmarshal(text, into)
	}
	return err
}

const head = "# Written by `quorate pager install`, which overwrites your changes.\n"

func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(head)
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	err := e.Encode(v)
	return b.Bytes(), err
}

type object = map[string]any

func local(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
