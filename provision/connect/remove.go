package connect

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/setup"
)

func (r *Run) remove(ctx context.Context) error {
	all, err := r.readInstances()
	if err != nil {
		return err
	}
	ours := withRecord(all)
	if len(ours) == 0 {
		r.println("Nothing to change: this command has set up no cluster on this machine.")
		return nil
	}
	i, err := r.instanceToRemove(ctx, ours)
	if err != nil {
		return err
	}

	monitoring, err := stack.OpenRemoval(ctx, r.Machine, stack.Settings{
		Cluster:       i.record.Cluster,
		Port:          i.record.Port,
		KeepsExporter: i.record.Before.Active,
		ReplaceRules:  r.ReplaceRules,
		Redact:        r.Redact,
	})
	if err != nil {
		return err
	}
	token, err := r.tokenRemoval(ctx, *i)
	if err != nil {
		return err
	}

	shared, err := r.sharedRemoval(ctx, *i, ours)
	if err != nil {
		return err
	}

	// Prometheus goes before the instance, so that it sends no alert about the exporter.
	steps := inOrder(append(append(shared, monitoring.Steps()...), r.exporterRemoval(*i), token, r.recordRemoval(*i, len(all) == 1)))
	plan, err := r.confirm(ctx, i.record.Cluster, steps)
	if err != nil {
		return err
	}
	return r.apply(ctx, plan, steps)
}

func (r *Run) instanceToRemove(ctx context.Context, ours []instance) (*instance, error) {
	if r.Node == "" || r.Name != "" {
		return r.named(ours)
	}
	if i := instanceOfNode(ctx, ours, r.Node); i != nil {
		return i, nil
	}
	return nil, usage("no instance of this machine reads " + r.Node + ": check the name, or leave it out")
}

// tokenRemoval returns the step that removes the token, if the command has created one. The cluster may be gone for good, so without a
// login, the plan says how to remove the token by hand.
func (r *Run) tokenRemoval(ctx context.Context, i instance) (engine.Step, error) {
	step := engine.Step{Name: "token", Title: "access to the API", Unused: i.record.TokenName == ""}
	if step.Unused {
		return step, nil
	}

	rec := *i.record
	if r.Node != "" {
		rec.Node = r.Node
	}
	members, err := r.membersOverSSH(ctx, rec.Node)
	if err == nil {
		step.Plan = r.tokenEnv(i, rec, members.Name).Plan(setup.PlanMachineTokenRemoval)
		return step, nil
	}
	if _, isRefused := errors.AsType[*nodes.LoginError](err); isRefused && r.Confirm != nil { // the user may find the password
		return step, fmt.Errorf("%w; to keep the token in the cluster, add --yes", err)
	}

	note := machine.Note("token", "the API token stays: on a node, run `pveum user token remove "+tokenUser+" "+rec.TokenName+"`")
	note.Note = err.Error()
	step.Plan = func(context.Context) ([]engine.Change, error) { return []engine.Change{note}, nil }
	return step, nil
}

// membersOverSSH returns the members of a cluster that can change its configuration.
func (r *Run) membersOverSSH(ctx context.Context, node string) (pve.Members, error) {
	api, err := r.logIn(ctx, node)
	if err != nil {
		return pve.Members{}, err
	}
	members, err := pve.ReadMembers(ctx, api)
	if err == nil && !members.Serves() {
		err = nodes.ErrNoQuorum
	}
	return members, err
}

// exporterRemoval returns the step that gives the unit and the files of an instance the state that they had before the first run.
func (r *Run) exporterRemoval(i instance) engine.Step {
	was := i.record.Before
	return engine.Step{Name: "exporter", Title: "the service and its status page", Plan: func(ctx context.Context) ([]engine.Change, error) {
		unit, err := r.Machine.Unit(ctx, i.unit())
		if err != nil {
			return nil, err
		}

		var changes []engine.Change
		if unit.Enabled && !was.Enabled {
			changes = append(changes, r.Machine.UnitChange(i.unit(), "disable "+i.unit(), []string{"disable"}))
		}
		if !was.Active && (unit.Active || r.Machine.Exists(i.dropIn())) { // a unit that restarts again and again is not active
			changes = append(changes, r.Machine.UnitChange(i.unit(), "stop "+i.unit(), []string{"stop"}))
		}

		files, err := r.planOldFiles(i)
		if err != nil {
			return nil, err
		}
		changes = slices.Concat(changes, r.pbsTokenNotes(i), files)
		if len(files) > 0 || r.Machine.IsMarked(i.unit()) {
			changes = append(changes, r.reloadOldUnit(i))
		}
		return changes, nil
	}}
}

// planOldFiles plans to restore the files that an instance had, and to remove the others. The flags come first, because they name them.
func (r *Run) planOldFiles(i instance) (changes []engine.Change, _ error) {
	for _, name := range ownFiles() {
		saved, existed := i.record.Before.Files[name]
		if !existed {
			changes = append(changes, r.Machine.PlanRemoval(i.file(name), i.unit())...)
			continue
		}

		file := i.privateFile(name, saved.Data)
		file.Mode = saved.Mode & 0o700 // the directory is still open
		file.Text = "restore " + file.Path
		restore, err := r.Machine.PlanFiles(file)
		if err != nil {
			return nil, err
		}
		changes = append(changes, restore...)
	}

	alerts, err := r.Machine.Read(i.file(alertsName))
	if string(alerts) == exampleAlerts {
		changes = append(changes, r.Machine.PlanRemoval(i.file(alertsName), i.unit())...)
	}
	changes = append(changes, r.Machine.PlanRemoval(i.credentialsDropIn(), i.unit())...)
	return append(changes, r.Machine.PlanRemoval(i.dropIn(), i.unit())...), err
}

// reloadOldUnit returns the change that makes systemd forget the drop-in, and restarts an instance that ran before the first run.
func (r *Run) reloadOldUnit(i instance) engine.Change {
	if i.record.Before.Active {
		return r.Machine.UnitChange(i.unit(), "restart "+i.unit()+" with its old files", []string{machine.DaemonReload, "restart"}, i.unit())
	}
	return r.Machine.UnitChange(i.unit(), "reload systemd", []string{machine.DaemonReload}, i.unit())
}

// recordRemoval returns the last step of a removal. isOnly says that no other instance needs the program and the unit.
func (r *Run) recordRemoval(i instance, isOnly bool) engine.Step {
	was := i.record.Before
	return engine.Step{Name: "instance", Title: i.unit(), Plan: func(context.Context) ([]engine.Change, error) {
		if !r.Machine.Exists(i.recordFile()) {
			return nil, nil
		}

		var changes []engine.Change
		if alerts, _ := r.Machine.Read(i.file(alertsName)); alerts != nil && string(alerts) != exampleAlerts { // the step before has read it
			changes = append(changes, machine.Note(i.file(alertsName), i.file(alertsName)+" stays, because it has your settings"))
		}
		if !was.Active && !was.Enabled {
			changes = append(changes, r.planStateRemoval(i)...)
		}
		if isOnly && was.Files[tokenName].Data == nil {
			for _, shared := range was.Missing {
				changes = append(changes, r.Machine.PlanRemoval(shared)...)
			}
		}
		return append(changes, machine.Change(i.recordFile(), "remove "+i.recordFile(), func(context.Context) error { return r.forget(i) })), nil
	}}
}

// planStateRemoval plans to remove what the exporter has remembered. With DynamicUser, systemd keeps it below /var/lib/private.
func (r *Run) planStateRemoval(i instance) []engine.Change {
	link, dir := "/var/lib/"+i.unit(), "/var/lib/private/"+i.unit()
	if !r.Machine.Exists(dir) {
		return nil
	}
	return []engine.Change{machine.Change(dir, "remove the state of the exporter, "+link, func(context.Context) error {
		return errors.Join(os.RemoveAll(r.Machine.Path(link)), os.RemoveAll(r.Machine.Path(dir)))
	})}
}

// forget gives the directory of an instance its old mode, and removes the record and the directories that are empty.
func (r *Run) forget(i instance) error {
	was := i.record.Before
	if was.DirMode != 0 {
		if err := os.Chmod(r.Machine.Path(i.dir()), was.DirMode); err != nil {
			return err
		}
	}
	for name, saved := range was.Files {
		if err := os.Chmod(r.Machine.Path(i.file(name)), saved.Mode); err != nil {
			return err
		}
	}

	for _, file := range []string{programFile, unitFile, i.file(flagsName), i.dropIn()} {
		r.Machine.RemoveLeftovers(path.Dir(file))
	}
	// A directory that has other files stays.
	for _, dir := range []string{i.dir(), instancesDir, path.Dir(i.dropIn())} {
		_ = os.Remove(r.Machine.Path(dir))
	}
	err := errors.Join(r.Machine.Unmark(i.proofMark()), r.Machine.Remove(i.recordFile()))
	_ = os.Remove(r.Machine.Path(machine.StateDir))
	return err
}
