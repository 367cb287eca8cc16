// Package stack sets up the Prometheus, the Alertmanager and the Grafana of this machine for `quorate connect`.
//
// Open finds the programs. Each is ours (Debian's package, installed by us), theirs (the user's, in whose file we keep marked blocks), or
// elsewhere (its file is not here, or a tool manages it; we only say what to add).
//
// The wanted state depends only on the stored setup, which lists the clusters and the addresses, and on the user's part of each file. So
// the first run and an upgrade are the same steps. A Removal has steps of its own. The journal has what only an undo needs.
package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// shareDir has the templates of messages, and the dashboards.
const shareDir = "/usr/local/share/quorate"

// The names of steps. The journal has them for each file.
const (
	programsStep     = "monitoring"
	alertmanagerStep = "alertmanager"
	prometheusStep   = "prometheus"
	grafanaStep      = "grafana"
)

// Settings describe one run for one cluster.
type Settings struct {
	Cluster  string // the value of the label cluster
	Port     int    // of the exporter on this machine
	PageURL  string // the link in each message
	CA       []byte // of the exporter's certificate, as PEM
	Password string // of secure.User

	UpgradedPorts  []int             // of the other exporters that the run restarts with its program
	OtherPasswords map[string]string // of the other exporters, by cluster; for any other, that of the last run stays

	AlertsFiles map[string]string // the paths of the exporters' alerts files, by cluster; for any other, that of the last run stays

	Notify       []string // the values of --notify; without any, the addresses of the last run stay
	Heartbeat    string   // "" keeps that of the last run, and "none" removes it
	IsGuest      bool     // this machine can fail with the cluster
	ReplaceRules bool     // also replace a rule file that the user has edited
	Prometheus   string   // the URL of a Prometheus on another machine, or ""

	EditManagedFiles bool // also edit a configuration that says that a tool writes it
	KeepsExporter    bool // after a removal, the exporter runs as it did before the first run

	Redact *ui.Redactor
	Stop   <-chan struct{} // closing it ends a long wait; can be nil

	// The ports of a Prometheus and an Alertmanager that no unit of this machine describes. 0 stands for the usual one.
	PrometheusPort, AlertmanagerPort int
}

// A Stack plans the changes of one run.
type Stack struct {
	m        *machine.Machine
	settings Settings

	prometheus, alertmanager service
	hosts                    []string      // the names of this machine, localhost first
	running                  bundle.Others // what the user's Prometheus scrapes
	core                     *coreInUse    // can be nil
	retentionSize            int64         // in bytes; 0 unless our Prometheus gets its retention in this run

	stored setup // before this run
	want   setup // after it

	loads   map[string]load // by unit: those of this run whose result is unknown
	journal journal         // as it is stored now
	login   install.Login   // empty before readLogin
}

// Open reads the machine, and changes nothing. It returns each error that would stop a step.
func Open(ctx context.Context, m *machine.Machine, settings Settings) (*Stack, error) {
	s, err := newStack(m, settings)
	if err != nil {
		return nil, err
	}
	if err := s.findServices(ctx, s.findToEdit); err != nil {
		return nil, err
	}
	if err := s.checkServices(ctx); err != nil {
		return nil, err
	}
	if err := s.chooseSetup(ctx); err != nil {
		return nil, err
	}
	if err := s.chooseRetention(); err != nil {
		return nil, err
	}
	s.core = s.readCoreInUse(ctx)
	return s, s.tryPlans(ctx, s.Steps())
}

// newStack returns a Stack that wants the stored clusters, with the addresses of the run.
func newStack(m *machine.Machine, settings Settings) (*Stack, error) {
	s := &Stack{m: m, settings: settings, stored: setup{Version: formatVersion}, loads: map[string]load{}}
	s.journal = journal{Version: formatVersion, Files: map[string]ownedFile{}}
	if err := cmp.Or(readStored(m, setupFile, &s.stored, &s.stored.Version), readStored(m, journalFile, &s.journal, &s.journal.Version)); err != nil {
		return nil, err
	}

	s.want = s.stored
	s.want.Clusters = slices.Clone(s.stored.Clusters)
	s.want.PrometheusURL = cmp.Or(settings.Prometheus, s.stored.PrometheusURL)
	s.want.EditsManagedFiles = settings.EditManagedFiles || s.stored.EditsManagedFiles
	return s, s.chooseAddresses()
}

// tryPlans returns the first error of the plans of some steps.
func (s *Stack) tryPlans(ctx context.Context, steps []engine.Step) error {
	for _, step := range steps {
		if _, err := step.Plan(ctx); err != nil {
			return errors.New(s.settings.Redact.Clean(err.Error()))
		}
	}
	return nil
}

// PrometheusURL returns the address of the Prometheus that has the cluster's metrics, or "" if it needs a login.
func (s *Stack) PrometheusURL() string { return s.prometheus.url }

// Steps returns the steps that add the cluster, in their order. Alertmanager comes first, so that it has a route for the first alert.
func (s *Stack) Steps() []engine.Step {
	return []engine.Step{
		{Name: programsStep, Title: "programs that store metrics and send messages", Plan: s.planPrograms},
		{Name: alertmanagerStep, Title: "messages", Plan: s.planAlertmanager, Wait: s.awaitLoad(s.alertmanager)},
		{Name: prometheusStep, Title: "scrape job and alert rules", Plan: s.planPrometheus, Wait: s.awaitLoad(s.prometheus)},
		{Name: "rules", Title: "alert rules of this version", Plan: s.planCoreUpgrade, Wait: s.awaitLoad(s.prometheus)},
		{Name: grafanaStep, Title: "dashboards", Plan: s.planGrafana},
	}
}

// chooseSetup adds the cluster of the run to s.want, and the files that the run edits.
func (s *Stack) chooseSetup(ctx context.Context) error {
	i := s.stored.index(s.settings)
	if i < 0 {
		i = len(s.want.Clusters)
		s.want.Clusters = append(s.want.Clusters, cluster{})
	}
	c := &s.want.Clusters[i]
	c.Name = s.settings.Cluster
	c.Port = s.settings.Port
	c.PageURL = s.settings.PageURL
	c.CA = string(s.settings.CA)
	c.Password = s.settings.Password
	for i, c := range s.want.Clusters {
		s.want.Clusters[i].AlertsFile = cmp.Or(s.settings.AlertsFiles[c.Name], c.AlertsFile)
		s.want.Clusters[i].Password = cmp.Or(s.settings.OtherPasswords[c.Name], c.Password)
	}

	s.want.PrometheusConfig = s.prometheus.editedConfig()
	s.want.AlertmanagerConfig = s.alertmanager.editedConfig()
	s.want.NeedsTest = s.stored.NeedsTest || s.hasNewReceiver()
	if err := s.chooseRules(ctx); err != nil {
		return fmt.Errorf("%s: %w", s.prometheus.config, err)
	}
	return s.noteBundleBlocks()
}
