package build

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Backup returns the step that creates and changes the scheduled backups of guests.
func Backup(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "backup-jobs",
		Title:  "scheduled backups",
		Needs:  []string{"storages"},
		Unused: len(e.Want().Backup.Jobs) == 0,
		Plan:   e.Plan(planBackupJobs),
	}
}

func planBackupJobs(o *op.Op) ([]engine.Change, error) {
	have, err := op.From(o, "", pve.BackupJobs().ByName)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for i, j := range o.Want().Backup.Jobs {
		c := engine.Change{Path: "backup-job/" + j.ID, Text: "backup job " + j.ID}
		if pool := have[j.ID].Pool; pool != "" {
			c.From = "the guests of pool " + pool
			c.Text = "change " + c.Text
			changes = append(changes, op.Forbidden(c, "the existing job backs up the guests of pool "+pool+
				", which this file cannot describe; use another id, or remove the pool from the job by hand"))
			continue
		}
		if _, exists := have[j.ID]; !exists && !isIDOfNewJob(j.ID) {
			c.Text = "create " + c.Text
			changes = append(changes, op.Forbidden(c, "the id of a new job must have 2 to 50 characters, and begin with a letter; correct it in the file"))
			continue
		}
		edit := func(b *pve.BackupJob) { editJob(o.Env, b, j, fmt.Sprintf("spec.backup.jobs[%d]", i)) }
		c.Effect = &engine.Effect{Job: edited(have[j.ID], edit)}
		changes = append(changes, op.Object(o.Env, pve.BackupJobs(), c, j.ID, have, edit, nil)...)
	}
	return changes, nil
}

// isIDOfNewJob returns whether Proxmox VE creates a job with an ID of the cluster file. Old jobs have IDs that can begin with a digit, or
// be longer.
func isIDOfNewJob(id string) bool {
	return len(id) > 1 && len(id) <= 50 && unicode.IsLetter(rune(id[0]))
}

// editJob sets those fields of the backup job b that the cluster file has in j. at is the path of j in that file.
func editJob(e *op.Env, b *pve.BackupJob, j spec.BackupJob, at string) {
	given := givenIn(e, at, b.ID == "")
	b.ID = j.ID
	b.Schedule = j.Schedule
	b.Storage = j.Storage
	setIf(j.Node != "", &b.Node, j.Node)
	setIf(given(j.Enabled, "enabled"), &b.Enabled, knownBool(j.Enabled))
	setIf(given(j.Mode, "mode"), &b.Mode, j.Mode)
	setIf(given(j.Compress, "compress"), &b.Compress, strings.Replace(j.Compress, "none", "0", 1))
	setIf(j.Notify != "", &b.Notify, j.Notify)
	b.Prune = retention(e, b.Prune, j.Prune)

	// A backup job selects either all guests, with exclusions, or a list of VMIDs.
	if j.All {
		b.All = knownBool(true)
		b.VMIDs = nil
		if len(j.Exclude) > 0 {
			b.Exclude = mergeList(e, b.Exclude, decimalStrings(j.Exclude)...)
		}
		return
	}

	b.All = pve.Bool{}
	b.Exclude = nil
	b.VMIDs = mergeList(e, b.VMIDs, decimalStrings(j.VMIDs)...)
}

// retention returns the prune-backups setting with the values of the cluster file. Existing values that the file does not have stay, unless
// --prune is set. keep-all is removed, because it excludes all other values.
func retention(e *op.Env, have pve.Properties, p spec.Prune) pve.Properties {
	want := pve.Properties{}
	for key, n := range p.Properties() {
		if *n > 0 {
			want[key] = fmt.Sprint(*n)
		}
	}
	if len(want) == 0 {
		return have
	}
	if e.Prune {
		return want
	}
	out := have.With(want)
	delete(out, "keep-all")
	return out
}

func decimalStrings(numbers []int) []string {
	var out []string
	for _, n := range numbers {
		out = append(out, fmt.Sprint(n))
	}
	return out
}

// JobsWithoutNextRun lists the enabled backup jobs of the cluster file whose schedule never comes again.
func JobsWithoutNextRun(o *op.Op) ([]string, error) {
	have, err := op.From(o, "", pve.BackupJobs().ByName)
	if err != nil {
		return nil, err
	}

	var problems []string
	for _, j := range o.Want().Backup.Jobs {
		is, exists := have[j.ID]
		isDisabled := is.Enabled.Known && !is.Enabled.V
		if exists && !isDisabled && !is.NextRun.Known {
			problems = append(problems, j.ID+" has no next run time")
		}
	}
	return problems, nil
}
