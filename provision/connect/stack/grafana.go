package stack

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

const (
	grafanaUnit = "grafana-server"

	// grafanaEnvFile gives Grafana the password of our Alertmanager, through a drop-in.
	grafanaEnvFile = "/etc/grafana/quorate-connect.env"
)

func (s *Stack) planGrafana(ctx context.Context) ([]engine.Change, error) {
	files, notes, err := s.grafanaFiles()
	if err != nil {
		return nil, err
	}
	return s.planGrafanaFiles(ctx, files, notes)
}

func (s *Stack) planGrafanaFiles(ctx context.Context, files []machine.File, notes []engine.Change) ([]engine.Change, error) {
	writes, undo, err := s.planFiles(grafanaStep, files, grafanaUnit)
	if err != nil {
		return nil, err
	}

	// Grafana watches the dashboards, but reads the other files only at its start.
	isProvisioning := func(c engine.Change) bool { return !strings.HasPrefix(c.Path, shareDir) }
	if slices.ContainsFunc(engine.Of(writes, engine.Create), isProvisioning) {
		notes = append(notes, machine.Note(grafanaUnit, "these dashboards replace those of Quorate that you have imported; first save an edited one as a copy"))
	}
	if !slices.ContainsFunc(writes, isProvisioning) && !hasWrites(undo) && !s.m.IsMarked(grafanaUnit) {
		return slices.Concat(writes, undo, notes), nil
	}

	restart, err := s.planReload(ctx, service{unit: grafanaUnit}, true, true, machine.DaemonReload) // for its drop-in
	return slices.Concat(writes, undo, restart, notes), err
}

// grafanaFiles returns the dashboards, and the files that make Grafana load them.
func (s *Stack) grafanaFiles() (files []machine.File, notes []engine.Change, err error) {
	if !s.m.Exists(install.GrafanaConfig) {
		return nil, nil, nil
	}
	for _, file := range install.GrafanaProvisioning() {
		if s.m.Exists(file) {
			return nil, []engine.Change{machine.Note(file, "Grafana is not changed, because "+file+" sets it up for Quorate already")}, nil
		}
	}
	if s.prometheus.url == "" || s.prometheus.url != prom.WithoutLogin(s.prometheus.url) {
		return nil, []engine.Change{machine.Note(grafanaUnit, "Grafana is not changed, because Prometheus needs a login: import dashboards/json")}, nil
	}

	dashboards, err := s.dashboards()
	if err != nil {
		return nil, nil, err
	}
	setup := install.GrafanaSetup{
		Prometheus:   s.prometheus.url,
		Alertmanager: cmp.Or(s.alertmanager.url, unmanaged(s.alertmanager.program).url),
		Dir:          s.m.Path(shareDir),
		UIDPrefix:    "quorate-connect-",
		LogsIn:       s.alertmanager.hasOurLogin(),
	}
	if setup.LogsIn {
		login, err := s.readLogin()
		if err != nil {
			return nil, nil, err
		}
		variables, dropIn := login.ForGrafana(grafanaEnvFile)
		files = []machine.File{
			{Path: grafanaEnvFile, Data: []byte(variables), Mode: 0o600, Marks: []string{grafanaUnit}},
			{Path: dropInOf(grafanaUnit), Data: []byte(dropIn), Mode: 0o644, Marks: []string{grafanaUnit}},
		}
	}

	setup.Preselect(dashboards)
	for _, name := range slices.Sorted(maps.Keys(dashboards)) {
		files = append(files, machine.File{Path: path.Join(shareDir, "dashboards", name), Data: dashboards[name], Mode: 0o644})
	}

	provisioning, err := setup.Provisioning()
	for _, f := range provisioning {
		file := path.Join(path.Dir(f.Path), path.Base(install.GrafanaOfConnect))
		// The data sources are not editable, because Grafana does not start after one was renamed. So they must go with their file.
		if file == install.GrafanaOfConnect {
			f.Data = append(f.Data, "prune: true\n"...)
		}
		files = append(files, machine.File{Path: file, Data: f.Data, Mode: 0o644, Marks: []string{grafanaUnit}})
	}
	return files, nil, err
}

// dashboards returns the dashboards for the metric names that Prometheus stores.
func (s *Stack) dashboards() (map[string][]byte, error) {
	if s.want.BundleDir == "" {
		return glob.Read(dashboardjson.Files(), "*.json")
	}
	config, err := s.readConfig(s.prometheus)
	if err != nil {
		return nil, err
	}
	merged, err := s.mergeBundle(config)
	if err != nil {
		return nil, err
	}
	content, err := bundle.Render(merged.Settings)
	return content.Dashboards, err
}
