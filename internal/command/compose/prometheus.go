package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/retention"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/text/metricname"
)

// The values of prometheus.yml as it is shipped. The user can have edited that file.
const (
	shippedTarget  = "localhost:9921"
	shippedCluster = "pve"
)

// The files beside the written prometheus.yml.
const (
	caName           = "page-ca.pem"
	pagePasswordName = "page.password"
	retentionFile    = prometheusDir + "/retention"
)

// addPrometheus adds the configuration, its rules, and the login of the exporter. It sets s.Cluster to the label of the series.
func (s *stack) addPrometheus() error {
	text, err := s.readPrometheusConfig()
	if err != nil {
		return fmt.Errorf("prometheus.yml: %w", err)
	}
	file := bundle.PrometheusFile{Text: text, Dir: s.path(prometheusDir), IsForConnect: true}

	page, err := secure.KeepPage(s.path(path.Join(stateDir, secure.PageDir)), s.Cluster, s.page.node, time.Now())
	if err != nil {
		return err
	}
	s.files[path.Join(prometheusDir, caName)] = page.CA
	s.files[path.Join(prometheusDir, pagePasswordName)] = []byte(page.Password + "\n")

	ruleFiles, err := s.addRules()
	if err != nil {
		return err
	}
	exporter := bundle.TokenExporter{
		Cluster:      s.Cluster,
		Targets:      []string{s.page.target},
		CAFile:       caName,
		PasswordFile: pagePasswordName,
		PageURL:      s.page.url,
	}
	merged, err := file.MergeCore([]bundle.TokenExporter{exporter}, ruleFiles)
	if err != nil {
		return fmt.Errorf("prometheus.yml: %w", err)
	}
	s.files[prometheusDir+"/prometheus.yml"] = merged.Text
	return nil
}

// readPrometheusConfig returns prometheus.yml with the settings of .env, and with the login of Alertmanager.
func (s *stack) readPrometheusConfig() ([]byte, error) {
	text, err := yamledit.ReadFile(s.path(prometheusInput), nil)
	if err != nil {
		return nil, err
	}
	root, err := yamledit.Parse(text)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.editExporter(root), editAlertmanager(root)); err != nil {
		return nil, err
	}
	edited, err := yamledit.Encode(root)
	return []byte(edited), err
}

// editExporter gives the target of the exporter its address and its cluster. A label that the user has written into the file stays.
func (s *stack) editExporter(root *yaml.Node) error {
	_, port, _ := strings.Cut(s.page.target, "localhost:")
	names := []string{s.page.target, shippedTarget, "127.0.0.1:" + port}

	for _, name := range names {
		for _, job := range yamledit.Items(root, "scrape_configs") {
			group, target := findTarget(job, name)
			if target == nil {
				continue
			}
			if name == shippedTarget {
				target.Value = s.page.target
			}
			s.page.target = target.Value
			s.page.url = cmp.Or(yamledit.Text(group, "labels", bundle.PageLabel), s.page.url)

			s.Cluster = cmp.Or(strings.Trim(s.Cluster, "\r\n"), shippedCluster)
			if label := yamledit.Get(group, "labels", "cluster"); label != nil && label.Value == shippedCluster {
				*label = *yamledit.String(s.Cluster)
			}
			s.Cluster = cmp.Or(yamledit.Text(group, "labels", "cluster"), s.Cluster)
			return nil
		}
	}
	return errors.New("no job has the exporter: restore its target " + shippedTarget)
}

// editAlertmanager gives the entry for Alertmanager the login.
func editAlertmanager(root *yaml.Node) error {
	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		_, target := findTarget(entry, "localhost:9093", alertmanagerAddress)
		if target == nil {
			continue
		}
		if len(bundle.StaticTargets(entry)) > 1 {
			return errors.New("another Alertmanager would get the password of localhost:9093: give it its own entry in alertmanagers")
		}

		target.Value = alertmanagerAddress
		var login yaml.Node
		yamledit.Set(entry, "basic_auth", &login)
		return login.Encode(bundle.Login{User: secure.PagerUser, PasswordFile: passwordName()})
	}
	return errors.New("no alert would be sent: restore the target localhost:9093 in alertmanagers")
}

// findTarget returns the first static target of a job that has one of the addresses, with its group. Both are nil if there is none.
func findTarget(job *yaml.Node, addresses ...string) (group, target *yaml.Node) {
	for _, group := range yamledit.Items(job, "static_configs") {
		for _, target := range yamledit.Items(group, "targets") {
			if slices.Contains(addresses, target.Value) {
				return group, target
			}
		}
	}
	return nil, nil
}

// addRules adds the rule files, and returns the paths of those that Prometheus must load.
func (s *stack) addRules() (loaded []string, _ error) {
	add := func(name string, text []byte, isLoaded bool) {
		file := path.Join(prometheusDir, name)
		s.files[file] = text
		if isLoaded {
			loaded = append(loaded, s.path(file))
		}
	}

	core, coreErr := s.core()
	teams, teamsErr := fs.ReadFile(alerts.Teams(), alerts.TeamsFile)
	heartbeat, heartbeatErr := ammerge.HeartbeatRule()
	ownHeartbeat, err := fs.ReadFile(examples.Services(), "heartbeat.yaml")
	if !slices.Contains([]string{"", "on", "off"}, s.Heartbeat) {
		s.Log.Warn("the heartbeat of ALERTMANAGER_CONFIG is off: set QUORATE_HEARTBEAT in .env to on or off")
	}

	add(alerts.CoreFile, core, true)
	add(alerts.TeamsFile, teams, slices.ContainsFunc(s.addresses, notify.Address.IsForTeam))
	add("quorate-heartbeat.yaml", heartbeat, slices.ContainsFunc(s.addresses, notify.Address.IsHeartbeat))
	add("heartbeat.yaml", ownHeartbeat, s.Heartbeat == "on")
	return loaded, errors.Join(coreErr, teamsErr, heartbeatErr, err)
}

// core returns core.yaml with the keys of the alerts file. A mistake in that file must not stop the monitoring, which reports it.
func (s *stack) core() ([]byte, error) {
	file, err := bundle.ReadAlertsFile(s.Cluster, s.path(alertsInput), metricname.DefaultNames())
	if err == nil {
		return bundle.CoreCopy([]bundle.AlertsFile{file}, true)
	}

	s.Log.Warn("the rules stay as they are, because the alerts file has a mistake", "err", err)
	if old, err := s.read(path.Join(prometheusDir, alerts.CoreFile)); old != nil || err != nil {
		return old, err
	}
	return bundle.CoreCopy(nil, true)
}

// addRetention chooses the retention once. Otherwise each start would take half of the space that is left.
func (s *stack) addRetention() error {
	if old, err := s.read(retentionFile); len(old) > 0 || err != nil {
		return err
	}
	size, err := retention.SizeFor(s.path(dataDir))
	s.files[retentionFile] = []byte(retention.Args(size) + "\n")
	return err
}
