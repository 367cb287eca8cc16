// Package pager runs Prometheus and Alertmanager on some nodes of the cluster, and a relay that sends their messages. It needs
// no quorum, Ceph or HA. The Alertmanagers synchronize, so that an alert is sent once although all of them have it.
package pager

import (
	"bytes"
	_ "embed"
	"errors"
	"io/fs"
	"net/netip"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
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
	// UndeliveredFile has a line for each receiver that gets no messages.
	UndeliveredFile = "/run/quorate-relay/undelivered"
	unitDir         = "/etc/systemd/system/"
	// AlertmanagerUnitFile exists on each node with a pager.
	AlertmanagerUnitFile = unitDir + alertmanagerUnit
)

func Dirs() []string {
	return []string{Dir, "/var/lib/quorate-prometheus", "/var/lib/quorate-alertmanager", "/var/lib/private/quorate-prometheus", "/var/lib/private/quorate-alertmanager"}
}

const (
	heartbeatAlert   = "Heartbeat"
	testAlert        = "PagerTest"
	undeliveredAlert = "AlertsNotDelivered"
	startedAlert     = "ClusterStarted"
	shutdownAlert    = "ClusterShutdown"
	offAlert         = "ClusterOff"
)

//go:embed rules.yaml
var ownRules []byte

type Node struct {
	Name string
	Addr netip.Addr // of its exporter and its Alertmanager
	Port int        // of its exporter; 0: Config.Exporter
	TLS  bool       // its exporter answers only HTTPS requests
}

type Config struct {
	Cluster  string
	Nodes    []Node // all of the cluster
	Pagers   []Node // those with a pager
	Exporter int    // port of the exporters
	Program  string // path of quorate on the nodes
	Notify   []Address
	Password string // with which Prometheus logs in to the exporters; "" if none requires a login
}

type File struct {
	Path, Mode string
	Data       []byte
	Unit       string // to restart after a change
}

// shipped returns files of this program, which become files in dir, below Dir.
func shipped(from fs.FS, dir, unit string) (all []File, err error) {
	names, err := fs.Glob(from, "*")
	for _, name := range names {
		text, readErr := fs.ReadFile(from, name)
		all, err = append(all, File{Dir + dir + name, "0644", text, unit}), errors.Join(err, readErr)
	}
	return all, err
}

// The services, in the order in which they start.
const (
	relayUnit        = "quorate-relay.service"
	alertmanagerUnit = "quorate-alertmanager.service"
	prometheusUnit   = "quorate-prometheus.service"
)

// Units are the services of a pager, in the order in which they are started.
func Units() []string { return []string{relayUnit, alertmanagerUnit, prometheusUnit} }

func Packages() []string { return []string{"prometheus", "prometheus-alertmanager"} }

// Files returns the files of one pager. The same configuration gives the same bytes.
func (c Config) Files(self Node) ([]File, error) {
	prometheus, err := c.prometheus(self)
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
		{Dir + "/rules/pager.yaml", "0644", ownRules, prometheusUnit},
		{unitDir + relayUnit, "0644", c.relayService(), relayUnit},
		{unitDir + alertmanagerUnit, "0644", c.alertmanagerService(self), alertmanagerUnit},
		{unitDir + prometheusUnit, "0644", c.prometheusService(), prometheusUnit},
	}
	if c.Password != "" {
		out = append(out, File{passwordFile, "0600", []byte(c.Password), prometheusUnit})
	}
	rules, err := shipped(alerts.Rules(), "/rules/", prometheusUnit)
	return append(out, rules...), err
}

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
