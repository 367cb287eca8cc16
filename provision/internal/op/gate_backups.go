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
	now      time.Time // in the time zone of the cluster; zero until it is needed

	existing map[string]bool         // the storages that exist before the changes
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
	b := &backupConfig{existing: map[string]bool{}, stored: map[string][]pve.Backup{}}
	var err error
	if b.jobs, err = From(g.Op, "", pve.BackupJobs().ByName); err != nil {
		return nil, err
	}
	if b.storages, err = From(g.Op, "", pve.Storages().ByName); err != nil {
		return nil, err
	}
	for id := range b.storages {
		b.existing[id] = true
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
func (b *backupConfig) runs(jobs map[string]pve.BackupJob) (all []backupRun) {
	for _, id := range slices.Sorted(maps.Keys(jobs)) {
		job := jobs[id]
		s, isKnown := b.storages[job.Storage] // a storage that the plan creates is not
		isDisabled := job.Enabled.Known && !job.Enabled.V
		if isDisabled || isKnown && !slices.Contains(s.Content, "backup") {
			continue
		}
		for _, guest := range b.guests {
			if job.Includes(guest) && s.EnabledOn(guest.Node) {
				all = append(all, backupRun{job: job, vmid: int(guest.VMID.V), retention: job.RetentionOn(s)})
			}
		}
	}
	return all
}

// judgeBackups names the backups that a change of a job or a storage deletes or ends, and refuses that unless the user has accepted it.
// Backups are data, so that is also done if the cluster is not in use.
func (g *gate) judgeBackups(c engine.Change, v *engine.Verdict) (err error) {
	e := c.Effect
	if e.Job == nil && e.Storage == nil || len(g.state.Guests) == 0 {
		return nil
	}
	if g.backups == nil {
		if g.backups, err = g.readBackupConfig(); err != nil {
			return err
		}
	}

	b := g.backups
	before := b.runs(b.jobs)
	if e.Job != nil {
		b.jobs[e.Job.ID] = *e.Job
	} else {
		b.storages[e.Storage.To.ID] = e.Storage.To
	}
	after := b.runs(b.jobs)

	g.judgeEndedRuns(c, before, after, v)
	return g.judgeRetentions(before, after, v)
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
	final := g.backups.runs(jobs)

	ended := 0
	for _, r := range before {
		guest, _ := g.state.Guest(r.vmid)
		i := slices.IndexFunc(after, r.isOfSameJob)
		switch {
		case i >= 0 && after[i].hasSameTarget(r), slices.ContainsFunc(final, r.hasSameTarget):
		case i >= 0:
			v.Impacts = append(v.Impacts, impact(engine.NoBackup, guest, "is no longer backed up to %s, but to %s", r.job.Storage, after[i].job.Storage))
		default:
			v.Impacts = append(v.Impacts, impact(engine.NoBackup, guest, "is no longer backed up to %s by job %s", r.job.Storage, r.job.ID))
			ended++
		}
	}
	if ended > 0 {
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, string(engine.NoBackup), backupsWouldEnd,
			"it ends the backups of %s; correct the file, or add a job for them", human.Count(ended, "guest"))...)
	}
}

// judgeRetentions finds the guests that lose backups: stored ones at the next run of a job, or later ones because its retention shrinks.
func (g *gate) judgeRetentions(before, after []backupRun, v *engine.Verdict) error {
	losers := 0
	for _, r := range after {
		i := slices.IndexFunc(before, func(old backupRun) bool { return r.isOfSameJob(old) && r.hasSameTarget(old) })
		if r.retention.KeepsAll() || i >= 0 && !r.retention.KeepsLessThan(before[i].retention) {
			continue
		}
		volumes, err := g.newlyDeleted(r, before)
		if err != nil {
			return err
		}

		guest, _ := g.state.Guest(r.vmid)
		var loss engine.Impact
		switch {
		case len(volumes) > 0:
			loss = impact(engine.LosesBackups, guest, "loses %s on %s at the next run of job %s, with %s:",
				human.Count(len(volumes), "backup"), r.job.Storage, r.job.ID, r.retention)
		case i >= 0 && g.inUse:
			loss = impact(engine.LosesBackups, guest, "keeps fewer backups on %s: %s instead of %s", r.job.Storage, r.retention, before[i].retention)
		default:
			continue
		}
		loss.Backups = volumes
		v.Impacts = append(v.Impacts, loss)
		losers++
	}

	if losers > 0 {
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, string(engine.LosesBackups), backupsWouldBeDeleted,
			"it deletes backups that are kept today; correct prune: in the file")...)
	}
	return nil
}

// newlyDeleted returns the stored backups that the next run r deletes, and that the runs in before would keep.
func (g *gate) newlyDeleted(r backupRun, before []backupRun) ([]string, error) {
	guest, _ := g.state.Guest(r.vmid)
	stored, err := g.storedBackups(guest, r.job.Storage)
	if err != nil || len(stored) == 0 {
		return nil, err
	}
	next, err := g.nextRun(r.job)
	if err != nil {
		return nil, err
	}

	volumes := r.retention.Deletes(stored, next)
	for _, old := range before {
		if r.hasSameTarget(old) {
			anyway := old.retention.Deletes(stored, next)
			volumes = slices.DeleteFunc(volumes, func(volume string) bool { return slices.Contains(anyway, volume) })
		}
	}
	return volumes, nil
}

// storedBackups returns the backups of a guest on a storage. A storage that does not exist yet is read when the gate is asked again.
func (g *gate) storedBackups(guest pve.Guest, storage string) ([]pve.Backup, error) {
	b := g.backups
	if !b.existing[storage] {
		return nil, nil
	}
	key := storage
	if !b.storages[storage].IsShared() {
		key += " " + guest.Node
	}

	all, isListed := b.stored[key]
	if !isListed {
		var err error
		if all, err = pve.ReadBackups(g.Ctx, g.Nodes.API(g.Member), guest.Node, storage); err != nil {
			return nil, err
		}
		b.stored[key] = all
	}
	return slices.DeleteFunc(slices.Clone(all), func(b pve.Backup) bool { return int(b.VMID.V) != guest.VMID }), nil
}

// nextRun returns when a job runs next, in the time zone of the cluster. If its schedule does not say that, it is in a day.
func (g *gate) nextRun(job pve.BackupJob) (time.Time, error) {
	b := g.backups
	if b.now.IsZero() {
		clock, err := OfNode(g.Op, g.Member, pve.ReadNodeClock)
		if err != nil {
			return time.Time{}, err
		}
		b.now = clock.Time.In(cmp.Or(clock.Zone, time.UTC))
	}
	if event, err := calendar.Parse(job.Schedule); err == nil {
		if next, found := event.Next(b.now); found {
			return next, nil
		}
	}
	return b.now.AddDate(0, 0, 1), nil
}
