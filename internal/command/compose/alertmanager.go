package compose

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/dashboards/provisioning"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
)

const (
	alertmanagerConfig = alertmanagerDir + "/alertmanager.yml"
	webConfigFile      = alertmanagerDir + "/web.yml"
	webConfigStart     = "basic_auth_users:\n  " + secure.PagerUser + ": "

	// withoutOwnConfig stands for an empty ALERTMANAGER_CONFIG. Its receiver gets the alerts that are not from Quorate.
	withoutOwnConfig = "route:\n  receiver: default\nreceivers:\n  - name: default\n"
)

// passwordName is the name of the file with the password of Alertmanager. The exporter's container has it where the commands look for it.
func passwordName() string { return path.Base(pager.ConnectPasswordFile) }

func (s *stack) readAddresses() error {
	text, err := s.read(notifyInput)
	if err != nil {
		return err
	}
	all, err := notify.ParseNotify(string(text))
	if err == nil {
		err = ammerge.CheckAddresses(all)
	}
	if err != nil {
		return fmt.Errorf("QUORATE_NOTIFY in .env: %w", err)
	}

	for _, a := range all {
		if err := a.CheckOwnTopic(); err != nil {
			return fmt.Errorf("QUORATE_NOTIFY in .env: %w", err)
		}
		s.addresses = append(s.addresses, a.WithPlainSMTP())
	}
	return nil
}

// addLogin keeps the other users of this machine from silencing alerts.
func (s *stack) addLogin() error {
	passwordFile := path.Join(prometheusDir, passwordName())
	password, passwordErr := s.read(passwordFile)
	webConfig, err := s.read(webConfigFile)
	if err := errors.Join(passwordErr, err); err != nil {
		return err
	}
	if s.login, err = install.KeepOrCreateLogin(string(password), strings.TrimPrefix(string(webConfig), webConfigStart)); err != nil {
		return err
	}

	s.files[passwordFile] = []byte(s.login.Password)
	s.files[webConfigFile] = []byte(webConfigStart + s.login.Hash + "\n")
	return nil
}

func (s *stack) addAlertmanager() error {
	own, err := s.read(alertmanagerInput)
	if err != nil {
		return err
	}
	hasOwn := len(bytes.TrimSpace(own)) > 0
	if !hasOwn {
		own = []byte(withoutOwnConfig)
	}

	// A container cannot see a mail server that is stopped for a moment. The test alert shows whether there is one.
	delivery := &ammerge.Delivery{Addresses: s.addresses, Hostname: cmp.Or(s.fullName, s.machine), HasMailServer: true}
	if ip := s.page.node.Addr; ip.IsGlobalUnicast() {
		delivery.IP = ip.String()
	}
	merged, err := ammerge.Merge(own, ammerge.Choice{Core: true, Delivery: delivery}, ".")
	switch {
	case err != nil && hasOwn:
		return fmt.Errorf("ALERTMANAGER_CONFIG in .env: %w", err)
	case err != nil:
		return fmt.Errorf("QUORATE_NOTIFY in .env: %w", err)
	case merged.NeedsLastRoute:
		return errors.New("ALERTMANAGER_CONFIG in .env: the routes for the teams would take alerts from you: " + ammerge.LastRouteAdvice)
	case !hasOwn && !slices.ContainsFunc(s.addresses, getsCriticalAlerts):
		return errors.New("nobody would get a critical alert: write your address into QUORATE_NOTIFY in .env")
	}
	for _, warning := range merged.Warnings {
		s.Log.Warn(warning)
	}

	s.files[alertmanagerConfig] = merged.Text
	templates := amtemplate.Files()
	for _, name := range merged.Templates {
		s.files[path.Join(alertmanagerDir, name)] = templates[name]
	}
	return nil
}

func getsCriticalAlerts(a notify.Address) bool {
	return slices.Contains(a.Receivers(), pager.PageReceiver)
}

// addGrafana gives Grafana's data source for Alertmanager the login.
func (s *stack) addGrafana() error {
	text, err := fs.ReadFile(provisioning.Files(), "datasources/quorate.yaml")
	withLogin := "http://" + alertmanagerAddress + install.DataSourceLogin(s.login.Password)
	s.files[grafanaDir+"/quorate.yaml"] = bytes.Replace(text, []byte("http://localhost:9093"), []byte(withLogin), 1)
	return err
}
