package connect

import (
	"context"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// watchName is the file with which an exporter reports a fault of Prometheus or Alertmanager. It has the addresses.
const watchName = "watch.json"

func (t *target) watchFile() machine.File {
	settings := alertpath.Settings{Cluster: t.wantRecord.Cluster, PageURL: t.page.url, Command: "quorate connect --name " + t.name, Stack: t.watched}
	file := t.privateFile(watchName, settings.Text())
	file.Text = "write " + file.Path + ", so that the exporter reports a fault of Prometheus or Alertmanager"
	return file
}

// otherWatchesStep returns the step that gives the other instances the addresses and the password of this run, which all clusters share.
func (r *Run) otherWatchesStep(t *target) engine.Step {
	return engine.Step{Name: "others", Title: "the exporters of the other clusters", Unused: len(t.others) == 0, Plan: func(ctx context.Context) ([]engine.Change, error) {
		var changes []engine.Change
		for _, other := range t.others {
			some, err := r.planOtherWatch(ctx, other, t.watched)
			if err != nil {
				return nil, err
			}
			changes = append(changes, some...)
		}
		return changes, nil
	}}
}

func (r *Run) planOtherWatch(ctx context.Context, other instance, watched alertpath.Stack) ([]engine.Change, error) {
	text, err := r.Machine.Read(other.file(watchName))
	if err != nil {
		return nil, err
	}
	settings, err := alertpath.ParseSettings(text)
	if err != nil {
		r.Machine.Log.Debug("an instance of another version keeps its addresses", "unit", other.unit())
		return nil, nil
	}

	settings.Stack = watched
	writes, err := r.Machine.PlanFiles(other.privateFile(watchName, settings.Text()))
	if err != nil {
		return nil, err
	}
	unit, err := r.Machine.Unit(ctx, other.unit())
	if err != nil || !unit.Active || !unit.Enabled { // its user has turned it off
		return writes, err
	}
	restart, err := r.Machine.PlanService(ctx, other.unit(), "restart", len(writes) > 0)
	return append(writes, restart...), err
}
