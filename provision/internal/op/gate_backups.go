package op

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// The codes of the reasons against a plan that deletes or ends backups.
const (
	backupsWouldBeDeleted cluster.Code = "BackupsWouldBeDeleted"
	backupsWouldEnd       cluster.Code = "BackupsWouldEnd"
)

// A backupTarget is where backups are stored. Each namespace of a backup server has its own.
type backupTarget struct{ storage, namespace string }

func (t backupTarget) String() string {
	if t.namespace == "" {
		return t.storage
	}
	return t.storage + " (namespace " + t.namespace + ")"
}

// A backupRun is the scheduled backup of one guest by one job.
type backupRun struct {
	*scheduledJob
	mode      string
	retention pve.Retention
	failure   string // why it makes no backup; "" if it does
}

// backupRuns are all runs of one guest on one node.
type backupRuns []backupRun

// to returns the runs that make backups on a target.
func (all backupRuns) to(target backupTarget) (runs backupRuns) {
	for _, r := range all {
		if r.target == target && r.failure == "" {
			runs = append(runs, r)
		}
	}
	return runs
}

// targets returns where the runs make backups.
func (all backupRuns) targets() (targets []backupTarget) {
	for _, r := range all {
		if r.failure == "" && !slices.Contains(targets, r.target) {
			targets = append(targets, r.target)
		}
	}
	return targets
}

// ofJob returns the run of a job. Its scheduledJob is nil if there is none.
func (all backupRuns) ofJob(id string) backupRun {
	if i := slices.IndexFunc(all, func(r backupRun) bool { return r.ID == id }); i >= 0 {
		return all[i]
	}
	return backupRun{}
}

// A scheduledJob is an enabled job whose storage takes backups.
type scheduledJob struct {
	pve.BackupJob
	storage   pve.Storage
	target    backupTarget
	selects   func(pve.Resource) bool
	event     calendar.Event
	neverRuns bool
}

func (c configuration) scheduledJobs() (all []*scheduledJob) {
	for _, id := range slices.Sorted(maps.Keys(c.jobs)) {
		job := c.jobs[id]
		s, isKnown := c.Failover.Storages[job.Storage] // --target can leave out the step that creates it
		if job.Enabled.Known && !job.Enabled.V || isKnown && !slices.Contains(s.Content, "backup") {
			continue
		}
		event, err := calendar.Parse(job.Schedule)
		if err != nil { // the jobs of old releases have days and a time of day instead
			event, _ = calendar.Parse("00:00")
		}
		_, hasNext := event.Next(c.At)
		all = append(all, &scheduledJob{
			BackupJob: job, storage: s, target: backupTarget{job.Storage, s.Namespace}, selects: job.Selector(), event: event, neverRuns: !hasNext,
		})
	}
	return all
}

// A backupComparison compares the backups of the guests before and after the plan.
type backupComparison struct {
	*comparison
	jobsBefore, jobsAfter []*scheduledJob

	rows     map[int]pve.Resource    // by VMID
	defaults map[string]pve.Settings // by node
	hasMoved map[string]bool         // the guests that an earlier step of the run moves, by SID
	growths  map[storageOnNode]growth

	now       time.Time // in the time zone of the cluster; zero until it is needed
	histories map[string]pve.BackupHistory
	stored    map[storageOnNode]listedBackups
	unread    error
}

// compareBackups asks which jobs save each guest, and how far back. If something cannot be read, it still judges all else.
func (c *comparison) compareBackups() error {
	jobsBefore, jobsAfter := c.live.scheduledJobs(), c.planned.scheduledJobs()
	if len(jobsBefore)+len(jobsAfter) == 0 {
		return nil
	}
	b := &backupComparison{
		comparison: c, jobsBefore: jobsBefore, jobsAfter: jobsAfter,
		rows: map[int]pve.Resource{}, hasMoved: map[string]bool{}, growths: map[storageOnNode]growth{},
		histories: map[string]pve.BackupHistory{}, stored: map[storageOnNode]listedBackups{},
	}
	b.unread = cmp.Or(b.readRows(), b.readDefaults())
	for _, change := range c.Confirmed {
		for _, i := range change.Impacts {
			if c.Begun && change.Effect != nil && changesHA(change) && (i.Kind == engine.Moves || i.Kind == engine.Restarts) {
				b.hasMoved[i.Guest] = true
			}
		}
	}

	for _, p := range c.guestPairs() {
		if c.isNew[p.after.SID()] {
			continue
		}
		before := b.runsOf(p.before, jobsBefore, c.live.ha)
		after := b.runsOf(p.after, jobsAfter, c.planned.ha)
		b.addGrowth(p, before, after)
		b.compareAfterFailover(p, before, after)
		for _, p.after.Node = range c.after.NodesOf(p.after) {
			b.compareRuns(p, before, b.runsOf(p.after, jobsAfter, c.planned.ha))
		}
	}
	b.judgeRoom()
	return b.unread
}

// compareAfterFailover names a guest whose backups to a target would end with a failover to more nodes than before. A new target counts
// only on nodes without any job. It refuses that, unless the failover is new: the guest was off then.
func (b *backupComparison) compareAfterFailover(p guestPair, before, after backupRuns) {
	for _, target := range after.targets() {
		unsavedOn := func(failover forecast.Guest, guest pve.Guest, jobs []*scheduledJob) (nodes []string) {
			for _, guest.Node = range failover.Nodes() {
				if runs := b.runsOf(guest, jobs, haConfig{}); runs.targets() == nil || before.to(target) != nil && runs.to(target) == nil {
					nodes = append(nodes, guest.Node)
				}
			}
			return nodes
		}
		old := b.before.FailoverOf(p.before)
		had, has := unsavedOn(old, p.before, b.jobsBefore), unsavedOn(b.after.FailoverOf(p.after), p.after, b.jobsAfter)
		if len(has) <= len(had) || before.targets() == nil {
			continue
		}

		v := b.verdictOfRuns(p, slices.Concat(before, after)...)
		b.name(v, engine.NoBackup, p.after, "is not backed up to %s after a failover to %s", target, human.Either(has))
		if old.Target != "" && b.Planned != nil { // in a run, an earlier step can have added the failover
			b.refuseEnd(v)
		}
	}
}

func (b *backupComparison) refuseEnd(v *engine.Decision) {
	v.Refusal = append(v.Refusal, operation.UnlessAccepted(b.Accept, string(engine.NoBackup), backupsWouldEnd,
		"it ends the backups of these guests; correct the file, or let another job back them up to the same storage")...)
}

func (b *backupComparison) readRows() error {
	rows, err := From(b.Op, "", pve.ReadResources)
	for _, r := range rows {
		b.rows[int(r.VMID.V)] = r
	}
	return err
}

// readDefaults reads the defaults for backups of the nodes that answer. The others make no backups now.
func (b *backupComparison) readDefaults() error {
	names := slices.DeleteFunc(b.state.Answering(), func(node string) bool { return !slices.Contains(b.Names(), node) })
	texts, err := parallel.Map(names, func(node string) (string, error) {
		text, err := nodes.Read(b.Ctx, b.Nodes.Shell(node), pve.BackupDefaultsFile)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return text, err
	})

	b.defaults = map[string]pve.Settings{}
	for i, text := range texts {
		b.defaults[names[i]] = pve.ParseBackupDefaults(text)
	}
	return err
}

// runsOf returns the runs of the jobs that select a guest on its node.
func (b *backupComparison) runsOf(guest pve.Guest, jobs []*scheduledJob, ha haConfig) (runs backupRuns) {
	row := pve.Resource{VMID: pve.Int{V: int64(guest.VMID), Known: true}, Node: guest.Node, Pool: b.rows[guest.VMID].Pool}
	defaults := b.defaults[guest.Node]
	for _, job := range jobs {
		if !job.selects(row) || !job.storage.EnabledOn(guest.Node) {
			continue
		}
		r := backupRun{scheduledJob: job, mode: cmp.Or(job.Mode, defaults["mode"]), retention: job.RetentionOn(job.storage, defaults)}
		switch {
		case r.mode == "stop" && ha.keepsStarted(guest): // exec_backup_task in PVE::VZDump
			r.failure = "the mode stop fails for a guest that HA keeps started"
		case job.neverRuns:
			r.failure = "its schedule has no next run"
		}
		runs = append(runs, r)
	}
	return runs
}

// verdictOfRuns returns the verdict of the change that alters some runs of a guest.
func (b *backupComparison) verdictOfRuns(p guestPair, runs ...backupRun) *engine.Decision {
	var causes []cause
	for _, r := range runs {
		causes = append(causes, cause{jobSettings, r.ID})
	}
	for _, r := range runs {
		causes = append(causes, cause{storageSettings, r.Storage})
	}
	if p.moves {
		causes = append(causes, causesOfMove(p.after)...)
	}
	return b.verdictFor(append(causes, cause{guestResource, p.after.SID()})...)
}

// compareRuns compares the runs of one guest.
func (b *backupComparison) compareRuns(p guestPair, before, after backupRuns) {
	for _, r := range after {
		b.compareModes(p, before, after, r)
	}

	newTargets := slices.DeleteFunc(after.targets(), func(t backupTarget) bool { return before.to(t) != nil })
	for _, target := range before.targets() {
		if after.to(target) == nil {
			b.judgeEnd(p, before.to(target)[0], after, newTargets)
		}
	}
	for _, target := range after.targets() {
		b.compareHistories(p, before.to(target), after.to(target))
	}
}

// compareModes names a running guest that the run r begins to shut down or to suspend. It refuses a new run that can never succeed.
func (b *backupComparison) compareModes(p guestPair, before, after backupRuns, r backupRun) {
	old := before.ofJob(r.ID)
	switch v := b.verdictOfRuns(p, r); {
	case r.failure != "" && old.scheduledJob == nil && after.to(r.target) == nil && before.to(r.target) == nil:
		b.name(v, engine.NoBackup, p.after, "is not backed up by job %s, because %s", r.ID, r.failure)
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(b.Accept, string(engine.NoBackup), backupsWouldEnd,
			"the job would make no backup of these guests; correct its mode or its schedule in the file")...)
	case r.failure != "" && r.failure != old.failure && after.to(r.target) != nil:
		b.name(v, engine.NoBackup, p.after, "is not backed up by job %s, because %s", r.ID, r.failure)
	case r.failure != "", !p.after.IsOn(), r.mode == old.mode && old.failure == "":
	case r.mode == "stop":
		b.name(v, engine.Restarts, p.after, "is shut down for each backup of job %s, and restarts", r.ID)
	case r.mode == "suspend":
		b.name(v, engine.Hangs, p.after, "is suspended for each backup of job %s, and hangs meanwhile", r.ID)
	}
}

// judgeEnd names a guest that gets no more backups on the target of the run old. That is refused, unless it gets a new target instead.
func (b *backupComparison) judgeEnd(p guestPair, old backupRun, after backupRuns, newTargets []backupTarget) {
	v := b.verdictOfRuns(p, old)
	now := after.ofJob(old.ID)
	if now.scheduledJob != nil && now.failure == "" {
		newTargets = []backupTarget{now.target}
	}
	if len(newTargets) > 0 {
		b.name(v, engine.NoBackup, p.after, "is no longer backed up to %s, but to %s", old.target, newTargets[0])
		return
	}

	why := ""
	if now.failure != "" {
		why = ", because " + now.failure
	} else if p.moves {
		why = ", after its move to " + p.after.Node
	}
	b.name(v, engine.NoBackup, p.after, "is no longer backed up to %s by job %s%s", old.target, old.ID, why)
	b.refuseEnd(v)
}
