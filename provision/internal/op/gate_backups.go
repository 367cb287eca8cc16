package op

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// The codes of the reasons against a change of a backup job or of its storage.
const (
	backupsWouldBeDeleted cluster.Code = "BackupsWouldBeDeleted"
	backupsWouldEnd       cluster.Code = "BackupsWouldEnd"
)

// backupConfig is what decides which backups are made and kept.
type backupConfig struct {
	jobs     map[string]pve.BackupJob
	storages map[string]pve.Storage
	guests   []pve.Resource
	ha       map[string]pve.HAResource
	now      time.Time // in the time zone of the cluster; zero until it is needed

	existing map[string]pve.Storage  // the storages before the changes
	stored   map[string][]pve.Backup // those that were listed, by storage, and by node unless it is shared
}

// A backupRun is the scheduled backup of one guest by one job.
type backupRun struct {
	job       pve.BackupJob
	vmid      int
	retention pve.Retention
}

func (r backupRun) isOfSameJob(other backupRun) bool {
	return r.vmid == other.vmid && r.job.ID == other.job.ID
}

func (r backupRun) hasSameTarget(other backupRun) bool {
	return r.vmid == other.vmid && r.job.Storage == other.job.Storage
}

func (g *gate) readBackupConfig() (*backupConfig, error) {
	b := &backupConfig{stored: map[string][]pve.Backup{}}
	var err error
	if b.jobs, err = From(g.Op, "", pve.BackupJobs().ByName); err != nil {
		return nil, err
	}
	if b.storages, err = From(g.Op, "", pve.Storages().ByName); err != nil {
		return nil, err
	}
	b.existing = maps.Clone(b.storages)
	if b.ha, err = From(g.Op, "", pve.HAResources().ByName); err != nil {
		return nil, err
	}

	rows, err := From(g.Op, "", pve.ReadResources)
	b.guests = slices.DeleteFunc(rows, func(r pve.Resource) bool {
		_, counts := g.state.Guest(int(r.VMID.V))
		return !counts
	})
	slices.SortFunc(b.guests, func(a, b pve.Resource) int { return cmp.Compare(a.VMID.V, b.VMID.V) })
	return b, err
}

// runs returns the backups that these jobs make.
func (g *gate) runs(jobs map[string]pve.BackupJob) (all []backupRun) {
	b := g.backups
	for _, id := range slices.Sorted(maps.Keys(jobs)) {
		job := jobs[id]
		s, isKnown := b.storages[job.Storage] // a storage that the plan creates is not
		isDisabled := job.Enabled.Known && !job.Enabled.V
		if isDisabled || g.neverRuns(job) || isKnown && !slices.Contains(s.Content, "backup") {
			continue
		}
		for _, guest := range b.guests {
			vmid := int(guest.VMID.V)
			if job.Includes(guest) && s.EnabledOn(guest.Node) && !g.failsUnderHA(job, vmid) {
				all = append(all, backupRun{job: job, vmid: vmid, retention: job.RetentionOn(s)})
			}
		}
	}
	return all
}

// neverRuns returns whether the schedule of a job has no time in the future.
func (g *gate) neverRuns(job pve.BackupJob) bool {
	event, err := calendar.Parse(job.Schedule)
	if err != nil {
		return false
	}
	_, found := event.Next(g.state.At)
	return !found
}

// failsUnderHA returns whether a job would stop a guest that HA keeps started. Proxmox VE refuses that (exec_backup_task in PVE::VZDump).
func (g *gate) failsUnderHA(job pve.BackupJob, vmid int) bool {
	if job.Mode != "stop" {
		return false
	}
	guest, _ := g.state.Guest(vmid)
	r, isManaged := g.backups.ha[guest.SID()]
	return isManaged && r.Request() == pve.HARequestStarted
}

// judgeBackups names the backups that a change of a job, a storage or an HA resource deletes or ends, and refuses that unless the user has
// accepted it. Backups are data, so that is also done if the cluster is not in use.
func (g *gate) judgeBackups(c engine.Change, v *engine.Verdict) (err error) {
	e := c.Effect
	concernsBackups := e.Job != nil || e.Storage != nil || e.HAResource != nil
	if !concernsBackups || len(g.state.Guests) == 0 {
		return nil
	}
	if g.backups == nil {
		if g.backups, err = g.readBackupConfig(); err != nil {
			return err
		}
	}

	b := g.backups
	before := g.runs(b.jobs)
	switch {
	case e.Job != nil:
		b.jobs[e.Job.ID] = *e.Job
	case e.Storage != nil:
		b.storages[e.Storage.To.ID] = e.Storage.To
	default:
		b.ha[e.HAResource.SID] = *e.HAResource
	}
	after := g.runs(b.jobs)

	if e.HAResource != nil && len(after) == len(before) { // most changes of HA do not concern a job
		return nil
	}
	g.addInterruptions(before, after, v)
	g.judgeEndedRuns(c, before, after, v)
	return g.judgeRetentions(before, after, v)
}

// addInterruptions names the running guests that a job begins to shut down or to suspend.
func (g *gate) addInterruptions(before, after []backupRun, v *engine.Verdict) {
	for _, r := range after {
		guest, _ := g.state.Guest(r.vmid)
		isOld := slices.ContainsFunc(before, func(old backupRun) bool { return r.isOfSameJob(old) && r.job.Mode == old.job.Mode })
		switch {
		case isOld, !guest.IsOn():
		case r.job.Mode == "stop":
			v.Impacts = append(v.Impacts, impact(engine.Restarts, guest, "is shut down for each backup of job %s, and restarts", r.job.ID))
		case r.job.Mode == "suspend":
			v.Impacts = append(v.Impacts, impact(engine.Hangs, guest, "is suspended for each backup of job %s, and hangs meanwhile", r.job.ID))
		}
	}
}

// judgeEndedRuns finds the guests that a job no longer backs up. It is no loss if another job of the step takes them over, or if
// the job only gets another storage.
func (g *gate) judgeEndedRuns(c engine.Change, before, after []backupRun, v *engine.Verdict) {
	jobs := maps.Clone(g.backups.jobs)
	for _, other := range g.Changes {
		if job := other.Effect.Job; job != nil && other.Step == c.Step {
			jobs[job.ID] = *job
		}
	}
	final := g.runs(jobs)

	ended := 0
	for _, r := range before {
		guest, _ := g.state.Guest(r.vmid)
		i := slices.IndexFunc(after, r.isOfSameJob)
		switch {
		case i >= 0 && after[i].hasSameTarget(r), slices.ContainsFunc(final, r.hasSameTarget):
		case i >= 0:
			v.Impacts = append(v.Impacts, impact(engine.NoBackup, guest, "is no longer backed up to %s, but to %s", r.job.Storage, after[i].job.Storage))
		default:
			loss := impact(engine.NoBackup, guest, "is no longer backed up to %s by job %s", r.job.Storage, r.job.ID)
			if job := g.backups.jobs[r.job.ID]; g.failsUnderHA(job, r.vmid) {
				loss.Text += ", because the mode stop fails for a guest that HA keeps started"
			} else if g.neverRuns(job) {
				loss.Text += ", because its schedule has no next run"
			}
			v.Impacts = append(v.Impacts, loss)
			ended++
		}
	}
	if ended > 0 {
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, string(engine.NoBackup), backupsWouldEnd,
			"it ends the backups of %s; correct the file, or let another job back them up to the same storage", human.Count(ended, "guest"))...)
	}
}
