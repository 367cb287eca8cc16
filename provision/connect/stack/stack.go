// Package stack sets up the Prometheus, the Alertmanager and the Grafana of this machine for `quorate connect`.
//
// Open finds the programs. Each is ours (Debian's package, installed by us), theirs (the user's, in whose file we keep marked blocks), or
// elsewhere (we only say what to add).
//
// The wanted state depends only on the stored setup, which lists the clusters and the addresses, and on the user's part of each file. So
// the first run, an upgrade and a removal are the same steps: a removal wants one cluster less. The journal has what only an undo needs.
package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// shareDir has the templates of messages, and the dashboards.
const shareDir = "/usr/local/share/quorate"

// Settings describe one run for one cluster.
type Settings struct {
	Cluster  string // the value of the label cluster
	Port     int    // of the exporter on this machine
	PageURL  string // the link in each message
	CA       []byte // of the exporter's certificate, as PEM
	Password string // of secure.User

	Notify       []string // the values of --notify; without any, the addresses of the last run stay
	Heartbeat    string   // "" keeps that of the last run, and "none" removes it
	IsGuest      bool     // this machine can fail with the cluster
	ReplaceRules bool     // also replace a rule file that the user has edited
	Prometheus   string   // the URL of a Prometheus on another machine, or ""

	Remove bool // the run uses RemoveSteps; it needs only Cluster and Port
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

	stored setup // before this run
	want   setup // after it
}

// Open reads the machine, and changes nothing. It returns each error that would stop a step.
func Open(ctx context.Context, m *machine.Machine, settings Settings) (_ *Stack, err error) {
	s := &Stack{m: m, settings: settings}
	if s.stored, err = readSetup(m); err != nil {
		return nil, err
	}
	if settings.Remove && s.stored.index(settings) < 0 {
		return s, nil
	}

	if s.hosts, err = s.readHosts(); err != nil {
		return nil, err
	}
	if err := s.findServices(ctx); err != nil {
		return nil, err
	}
	if err := s.chooseSetup(ctx); err != nil {
		return nil, err
	}
	s.core = s.readCoreInUse(ctx)

	for _, step := range slices.Concat(s.Steps(), s.RemoveSteps()) {
		if _, err := step.Plan(ctx); err != nil {
			return nil, errors.New(settings.Redact.Clean(err.Error()))
		}
	}
	return s, nil
}

// PrometheusURL returns the address of the Prometheus that has the cluster's metrics, or "" if it needs a login.
func (s *Stack) PrometheusURL() string { return s.prometheus.url }

// Steps returns the steps that add the cluster. Alertmanager comes first, so that it has a route for the first alert.
func (s *Stack) Steps() []engine.Step {
	if s.settings.Remove {
		return nil
	}
	return inOrder(
		engine.Step{Name: "monitoring", Title: "programs that store metrics and send messages", Plan: s.planPrograms},
		s.alertmanagerStep(), s.prometheusStep(), s.coreUpgradeStep(), s.grafanaStep(),
	)
}

// RemoveSteps returns the steps that undo the Steps of the cluster. What other clusters need stays.
func (s *Stack) RemoveSteps() []engine.Step {
	if !s.settings.Remove || s.stored.index(s.settings) < 0 {
		return nil
	}
	return inOrder(
		s.grafanaStep(), s.prometheusStep(), s.alertmanagerStep(),
		engine.Step{Name: "monitoring", Title: "stored settings of the monitoring", Plan: s.planForgetting},
	)
}

// inOrder makes each step need the one before it.
func inOrder(steps ...engine.Step) []engine.Step {
	for i := 1; i < len(steps); i++ {
		steps[i].Needs = []string{steps[i-1].Name}
	}
	return steps
}

// isLast reports whether the run removes the last cluster.
func (s *Stack) isLast() bool { return len(s.want.Clusters) == 0 }

// chooseSetup sets s.want.
func (s *Stack) chooseSetup(ctx context.Context) (err error) {
	s.want = s.stored
	s.want.Clusters = slices.Clone(s.stored.Clusters)
	i := s.stored.index(s.settings)
	if s.settings.Remove {
		s.want.Clusters = slices.Delete(s.want.Clusters, i, i+1)
		return s.chooseAddresses()
	}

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

	s.want.PrometheusURL = cmp.Or(s.settings.Prometheus, s.stored.PrometheusURL)
	s.want.PrometheusConfig = s.prometheus.config
	s.want.AlertmanagerConfig = s.alertmanager.config
	if err := s.chooseAddresses(); err != nil {
		return err
	}
	if err := s.chooseRules(ctx); err != nil {
		return fmt.Errorf("%s: %w", s.prometheus.config, err)
	}
	return s.noteBundleBlocks()
}
