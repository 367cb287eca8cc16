package op

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// judgeRetentions finds the guests that lose backups: stored ones at the next run of a job, or later ones because its retention shrinks.
// If the stored ones cannot be listed, it returns the error, and still refuses a retention that shrinks.
func (g *gate) judgeRetentions(before, after []backupRun, v *engine.Verdict) (unread error) {
	losers := 0
	for _, r := range after {
		i := slices.IndexFunc(before, func(old backupRun) bool { return r.isOfSameJob(old) && r.hasSameTarget(old) })
		if r.retention.KeepsAll() || i >= 0 && !r.retention.KeepsLessThan(before[i].retention) {
			continue
		}
		var volumes []string
		if unread == nil {
			volumes, unread = g.newlyDeleted(r, before)
		}

		guest, _ := g.state.Guest(r.vmid)
		var loss engine.Impact
		switch {
		case len(volumes) > 0:
			loss = impact(engine.LosesBackups, guest, "loses %s on %s at the next run of job %s, with %s:",
				human.Count(len(volumes), "backup"), r.job.Storage, r.job.ID, r.retention)
		case i >= 0 && (g.inUse || unread != nil):
			loss = impact(engine.LosesBackups, guest, "keeps fewer backups on %s: %s instead of %s", r.job.Storage, r.retention, before[i].retention)
		default:
			continue
		}
		loss.Backups = volumes
		if !slices.ContainsFunc(v.Impacts, func(other engine.Impact) bool { return other.Text == loss.Text }) { // two jobs can have the guest
			v.Impacts = append(v.Impacts, loss)
		}
		losers++
	}

	if losers > 0 {
		v.Refusal = append(v.Refusal, operation.UnlessAccepted(g.Accept, string(engine.LosesBackups), backupsWouldBeDeleted,
			"it keeps fewer backups than today; correct prune: in the file")...)
	}
	return unread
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

// storedBackups returns the backups of a guest on a storage. It returns none if no node can list them yet.
func (g *gate) storedBackups(guest pve.Guest, storage string) ([]pve.Backup, error) {
	b := g.backups
	s, exists := b.existing[storage]
	node := guest.Node
	key := storage
	if !s.IsShared() {
		key += " " + node
	} else if !s.EnabledOn(node) && len(s.Nodes) > 0 { // the plan adds the node of the guest
		node = s.Nodes[0]
	}
	if !exists || !s.EnabledOn(node) {
		return nil, nil
	}

	all, isListed := b.stored[key]
	if !isListed {
		var err error
		if all, err = pve.ReadBackups(g.Ctx, g.Nodes.API(g.Member), node, storage); err != nil {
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
