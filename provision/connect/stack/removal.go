package stack

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// A Removal undoes what the steps of a Stack have done for one cluster.
type Removal struct {
	*Stack
	cluster        cluster
	staysMonitored bool
}

// OpenRemoval is like Open. Of the settings, it needs Cluster, Port and KeepsExporter.
func OpenRemoval(ctx context.Context, m *machine.Machine, settings Settings) (*Removal, error) {
	s, err := newStack(m, settings)
	if err != nil {
		return nil, err
	}
	r := &Removal{Stack: s}
	i := s.stored.index(settings)
	if i < 0 {
		return r, nil
	}

	r.cluster = s.stored.Clusters[i]
	r.want.Clusters = slices.Delete(r.want.Clusters, i, i+1)
	if len(r.want.Clusters) == 0 {
		r.want.Addresses = nil
		r.want.CoreFile = ""
	}
	if err := r.findServices(ctx, r.findEdited); err != nil {
		return nil, err
	}
	r.staysMonitored = r.readStaysMonitored(ctx)
	return r, r.tryPlans(ctx, r.Steps())
}

// Steps returns the steps of the removal, in their order. What other clusters need stays.
func (r *Removal) Steps() []engine.Step {
	switch {
	case r.cluster.Name == "": // no run has stored it, or its removal is complete
		return nil
	case len(r.want.Clusters) > 0:
		return []engine.Step{
			{Name: grafanaStep, Title: "dashboards", Plan: r.planGrafana},
			{Name: prometheusStep, Title: "scrape job and alert rules", Plan: r.planWithoutJob, Wait: r.awaitLoad(r.prometheus)},
			{Name: programsStep, Title: "stored settings of the monitoring", Plan: r.planSetup},
		}
	}
	return []engine.Step{
		{Name: grafanaStep, Title: "dashboards", Plan: r.planOldGrafana},
		{Name: prometheusStep, Title: "scrape job and alert rules", Plan: r.planOldPrometheus, Wait: r.awaitLoad(r.prometheus)},
		{Name: alertmanagerStep, Title: "messages", Plan: r.planOldAlertmanager, Wait: r.awaitLoad(r.alertmanager)},
		{Name: programsStep, Title: "stored settings of the monitoring", Plan: r.planForgetting},
	}
}

// findEdited returns the service whose configuration a run has edited. It need not run.
func (r *Removal) findEdited(ctx context.Context, p program, knownConfig string) (service, error) {
	if knownConfig == "" {
		return unmanaged(p), nil
	}
	svc, isRunning, err := r.findUnit(ctx, p)
	if svc.owner == elsewhere {
		svc = debianService(p, theirs, nil)
		svc.isReplaced = true
	}
	if !isRunning || svc.isReplaced {
		svc.config = knownConfig
	}
	return svc, err
}

func (r *Removal) planOldGrafana(ctx context.Context) ([]engine.Change, error) {
	return r.planGrafanaFiles(ctx, nil, nil)
}

// planWithoutJob removes one of several clusters from Prometheus.
func (r *Removal) planWithoutJob(ctx context.Context) ([]engine.Change, error) {
	if r.prometheus.owner == elsewhere {
		changes, err := r.planElsewhere(prometheusStep, r.filesForPrometheus, r.byHandNote(r.prometheus))
		return r.afterEndOfAlerts(changes), err
	}

	changes, _, err := r.planPrometheusEntries(ctx)
	if err != nil {
		return nil, err
	}
	load, err := r.planReload(ctx, r.prometheus, hasWrites(changes), false)
	return append(changes, load...), err
}

// planOldPrometheus gives Prometheus the files that it had before the first run.
func (r *Removal) planOldPrometheus(ctx context.Context) ([]engine.Change, error) {
	svc := r.prometheus
	if svc.owner == elsewhere {
		undo, err := r.planUndo(prometheusStep, nil)
		return append(r.afterEndOfAlerts(undo), r.byHandNote(svc)), err
	}

	changes, text, err := r.planPrometheusEntries(ctx)
	if err != nil {
		return nil, err
	}
	flag, err := r.planGraceFlag(withoutGraceFlag, "remove "+graceFlag+" from "+svc.argsFile())
	if err != nil {
		return nil, err
	}
	load, err := r.planStopOrReload(ctx, svc, text, hasWrites(changes), hasWrites(flag))
	return slices.Concat(changes, flag, load), err
}

// planPrometheusEntries removes the cluster from the files of Prometheus, and also returns its new configuration.
func (r *Removal) planPrometheusEntries(ctx context.Context) ([]engine.Change, []byte, error) {
	u, err := r.planPrometheusUpdate(ctx)
	if err != nil {
		return nil, nil, err
	}
	var edit []engine.Change
	if r.m.Exists(r.prometheus.config) {
		edit = r.planEdit(r.prometheus, u.old, u.Text, "remove the entries for "+r.cluster.Name, u.Notes)
	}

	return r.afterEndOfAlerts(slices.Concat(u.writes, edit, u.undo, u.advice)), u.Text, nil
}

// afterEndOfAlerts begins the changes for Prometheus with a silence, unless they are complete.
func (r *Removal) afterEndOfAlerts(changes []engine.Change) []engine.Change {
	if !hasWrites(changes) {
		return changes
	}
	return slices.Insert(changes, 0, r.planEndOfAlerts())
}

// planOldAlertmanager gives Alertmanager the files that it had before the first run.
func (r *Removal) planOldAlertmanager(ctx context.Context) ([]engine.Change, error) {
	svc := r.alertmanager
	if svc.owner == elsewhere {
		undo, err := r.planUndo(alertmanagerStep, nil)
		return append(undo, r.byHandNote(svc)), err
	}
	old, err := r.readConfig(svc)
	if err != nil {
		return nil, err
	}
	text, err := r.restoreAlertmanager(old)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", svc.config, err)
	}

	undo, undoErr := r.planUndo(alertmanagerStep, nil, svc.unit)
	edit := r.planEdit(svc, old, text, "remove the entries of `quorate connect`", nil)
	load, err := r.planStopOrReload(ctx, svc, text, hasWrites(slices.Concat(edit, undo)), false)
	return slices.Concat(r.planEndOfHeartbeat(old), edit, r.planShowing(text), undo, load), cmp.Or(undoErr, err)
}

// planShowing undoes planHiding, unless the user has edited the file since then, and may have added secrets.
func (r *Removal) planShowing(text []byte) []engine.Change {
	before := r.journal.Readable
	if before == nil || before.Sum != checksum(text) {
		return nil
	}

	file := r.m.Path(r.alertmanager.config)
	return []engine.Change{machine.Change(r.alertmanager.config+"/mode", "restore the mode of "+r.alertmanager.config, func(context.Context) error {
		if err := errors.Join(os.Chmod(file, before.Mode), os.Chown(file, -1, before.Group)); err != nil {
			return err
		}
		return r.updateJournal(func(j *journal) { j.Readable = nil })
	})}
}

func (r *Removal) byHandNote(svc service) engine.Change {
	return machine.Note(svc.title, "remove the entries for "+r.cluster.Name+" from your "+svc.title+" yourself")
}

// planStopOrReload stops a service of ours, unless its configuration, text, has settings of the user.
func (r *Removal) planStopOrReload(ctx context.Context, svc service, text []byte, isChanged, needsRestart bool) ([]engine.Change, error) {
	state, err := r.m.Unit(ctx, svc.unit)
	if err != nil {
		return nil, err
	}
	if svc.owner != ours || !r.isFirstConfig(svc, text) || !state.Active && !state.Enabled {
		return r.planReload(ctx, svc, isChanged, needsRestart)
	}

	changes := []engine.Change{
		r.loadChange(svc, "stop and disable ", "disable", "stop"),
		machine.Note(svc.unit, "the package stays; `apt purge "+svc.unit+"` removes it with its data"),
	}
	if svc.hasOurLogin() {
		changes = append(changes, machine.Note(webConfigFile, "after purging both packages, delete "+webConfigFile+" and "+pager.ConnectPasswordFile))
	}
	return changes, nil
}

// planForgetting returns the last changes of a removal.
func (r *Removal) planForgetting(context.Context) ([]engine.Change, error) {
	if !r.m.Exists(setupFile) {
		return nil, nil
	}

	changes, err := r.planRestarts(nil)
	return append(changes, machine.Change(stateDir, "remove "+stateDir+", and the copies of files that have nothing of yours", func(context.Context) error {
		if err := errors.Join(r.removeBackups(r.prometheus), r.removeBackups(r.alertmanager), r.removeBackupsOfArgs()); err != nil {
			return err
		}

		// Without setupFile, no later run would finish the removal. So it goes last.
		for _, file := range []string{journalFile, setupFile} {
			if err := r.m.Remove(file); err != nil {
				return err
			}
		}
		return os.RemoveAll(r.m.Path(stateDir))
	})), err
}

// removeBackups removes the copies of a configuration that equal it, and those that runs have made of their own results.
func (r *Removal) removeBackups(svc service) error {
	if svc.owner == elsewhere {
		return nil
	}
	current, err := r.m.Read(svc.config)
	if err != nil {
		return err
	}

	return yamledit.RemoveBackups(r.m.Path(svc.config), func(text []byte) bool {
		return bytes.Equal(text, current) || slices.Contains(r.journal.BlockSums, checksum(yamledit.Blocks(text)))
	})
}

// removeBackupsOfArgs removes the copies that planGraceFlag has made, unless they differ in more than the flag.
func (r *Removal) removeBackupsOfArgs() error {
	file := r.prometheus.argsFile()
	current, err := r.m.Read(file)
	if err != nil || !r.want.AddsGraceFlag {
		return err
	}
	return yamledit.RemoveBackups(r.m.Path(file), func(text []byte) bool { return bytes.Equal(withoutGraceFlag(text), current) })
}
