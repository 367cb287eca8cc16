package stack

import (
	"fmt"
	"net"
	"path"
	"strings"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/pager/install"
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

// prometheusLogsIn reports whether Prometheus sends that password, or will with its first configuration.
func (s *Stack) prometheusLogsIn() (bool, error) {
	text, err := s.m.Read(s.prometheus.config)
	return text == nil && s.prometheus.owner == ours || namesPassword(text), err
}

func namesPassword(config []byte) bool {
	for line := range strings.Lines(string(config)) {
		if setting, _, _ := strings.Cut(line, "#"); strings.Contains(setting, path.Base(pager.ConnectPasswordFile)) {
			return true
		}
	}
	return false
}

// loginSetting returns the line for an entry of `alertmanagers` in prometheus.yml.
func (s *Stack) loginSetting() string {
	return fmt.Sprintf("basic_auth: {username: %s, password_file: %s}", secure.PagerUser, s.m.Path(pager.ConnectPasswordFile))
}

// checkLogin refuses a Prometheus whose alerts our Alertmanager would reject.
func (s *Stack) checkLogin() error {
	if !s.alertmanager.hasOurLogin() || s.settings.Remove {
		return nil
	}
	if logsIn, err := s.prometheusLogsIn(); logsIn || err != nil {
		return err
	}
	return fmt.Errorf("no alert would be sent, because %s lacks the login of Alertmanager: "+
		"add `{static_configs: [{targets: [%q]}], %s}` to `alerting: alertmanagers:` there, in place of an entry with that target",
		s.prometheus.config, s.alertmanager.address, s.loginSetting())
}

// planLogin returns the changes that write the two files. Alertmanager needs the hash at its first start. The password needs the group of
// Prometheus, which its package creates. A run that is killed between them loses the password, and the next one makes a new pair.
func (s *Stack) planLogin() (hash, password []engine.Change, err error) {
	if s.prometheus.owner == elsewhere {
		return nil, nil, nil
	}
	// A Prometheus that lacks the file of its password sends nothing, even to an Alertmanager that needs none.
	config, err := s.m.Read(s.prometheus.config)
	if err != nil || !s.alertmanager.hasOurLogin() && !namesPassword(config) {
		return nil, nil, err
	}
	login, err := s.readLogin()
	if err != nil {
		return nil, nil, err
	}

	hash, err = s.m.PlanFiles(machine.File{
		Path: webConfigFile,
		Data: []byte(webConfigStart + login.Hash + "\n"),
		Mode: 0o644,
		Text: "write " + webConfigFile + ", so that other users of this machine cannot silence alerts",
	})
	if err != nil {
		return nil, nil, err
	}
	password, err = s.m.PlanFiles(machine.File{Path: pager.ConnectPasswordFile, Data: []byte(login.Password), Mode: 0o640, Group: s.prometheus.group})
	return hash, password, err
}

// readLogin returns the login of our Alertmanager, with new values for those that are missing.
func (s *Stack) readLogin() (install.Login, error) {
	password, err := s.m.Read(pager.ConnectPasswordFile)
	if err != nil {
		return install.Login{}, err
	}
	webConfig, err := s.m.Read(webConfigFile)
	if err != nil {
		return install.Login{}, err
	}
	return install.KeepOrCreateLogin(string(password), strings.TrimPrefix(string(webConfig), webConfigStart))
}

// client returns a client for the Prometheus and the Alertmanager at these URLs, which logs in to our Alertmanager.
func (s *Stack) client(prometheus, alertmanager string) client.Pager {
	p := client.Direct(prometheus, alertmanager)
	if s.alertmanager.hasOurLogin() {
		_, port, _ := net.SplitHostPort(s.alertmanager.address) // withArgs has joined them
		p.PasswordFiles = map[string]string{port: s.m.Path(pager.ConnectPasswordFile)}
	}
	return p
}
