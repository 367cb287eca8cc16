package stack

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// The login keeps the other users of this machine from silencing alerts in an Alertmanager of ours. Its two files outlast a removal, as
// the first configurations do, which name them.
const (
	webConfigFile  = "/etc/prometheus/quorate-alertmanager-web.yml"
	webConfigStart = "# Written by `quorate connect`, which overwrites your changes.\nbasic_auth_users:\n  " + secure.PagerUser + ": "
)

// hasOurLogin reports whether an Alertmanager requires the password in pager.ConnectPasswordFile.
func (svc service) hasOurLogin() bool {
	return strings.HasSuffix(svc.flag("web.config.file"), webConfigFile)
}

// prometheusLogsIn reports whether Prometheus sends that password to Alertmanager, or will with its first configuration.
func (s *Stack) prometheusLogsIn() (bool, error) {
	text, err := s.m.Read(s.prometheus.config)
	return text == nil && s.prometheus.owner == ours || s.hasLoginSetting(text), err
}

// hasLoginSetting reports whether a prometheus.yml has our login for the Alertmanager of this machine.
func (s *Stack) hasLoginSetting(config []byte) bool {
	_, itsPort, _ := net.SplitHostPort(s.alertmanager.address) // "" until Alertmanager is found
	isHere := func(target string) bool {
		host, port, _ := net.SplitHostPort(target)
		return slices.Contains(s.hosts, host) && port == cmp.Or(itsPort, strconv.Itoa(s.alertmanager.port))
	}
	return slices.ContainsFunc(bundle.AlertmanagerEntries(config, isHere), func(entry *yaml.Node) bool {
		file := yamledit.Text(entry, "basic_auth", "password_file")
		if !path.IsAbs(file) {
			file = path.Join(s.m.Path(path.Dir(s.prometheus.config)), file)
		}
		return yamledit.Text(entry, "basic_auth", "username") == secure.PagerUser && path.Clean(file) == s.m.Path(pager.ConnectPasswordFile)
	})
}

// loginSetting returns the line for an entry of `alertmanagers` in prometheus.yml.
func (s *Stack) loginSetting() string {
	return fmt.Sprintf("basic_auth: {username: %s, password_file: %s}", secure.PagerUser, s.m.Path(pager.ConnectPasswordFile))
}

// isFirstConfig reports whether a text is the configuration with which a service of ours has started, with or without the login.
func (s *Stack) isFirstConfig(svc service, text []byte) bool {
	line := []byte("      " + s.loginSetting() + "\n")
	return bytes.Equal(bytes.Replace(text, line, nil, 1), bytes.Replace(s.firstConfig(svc), line, nil, 1))
}

// checkLogin refuses a Prometheus whose alerts our Alertmanager would reject.
func (s *Stack) checkLogin() error {
	if !s.alertmanager.hasOurLogin() {
		return nil
	}
	if logsIn, err := s.prometheusLogsIn(); logsIn || err != nil {
		return err
	}
	return fmt.Errorf("no alert would be sent, because %s lacks the login of Alertmanager: %s", s.prometheus.config, s.loginAdvice())
}

// loginAdvice says how to edit prometheus.yml so that Prometheus sends the login.
func (s *Stack) loginAdvice() string {
	return fmt.Sprintf("add `{static_configs: [{targets: [%q]}], %s}` to `alerting: alertmanagers:` there, outside Quorate's blocks, "+
		"in place of each entry for this port of this machine",
		s.alertmanager.address, s.loginSetting())
}

// openAlertmanagerAdvice returns a note if other machines can write to the user's Alertmanager. Its port stays open, because they may need it.
func (s *Stack) openAlertmanagerAdvice() []engine.Change {
	svc := s.alertmanager
	host, port, _ := net.SplitHostPort(svc.address)
	isLocal := !svc.listensOnAll() && (host == "localhost" || net.ParseIP(host).IsLoopback())
	if svc.unit == "" || isLocal || svc.flag("web.config.file") != "" {
		return nil
	}

	flags := "--web.listen-address=127.0.0.1:" + port
	if !slices.ContainsFunc(svc.args, func(arg string) bool { return strings.HasPrefix(arg, "--cluster.") }) {
		flags += " --cluster.listen-address=" // by default, port 9094 takes silences from each other Alertmanager
	}
	where := "the arguments of " + svc.unit
	if svc.binary == svc.debianBinary() {
		where = "ARGS in " + svc.argsFile()
	}
	return []engine.Change{machine.Note(svc.unit, "each machine that reaches port "+port+" can read and silence the alerts, because your Alertmanager "+
		"has no login. Unless another machine needs it, set "+flags+" in "+where+", and restart it")}
}

// planLogin returns the changes that write the two files. Alertmanager needs the hash at its first start. The password needs the group of
// Prometheus, which its package creates. A run that is killed between them loses the password, and the next one makes a new pair.
func (s *Stack) planLogin() (hash, password []engine.Change, err error) {
	if s.prometheus.config == "" {
		return nil, nil, nil
	}
	// A Prometheus that lacks the file of its password sends nothing, even to an Alertmanager that needs none.
	config, err := s.m.Read(s.prometheus.config)
	if err != nil || !s.alertmanager.hasOurLogin() && !s.hasLoginSetting(config) {
		return nil, nil, err
	}
	login, err := s.readLogin()
	if err != nil {
		return nil, nil, err
	}

	text := "write " + webConfigFile + ", so that other users of this machine cannot silence alerts"
	if !s.alertmanager.hasOurLogin() {
		text = "write " + webConfigFile + "; Alertmanager requires this login only if you start it with --web.config.file=" + webConfigFile
	}
	hash, err = s.m.PlanFiles(machine.File{Path: webConfigFile, Data: []byte(webConfigStart + login.Hash + "\n"), Mode: 0o644, Text: text})
	if err != nil {
		return nil, nil, err
	}
	file := machine.File{Path: pager.ConnectPasswordFile, Data: []byte(login.Password), Mode: 0o640, Group: s.prometheus.group}
	password, err = s.m.PlanFiles(file)
	if password == nil && !s.m.HasAccessOf(file) {
		what := "let only root and the group " + file.Group + " read " + file.Path
		password = []engine.Change{machine.Change(file.Path, what, func(context.Context) error { return s.m.Write(file) })}
	}
	return hash, password, err
}

// readLogin returns the login of our Alertmanager, with new values for those that are missing. It is the same for the whole run.
func (s *Stack) readLogin() (install.Login, error) {
	if s.login.Password != "" {
		return s.login, nil
	}
	password, err := s.m.Read(pager.ConnectPasswordFile)
	if err != nil {
		return install.Login{}, err
	}
	webConfig, err := s.m.Read(webConfigFile)
	if err != nil {
		return install.Login{}, err
	}
	s.login, err = install.KeepOrCreateLogin(string(password), strings.TrimPrefix(string(webConfig), webConfigStart))
	return s.login, err
}

// client returns a client for the Prometheus and the Alertmanager at these URLs, which logs in to our Alertmanager.
func (s *Stack) client(prometheus, alertmanager string) prom.Client {
	p := prom.Direct(prometheus, alertmanager)
	if s.alertmanager.hasOurLogin() {
		address := strings.Replace(s.alertmanager.address, "localhost:", "127.0.0.1:", 1)
		p.PasswordFiles = map[string]string{address: s.m.Path(pager.ConnectPasswordFile)}
	}
	return p
}
