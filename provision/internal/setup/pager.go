package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// InstallPager returns the step that installs the pager (Prometheus, Alertmanager and the relay) on the nodes in spec.monitoring.pager.
func InstallPager(e *op.Env) engine.Step {
	names := e.Want().Monitoring.Pager.Nodes
	step := &pagerStep{restarting: make(chan struct{}, 1)}

	return engine.Step{
		Name:   "pager",
		Title:  "Prometheus, Alertmanager and the relay for messages",
		Needs:  []string{"exporter"},
		Spread: -1,
		Unused: len(names) == 0,
		Plan:   e.Plan(step.plan),
		Wait:   e.WaitUntilNone("the services of the pager on "+strings.Join(names, ", "), op.AnswerLimit, "", pagerServicesDown),

		PartialPlan: true,
	}
}

// A pagerStep has what all plans and changes of the step "pager" share.
type pagerStep struct {
	builder install.Builder
	// restarting is full while a change has stopped the services of a pager. So a run that is killed leaves at most one pager stopped.
	restarting chan struct{}
}

// pagerServicesDown lists the services of the pager that do not run.
func pagerServicesDown(o *op.Op) ([]string, error) {
	return op.OnNodes(o, o.Want().Monitoring.Pager.Nodes, func(o *op.Op, node string) ([]string, error) {
		var problems []string
		for _, unit := range install.Units() {
			active, err := o.IsActive(node, unit)
			if err != nil {
				return nil, err
			}
			if !active {
				problems = append(problems, fmt.Sprintf("%s is not running on %s (check `journalctl -u %[1]s` there)", unit, node))
			}
		}
		return problems, nil
	})
}

// plan plans the step "pager": the notes for the user, the settings in /etc/pve, and the pager of each node.
func (s *pagerStep) plan(o *op.Op) ([]engine.Change, error) {
	c, err := pagerConfig(o)
	if err != nil {
		return nil, err
	}
	postponed, err := postponePeerTLS(o, &c)
	if err != nil {
		return nil, err
	}
	settings, err := planPagerSettings(o, c.Settings)
	if err != nil {
		return nil, err
	}
	changes := slices.Concat(pagerNotes(o, c), postponed, settings)

	ofNodes, err := op.OnNodes(o, o.Want().Monitoring.Pager.Nodes, func(o *op.Op, node string) ([]engine.Change, error) {
		return s.planNode(o, node, c)
	})
	if err != nil {
		return nil, err
	}

	if len(ofNodes) > 0 {
		changes = append(changes, contentNotes(c)...)
	}
	unknown, err := c.UnknownMetrics()
	if err != nil {
		return nil, err
	}
	for _, text := range unknown {
		changes = append(changes, engine.Change{
			Path: "alerts/metrics", Action: engine.Noop, Text: text, Note: "the rule gets no data from it; docs/reference/metrics.md lists the names",
		})
	}
	return append(changes, ofNodes...), nil
}

// planNode plans the pager of one node. If that needs changes, a note with the limits of the pager follows them.
func (s *pagerStep) planNode(o *op.Op, node string, c install.Config) ([]engine.Change, error) {
	i := slices.IndexFunc(c.Pagers, func(n install.Node) bool { return n.Name == node })
	if i < 0 {
		return nil, nil
	}
	login, err := pagerLogin(o, node)
	if err != nil {
		return nil, err
	}
	c.Login = login
	files, err := s.builder.Files(c, c.Pagers[i])
	if err != nil {
		return nil, err
	}

	// Check the user's rules during the plan, before anything is changed. If a faulty rule stopped the run only at this step, the exporters
	// could have new certificates that the pagers do not trust yet. A node without a pager has no promtool yet, so there the check runs
	// just before the files are written.
	if c.Alerts.HasOwnRules() {
		if err := checkOwnRules(o, node, files); err != nil && !nodes.ExitedWith(err, exitCommandNotFound) {
			return nil, err
		}
	}

	changes, err := s.planInstall(o, node, c, files)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	if !runsExporterStep(o) { // that step upgrades the program first
		if err := checkRelayVersion(o, node, c.Program); err != nil {
			return nil, err
		}
	}
	return append(changes, limitNotes(c, c.Pagers[i])...), nil
}

// pagerNotes returns the notes of the plan about missing or unusable addresses for alerts, about too few pagers, and about pagers that this
// run does not update.
func pagerNotes(o *op.Op, c install.Config) []engine.Change {
	var notes []engine.Change
	if !slices.ContainsFunc(c.Notify, getsMessages) {
		notes = append(notes, engine.Change{
			Path: "notify", Action: engine.Noop,
			Text: "no address for alerts is given, so no messages are sent", Note: "add addresses, see docs/03-alerts.md",
		})
	}
	for i, a := range c.Notify {
		if a.Problem() != "" {
			notes = append(notes, engine.Change{
				Path: fmt.Sprint("notify/", i+1), Action: engine.Noop,
				Text: "an address gets no messages: " + a.Problem(), Note: "set all addresses again with `quorate pager install --notify`",
			})
		} else if err := a.CheckTopic(); err != nil {
			notes = append(notes, engine.Change{
				Path: fmt.Sprint("notify/", i+1), Action: engine.Noop,
				Text: "an address of ntfy is not valid: " + err.Error(), Note: "set all addresses again with `quorate pager install --notify`",
			})
		}
	}

	if wanted := min(pager.Wanted, len(c.Nodes)); len(c.Pagers) < wanted {
		notes = append(notes, engine.Change{
			Path: "pagers", Action: engine.Noop,
			Text: fmt.Sprintf("only %d of %d pagers are installed, so the alert PagersMissing fires", len(c.Pagers), wanted), Note: "`quorate setup` adds the others",
		})
	}
	for _, n := range c.Pagers {
		if !slices.Contains(o.Want().Monitoring.Pager.Nodes, n.Name) {
			notes = append(notes, engine.Change{
				Node: n.Name, Path: "pager", Action: engine.Noop,
				Text: "its pager keeps the old addresses and rules", Note: "to change all pagers, run `quorate pager install` without --on",
			})
		}
	}
	return notes
}

// planInstall plans the packages, files and services of the pager on one node, and the files for Grafana if the node has it.
func (s *pagerStep) planInstall(o *op.Op, node string, c install.Config, files []install.File) ([]engine.Change, error) {
	changes, err := planPagerPackages(o, node)
	if err != nil {
		return nil, err
	}

	units := install.Units()
	grafana, err := o.Existing(node, install.GrafanaConfig, install.GrafanaOfConnect)
	if err != nil {
		return nil, err
	}
	if slices.Contains(grafana, install.GrafanaOfConnect) {
		const text = "Grafana is not changed, because " + install.GrafanaOfConnect + " sets it up for Quorate already"
		changes = append(changes, engine.Change{Node: node, Text: text, Path: install.GrafanaOfConnect, Action: engine.Noop})
	} else if len(grafana) > 0 {
		more, err := c.Grafana(node)
		if err != nil {
			return nil, err
		}
		files = append(files, more...)
		units = append(units, install.GrafanaUnit)
	}

	update, err := comparePagerFiles(o, node, files)
	if err != nil {
		return nil, err
	}

	var running []string // the services that the change of the files restarts
	var starts []engine.Change
	for _, unit := range units {
		// These two end themselves after an upgrade of their program. A plan during that pause would differ from the one that the user has seen.
		isActive := o.IsActive
		if unit == pager.RelayUnit || unit == pager.TargetsUnit {
			isActive = o.IsActiveAfterRestart
		}
		active, err := isActive(node, unit)
		if err != nil {
			return nil, err
		}
		isOwn := unit != install.GrafanaUnit // a stopped Grafana is started only if its files change
		switch {
		case isOwn && active && update.restart[unit]:
			running = append(running, unit)
		case isOwn && !active, update.restart[unit]:
			starts = append(starts, engine.Change{
				Node: node, Text: "start " + unit, Path: "service/" + unit, To: "running", Action: engine.Create,
				Do: o.Do(func(o *op.Op) error { return o.Run(node, nodes.StartService(unit)...) }),
			})
		}
	}

	if len(update.writes) > 0 {
		write, err := s.planFiles(o, node, c, update, running)
		if err != nil {
			return nil, err
		}
		changes = append(changes, write)
	}
	return append(changes, starts...), nil
}

func planPagerPackages(o *op.Op, node string) ([]engine.Change, error) {
	var missing []string
	for _, name := range install.Packages() {
		installed, err := o.HasPackage(node, name)
		if err != nil {
			return nil, err
		}
		if !installed {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return nil, nil
	}

	names := strings.Join(missing, ", ")
	return []engine.Change{{
		Node: node, Text: "install the packages " + names, Path: "packages", To: names, Action: engine.Create,
		Do: o.Do(func(o *op.Op) error {
			o.Report.Progress(node, "installing "+names)
			return installStopped(o, node, missing)
		}),
	}}, nil
}

// unitFile returns the path of a unit that quorate writes.
func unitFile(unit string) string { return "/etc/systemd/system/" + unit }

// installStopped installs Debian's packages of Prometheus and Alertmanager, without starting the services that come with them. The pager
// has its own units.
func installStopped(o *op.Op, node string, packages []string) error {
	if err := o.Run(node, nodes.KeepStopped(packages...)); err != nil {
		return err
	}

	install := nodes.InstallPackages(append([]string{"--no-install-recommends"}, packages...)...)
	err := o.Run(node, install)
	if op.CommandFailed(err) { // the package lists may be outdated
		// Ignore a failure of apt-get update: it fails as soon as one repository does, but has then updated the others.
		if err := o.Run(node, nodes.Change("apt-get", "update")); err != nil && !op.CommandFailed(err) {
			return err
		}
		err = o.Run(node, install)
	}

	if op.CommandFailed(err) {
		// The installation has failed, so there are no services to disable. Only the mask of KeepStopped must be removed.
		unmask := nodes.LeaveStopped(packages...)[0]
		return errors.Join(err, o.Run(node, unmask))
	}
	if err != nil {
		return err
	}
	return o.Run(node, nodes.LeaveStopped(packages...)...)
}
