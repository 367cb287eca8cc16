package stack

import (
	"fmt"
	"net"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// The files to copy to a Prometheus or an Alertmanager whose configuration is elsewhere.
const (
	forPrometheus   = stateDir + "/for-prometheus"
	forAlertmanager = stateDir + "/for-alertmanager"
	entriesFile     = "entries.yml"
)

// A handover returns the files that the user must copy to a service, and the entries for its configuration.
type handover func() (files []machine.File, entries string, err error)

// planElsewhere returns the changes that write the files of a handover.
func (s *Stack) planElsewhere(step string, h handover, notes ...engine.Change) ([]engine.Change, error) {
	files, _, err := h()
	if err != nil {
		return nil, err
	}
	writes, undo, err := s.planFiles(step, files)
	return slices.Concat(writes, undo, notes), err
}

func (svc service) elsewhereNote() engine.Change {
	if svc.managedNotice != "" {
		return machine.Note(svc.title, svc.managedText()+", so it is not edited: the last lines say what to add")
	}
	return machine.Note(svc.title, "the configuration of "+svc.title+" is not on this machine, or is in a container: the last lines say what to add")
}

// filesForPrometheus returns the files that the user must copy, and the entries for prometheus.yml.
func (s *Stack) filesForPrometheus() (files []machine.File, entries string, err error) {
	add := func(name string, text []byte) string {
		files = append(files, machine.File{Path: path.Join(forPrometheus, name), Data: text, Mode: 0o644}) // only root can enter stateDir
		return path.Join(forPrometheus, name)
	}

	core, err := s.coreText()
	if err != nil {
		return nil, "", err
	}
	ruleFiles := []string{add(alerts.CoreFile, core)}
	if s.hasHeartbeat() {
		rule, err := heartbeatRule()
		if err != nil {
			return nil, "", err
		}
		ruleFiles = append(ruleFiles, add(heartbeatFile, rule))
	}
	if s.hasTeams() {
		rules, err := s.teamRules()
		if err != nil {
			return nil, "", err
		}
		ruleFiles = append(ruleFiles, add(teamsFile, rules))
	}

	var exporters []bundle.TokenExporter
	for _, c := range s.want.Clusters {
		ca, password := s.loginFiles(c)
		target := net.JoinHostPort(c.pageHost(), strconv.Itoa(c.Port))
		exporters = append(exporters, c.exporter([]string{target}, add(path.Base(ca.Path), ca.Data), add(path.Base(password.Path), password.Data)))
	}
	file := bundle.PrometheusFile{Text: []byte("rule_files:\n"), Dir: forPrometheus}
	if here, others, err := s.countAlertmanagers(); s.prometheus.config != "" && here+others == 0 && err == nil {
		file.Alertmanager = s.alertmanager.address
	}
	merged, err := file.MergeCore(exporters, ruleFiles)
	return files, commentLine.ReplaceAllString(string(merged.Text), ""), err
}

// filesForAlertmanager returns the files that the user must copy, and the entries for alertmanager.yml, which can have secrets.
func (s *Stack) filesForAlertmanager() (files []machine.File, entries string, err error) {
	choice, err := s.choice()
	if err != nil {
		return nil, "", err
	}
	const theirRoute, theirReceiver = "  receiver: yours\n", "  - name: yours\n"
	merged, err := ammerge.Merge([]byte("route:\n"+theirRoute+"receivers:\n"+theirReceiver), choice, ".")
	if err != nil {
		return nil, "", err
	}

	entries = commentLine.ReplaceAllString(strings.NewReplacer(theirRoute, "", theirReceiver, "").Replace(string(merged.Text)), "")
	files = templateFiles(forAlertmanager, merged.Templates)
	return append(files, machine.File{Path: path.Join(forAlertmanager, entriesFile), Data: []byte(entries), Mode: 0o600}), entries, nil
}

var commentLine = regexp.MustCompile(`(?m)^ *#.*\n`)

// instructions says what the user must add to the services that are elsewhere.
func (s *Stack) instructions() (text string, err error) {
	for _, svc := range []service{s.prometheus, s.alertmanager} {
		if svc.owner == elsewhere && svc.managedNotice != "" {
			text += svc.managedText() + ". Add the entries below to the source of that tool, or run this again with --edit-managed-files.\n"
		}
	}

	if s.prometheus.owner == elsewhere {
		_, entries, err := s.filesForPrometheus()
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf("Copy the files in %s beside your prometheus.yml. Add these entries to its lists, and reload Prometheus:\n\n%s\n"+
			"If it scrapes prometheus-pve-exporter or Ceph, follow docs/guides/other-exporters.md instead.\n\n", forPrometheus, entries)
	}

	if s.alertmanager.owner == elsewhere {
		files, entries, err := s.filesForAlertmanager()
		if err != nil {
			return "", err
		}
		if len(files) > 1 {
			text += fmt.Sprintf("Copy the directory %s/templates beside your alertmanager.yml.\n", forAlertmanager)
		}
		text += fmt.Sprintf("Add these entries to the lists of your alertmanager.yml, the routes before yours, and reload Alertmanager.\n"+
			"%s/%s has them with their secrets.\n\n%s\n", forAlertmanager, entriesFile, withoutSecrets(entries))
		if s.hasTeams() && !(s.administratorGets(pager.PageReceiver) && s.administratorGets(pager.DayReceiver)) {
			text += "For the teams, also " + ammerge.LastRouteAdvice + ".\n\n"
		}
	}
	return text, nil
}
