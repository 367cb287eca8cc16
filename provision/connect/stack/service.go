package stack

import (
	"cmp"
	"net"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// A program describes Prometheus or Alertmanager.
type program struct {
	title string
	// names has the usual names of its binary and its unit. The first is Debian's, and also that of the package.
	names      []string
	configName string
	port       int
	tool       string
	checkArgs  []string // with which the tool checks a configuration
}

// setPrograms describes the two programs.
func (s *Stack) setPrograms() {
	s.prometheus.program = program{
		title:      "Prometheus",
		names:      []string{"prometheus"},
		configName: "prometheus.yml",
		port:       cmp.Or(s.settings.PrometheusPort, 9090),
		tool:       "promtool",
		checkArgs:  []string{"check", "config", "--syntax-only"}, // the files that it names are written later
	}
	s.alertmanager.program = program{
		title:      "Alertmanager",
		names:      []string{"prometheus-alertmanager", "alertmanager"},
		configName: "alertmanager.yml",
		port:       cmp.Or(s.settings.AlertmanagerPort, 9093),
		tool:       "amtool",
		checkArgs:  []string{"check-config"},
	}
}

func (p program) debianName() string   { return p.names[0] }
func (p program) debianBinary() string { return "/usr/bin/" + p.debianName() }
func (p program) argsFile() string     { return "/etc/default/" + p.debianName() }

// An owner says who runs a program.
type owner int

const (
	elsewhere owner = iota // we cannot edit its configuration
	theirs
	ours
)

// A service is a program as this machine has it. One that is elsewhere has only its address, unless a tool manages it.
type service struct {
	program
	owner owner

	unit    string
	binary  string
	args    []string
	config  string
	group   string // of its process
	address string // HOST:PORT from this machine
	url     string // "" if it needs TLS or a login of the user
	prefix  string // the path of its URL

	managedNotice string // the line in which its configuration says that a tool writes it
	isReplaced    bool   // its unit now runs another program, such as a container
}

// editedConfig returns the file that a run edits, or "".
func (svc service) editedConfig() string {
	if svc.owner == elsewhere {
		return ""
	}
	return svc.config
}

// unmanaged returns a service that listens on the usual port, and whose configuration is unknown.
func unmanaged(p program) service {
	address := net.JoinHostPort("localhost", strconv.Itoa(p.port))
	return service{program: p, address: address, url: "http://" + address}
}

// agentFlag matches the arguments for the agent mode of Prometheus 3, and of Prometheus 2.
var agentFlag = regexp.MustCompile(` --(agent|enable-feature[= ](\S*,)?agent)[ ,]`)

// isAgent reports whether a Prometheus only forwards its metrics. It would not start with rules in its configuration.
func (svc service) isAgent() bool {
	return agentFlag.MatchString(" " + strings.Join(svc.args, " ") + " ")
}

// withArgs returns the service with the settings that follow from its arguments.
func (svc service) withArgs(args []string) service {
	svc.args = args
	svc.config = cmp.Or(svc.flag("config.file"), svc.configName)
	if svc.flag("config.file") == "" && svc.binary == svc.debianBinary() {
		svc.config = "/etc/prometheus/" + svc.configName
	}

	host, port, _ := net.SplitHostPort(svc.flag("web.listen-address")) // both are "" without the flag
	if svc.listensOnAll() {
		host = "localhost"
	}
	svc.address = net.JoinHostPort(host, cmp.Or(port, strconv.Itoa(svc.port)))

	prefix := svc.flag("web.route-prefix")
	if external, err := url.Parse(svc.flag("web.external-url")); err == nil && prefix == "" {
		prefix = external.Path
	}
	svc.prefix = strings.TrimSuffix(path.Join("/", prefix), "/")
	if svc.flag("web.config.file") == "" || svc.hasOurLogin() {
		svc.url = "http://" + svc.address + svc.prefix
	}
	return svc
}

func (svc service) listensOnAll() bool {
	host, _, _ := net.SplitHostPort(svc.flag("web.listen-address"))
	return host == "" || net.ParseIP(host).IsUnspecified()
}

// flag returns the value of a flag of the service, or "".
func (svc service) flag(name string) string {
	for i, arg := range svc.args {
		if value, found := strings.CutPrefix(arg, "--"+name+"="); found {
			return value
		}
		if arg == "--"+name && i+1 < len(svc.args) {
			return svc.args[i+1]
		}
	}
	return ""
}
