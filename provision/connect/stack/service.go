package stack

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/prom"
)

// A program describes Prometheus or Alertmanager.
type program struct {
	title string
	// names has the usual names of its binary and its unit. The first is Debian's, and also that of the package.
	names      []string
	configName string
	port       int
	tool       string // checks its configuration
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

// A service is a program as this machine has it. For one that is elsewhere, only url can be set.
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
}

// findServices sets s.prometheus and s.alertmanager.
func (s *Stack) findServices(ctx context.Context) (err error) {
	s.prometheus.program = program{
		title:      "Prometheus",
		names:      []string{"prometheus"},
		configName: "prometheus.yml",
		port:       cmp.Or(s.settings.PrometheusPort, 9090),
		tool:       "promtool",
	}
	s.alertmanager.program = program{
		title:      "Alertmanager",
		names:      []string{"prometheus-alertmanager", "alertmanager"},
		configName: "alertmanager.yml",
		port:       cmp.Or(s.settings.AlertmanagerPort, 9093),
		tool:       "amtool",
	}

	if s.prometheus.url = cmp.Or(s.settings.Prometheus, s.stored.PrometheusURL); s.prometheus.url != "" {
		return checkNotMoved(s.prometheus, s.stored.PrometheusConfig)
	}
	if s.prometheus, err = s.find(ctx, s.prometheus.program, s.stored.PrometheusConfig); err != nil {
		return err
	}
	if s.prometheus.owner == elsewhere {
		return cmp.Or(checkNotMoved(s.prometheus, s.stored.PrometheusConfig), s.checkIsPrometheus(ctx))
	}

	here, others, err := s.countAlertmanagers()
	if err != nil || here == 0 && others > 0 && s.stored.AlertmanagerConfig == "" {
		return err
	}
	if s.alertmanager, err = s.find(ctx, s.alertmanager.program, s.stored.AlertmanagerConfig); err != nil {
		return err
	}
	return cmp.Or(checkNotMoved(s.alertmanager, s.stored.AlertmanagerConfig), s.checkLogin())
}

// checkNotMoved refuses a service that is elsewhere while an earlier run's entries are in a file here. Nothing would remove them.
func checkNotMoved(svc service, knownConfig string) error {
	if knownConfig == "" || svc.owner != elsewhere {
		return nil
	}
	return fmt.Errorf("an earlier run has set up %s, but this run would use another %s: first run `quorate connect --remove` for each cluster",
		knownConfig, svc.title)
}

// checkIsPrometheus refuses another program on the port of Prometheus, such as Cockpit.
func (s *Stack) checkIsPrometheus(ctx context.Context) error {
	if s.settings.Remove {
		return nil
	}
	_, err := prom.Direct(s.prometheus.url, "").Query(ctx, "vector(1)", time.Time{})
	switch {
	case prom.NeedsLogin(err):
		s.prometheus.url = ""
	case err != nil:
		return fmt.Errorf("port %d of this machine is in use, and does not answer as Prometheus does: stop that program, "+
			"or give the URL of your Prometheus with --prometheus", s.prometheus.port)
	}
	return nil
}

// find finds out how this machine runs a program. knownConfig is the file that an earlier run has edited, or "".
func (s *Stack) find(ctx context.Context, p program, knownConfig string) (service, error) {
	if s.settings.Remove && knownConfig == "" { // no run has edited what runs here now
		return unmanaged(p), nil
	}

	argsText, err := s.m.Read(p.argsFile())
	if err != nil {
		return service{}, err
	}
	debian := service{program: p, owner: theirs, unit: p.debianName(), binary: p.debianBinary(), group: "prometheus"}
	if strings.Contains(string(argsText), installedMarker) {
		debian.owner = ours
	}

	for _, unit := range p.names {
		state, err := s.m.Unit(ctx, unit)
		if err != nil {
			return service{}, err
		}
		if !state.Active {
			continue
		}
		svc, err := s.readProcess(ctx, p, unit)
		if svc.binary == debian.binary {
			svc.owner = debian.owner
		}
		return svc, err
	}

	isPortUsed, err := s.isListening(p.port)
	hasUnit := func(name string) bool { return s.m.Exists("/etc/systemd/system/" + name + ".service") }
	switch {
	case err != nil:
		return service{}, err
	case s.settings.Remove:
		debian = debian.withArgs(argsIn(argsText))
		debian.config = knownConfig
		return debian, nil
	case isPortUsed:
		s.m.Log.Debug("no unit runs the program that has this port", "program", p.title, "port", p.port)
		return unmanaged(p), nil
	case debian.owner == ours:
		return debian.withArgs(argsIn(argsText)), nil
	case s.m.Exists(p.debianBinary()), slices.ContainsFunc(p.names, hasUnit):
		return service{}, fmt.Errorf("%s is installed, but does not run: start it, or remove it, and run this command again", p.title)
	}

	debian.owner = ours
	args, err := s.firstArgs(p)
	return debian.withArgs(args), cmp.Or(err, s.checkIsDebian(p))
}

// unmanaged returns a service that listens on the usual port, and whose configuration is unknown.
func unmanaged(p program) service {
	address := net.JoinHostPort("localhost", strconv.Itoa(p.port))
	return service{program: p, address: address, url: "http://" + address}
}

// readProcess returns the service that a running unit has. It is elsewhere if the unit starts a container.
func (s *Stack) readProcess(ctx context.Context, p program, unit string) (service, error) {
	pid, err := s.m.Run(ctx, "systemctl", "show", "--property=MainPID", "--value", unit)
	if err != nil {
		return service{}, err
	}
	proc := "/proc/" + strings.TrimSpace(pid)
	line, err := s.m.Read(proc + "/cmdline")
	if err != nil {
		return service{}, err
	}
	argv := strings.Split(strings.TrimRight(string(line), "\x00"), "\x00")
	group, err := s.groupOf(proc)
	if err != nil {
		return service{}, err
	}

	svc := service{program: p, owner: theirs, unit: unit, binary: argv[0], group: group}.withArgs(argv[1:])
	if !path.IsAbs(svc.config) {
		dir, _ := os.Readlink(s.m.Path(proc + "/cwd")) // without it, the file is not found
		svc.config = path.Join("/", dir, svc.config)
	}
	if svc.isAgent() || !slices.Contains(p.names, path.Base(svc.binary)) || group == "" || !s.m.Exists(svc.config) {
		s.m.Log.Debug("the unit has no configuration that can be edited", "unit", unit, "program", svc.binary, "group", group)
		return unmanaged(p), nil
	}
	return svc, nil
}

// agentFlag matches the arguments for the agent mode of Prometheus 3, and of Prometheus 2.
var agentFlag = regexp.MustCompile(` --(agent|enable-feature[= ](\S*,)?agent)[ ,]`)

// isAgent reports whether a Prometheus only forwards its metrics. It would not start with rules in its configuration.
func (svc service) isAgent() bool {
	return agentFlag.MatchString(" " + strings.Join(svc.args, " ") + " ")
}

var effectiveGroup = regexp.MustCompile(`(?m)^Gid:\s+\d+\s+(\d+)`)

// groupOf returns the name of the group of a process, or "" if /etc/group lacks it.
func (s *Stack) groupOf(proc string) (string, error) {
	status, statusErr := s.m.Read(proc + "/status")
	groups, err := s.m.Read("/etc/group")
	id := effectiveGroup.FindStringSubmatch(string(status))
	for line := range strings.Lines(string(groups)) {
		if fields := strings.Split(line, ":"); id != nil && len(fields) > 2 && fields[2] == id[1] {
			return fields[0], nil
		}
	}
	return "", cmp.Or(statusErr, err)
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
	if svc.flag("web.config.file") == "" || svc.hasOurLogin() {
		svc.url = "http://" + svc.address + strings.TrimSuffix(path.Join("/", prefix), "/")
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

// isListening reports whether a program accepts TCP connections on a port of any address.
func (s *Stack) isListening(port int) (bool, error) {
	const listenState = "0A"
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, err := s.m.Read(table)
		if err != nil {
			return false, err
		}
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); len(fields) > 3 && strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", port)) && fields[3] == listenState {
				return true, nil
			}
		}
	}
	return false, nil
}

// hostname returns the name of this machine.
func (s *Stack) hostname() (string, error) {
	name, err := s.m.Read("/proc/sys/kernel/hostname")
	return cmp.Or(strings.TrimSpace(string(name)), "localhost"), err
}

// readHosts returns the names by which a configuration can mean this machine.
func (s *Stack) readHosts() ([]string, error) {
	name, err := s.hostname()
	hosts := []string{"localhost", "127.0.0.1", "::1", "0.0.0.0", name}
	for _, c := range append(slices.Clone(s.stored.Clusters), cluster{PageURL: s.settings.PageURL}) {
		if host := c.pageHost(); host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts, err
}

func (c cluster) pageHost() string {
	u, err := url.Parse(c.PageURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// countAlertmanagers returns to how many Alertmanagers on this machine, and on others, the user's Prometheus sends its alerts. A service
// discovery counts as one on another machine.
func (s *Stack) countAlertmanagers() (here, others int, err error) {
	text, err := s.m.Read(s.prometheus.config)
	if text == nil || err != nil {
		return 0, 0, err
	}
	root, err := yamledit.Theirs(text)
	if err != nil {
		return 0, 0, fmt.Errorf("%s: %w", s.prometheus.config, err)
	}

	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		if yamledit.Get(entry, "static_configs") == nil {
			others++
		}
		for _, target := range bundle.StaticTargets(entry) {
			if host, _, _ := net.SplitHostPort(target); slices.Contains(s.hosts, host) {
				here++
			} else {
				others++
			}
		}
	}
	return here, others, nil
}
