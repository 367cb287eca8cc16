package stack

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// A finder returns how this machine runs a program. knownConfig is the file that an earlier run has edited, or "".
type finder func(ctx context.Context, p program, knownConfig string) (service, error)

// findServices sets s.hosts, s.prometheus and s.alertmanager.
func (s *Stack) findServices(ctx context.Context, find finder) (err error) {
	if s.hosts, err = s.readHosts(); err != nil {
		return err
	}
	s.setPrograms()
	if s.prometheus.url = s.want.PrometheusURL; s.prometheus.url != "" {
		return nil
	}
	if s.prometheus, err = find(ctx, s.prometheus.program, s.stored.PrometheusConfig); err != nil {
		return err
	}
	if s.prometheus.config != "" {
		s.addOwnHosts(ctx)
	} else if s.stored.AlertmanagerConfig == "" {
		return nil
	}

	here, others, err := s.countAlertmanagers()
	if err != nil || here == 0 && others > 0 && s.stored.AlertmanagerConfig == "" {
		return err
	}
	s.alertmanager, err = find(ctx, s.alertmanager.program, s.stored.AlertmanagerConfig)
	return err
}

// findToEdit is findOrChoose, but leaves a file that a tool manages to that tool, unless an earlier run has edited it.
func (s *Stack) findToEdit(ctx context.Context, p program, knownConfig string) (service, error) {
	svc, err := s.findOrChoose(ctx, p)
	if err != nil || svc.owner == elsewhere {
		return svc, err
	}
	text, err := s.m.Read(svc.config)
	svc.managedNotice = managedNotice(text)
	if svc.managedNotice != "" && knownConfig == "" && !s.want.EditsManagedFiles {
		svc.owner = elsewhere
	}
	return svc, err
}

// findOrChoose returns the service that runs, or else the one to install or to start.
func (s *Stack) findOrChoose(ctx context.Context, p program) (service, error) {
	svc, isRunning, err := s.findUnit(ctx, p)
	if isRunning || err != nil {
		return svc, err
	}

	isPortUsed, err := s.isListening(p.port)
	hasUnit := func(name string) bool { return s.m.Exists("/etc/systemd/system/" + name + ".service") }
	switch {
	case err != nil:
		return service{}, err
	case isPortUsed:
		s.m.Log.Debug("no unit runs the program that has this port", "program", p.title, "port", p.port)
		return unmanaged(p), nil
	case svc.owner == ours:
		return svc, nil
	case s.m.Exists(p.debianBinary()), slices.ContainsFunc(p.names, hasUnit):
		return service{}, fmt.Errorf("%s is installed, but does not run: start it, or remove it, and run this command again", p.title)
	}

	args, err := s.firstArgs(p)
	return debianService(p, ours, args), cmp.Or(err, s.checkIsDebian(p))
}

// findUnit returns the service of the unit that runs a program. If none does, it returns that which Debian's unit would start.
func (s *Stack) findUnit(ctx context.Context, p program) (_ service, isRunning bool, _ error) {
	argsText, err := s.m.Read(p.argsFile())
	if err != nil {
		return service{}, false, err
	}
	debian := debianService(p, theirs, argsIn(argsText))
	if strings.Contains(string(argsText), installedMarker) {
		debian.owner = ours
	}

	for _, unit := range p.names {
		state, err := s.m.Unit(ctx, unit)
		if err != nil {
			return service{}, false, err
		}
		if !state.Active {
			continue
		}
		svc, err := s.readProcess(ctx, p, unit)
		if svc.binary == debian.binary {
			svc.owner = debian.owner
		}
		return svc, true, err
	}
	return debian, false, nil
}

func debianService(p program, by owner, args []string) service {
	return service{program: p, owner: by, unit: p.debianName(), binary: p.debianBinary(), group: "prometheus"}.withArgs(args)
}

// checkServices refuses services with which the run would lose alerts, or leave entries behind.
func (s *Stack) checkServices(ctx context.Context) error {
	if err := cmp.Or(checkNotMoved(s.prometheus, s.stored.PrometheusConfig), checkNotMoved(s.alertmanager, s.stored.AlertmanagerConfig)); err != nil {
		return err
	}
	if s.prometheus.config == "" && s.want.PrometheusURL == "" {
		return s.checkIsPrometheus(ctx)
	}
	return s.checkLogin()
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
