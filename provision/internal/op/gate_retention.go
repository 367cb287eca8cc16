package op

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
)

// compareHistories compares the runs of a guest on one target. It can lose stored backups there at the next run of a job, or later ones
// because its history gets shorter. before can be empty.
func (b *backupComparison) compareHistories(p guestPair, before, after backupRuns) {
	if before.key() == after.key() || b.judgeNextRuns(p, before, after) {
		return
	}
	if before == nil {
		b.judgeFirstJobs(p, after)
		return
	}

	old, now := b.historyOf(before), b.historyOf(after)
	b.debug("compared the histories of a guest", "guest", p.after.SID(), "storage", after[0].target.String(), "before", old, "after", now)
	changed := slices.DeleteFunc(slices.Clone(after), func(r backupRun) bool { return slices.ContainsFunc(before, r.isLike) })
	v := b.verdictOfRuns(p, slices.Concat(changed, before)...)
	switch target := after[0].target; {
	case now.IsShorterThan(old) && (b.inUse || b.mayHaveBackups(p.after, after[0])):
		b.name(v, engine.LosesBackups, p.after, "keeps fewer backups on %s: %s instead of %s", target, historyText(now), historyText(old))
		if now.HasMostOf(old) && !slices.ContainsFunc(after, before.allKeepMoreThan) {
			b.debug("a few more backups take the places of the oldest ones, which is only named", "guest", p.after.SID())
		} else {
			b.refuseDeletion(v)
		}
	case now.IsRarerThan(old):
		b.name(v, engine.RarerBackups, p.after, "has up to %s between two backups on %s, instead of %s", spanText(now.Gap), target, spanText(old.Gap))
	}
}

func (b *backupComparison) refuseDeletion(v *engine.Decision) {
	v.Refusal = append(v.Refusal, operation.UnlessAccepted(b.Accept, string(engine.LosesBackups), backupsWouldBeDeleted,
		"it keeps fewer backups than today; correct prune: in the file, where daily: keeps its days with any schedule")...)
}

func historyText(h pve.BackupHistory) string {
	if h.KeepsAll {
		return "all"
	}
	return fmt.Sprintf("%d over %s", h.Backups, spanText(h.Reach))
}

func spanText(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return human.Count(int(d.Round(day)/day), "day")
	case d >= time.Hour:
		return human.Count(int(d.Round(time.Hour)/time.Hour), "hour")
	}
	return human.Count(int(d/time.Minute), "minute")
}

// key returns a text that is equal for runs with the same history.
func (all backupRuns) key() string {
	var parts []string
	for _, r := range all {
		parts = append(parts, r.Schedule+" "+r.retention.String())
	}
	slices.Sort(parts)
	return strings.Join(parts, "\n")
}

// allKeepMoreThan returns whether r prunes, and has a lower limit than each of the runs in some option.
func (all backupRuns) allKeepMoreThan(r backupRun) bool {
	keepsNoMore := func(other backupRun) bool { return !r.retention.KeepsLessThan(other.retention) }
	return !r.retention.KeepsAll() && !slices.ContainsFunc(all, keepsNoMore)
}

func (r backupRun) isLike(other backupRun) bool {
	return backupRuns{r}.key() == backupRuns{other}.key()
}

// historyOf plays the schedules of some runs forward. Guests with the same jobs share the result.
func (b *backupComparison) historyOf(runs backupRuns) pve.BackupHistory {
	h, isKnown := b.histories[runs.key()]
	if isKnown {
		return h
	}
	var schedules []calendar.Event
	var retentions []pve.Retention
	for _, r := range runs {
		schedules = append(schedules, r.event)
		retentions = append(retentions, r.retention)
	}
	h = pve.HistoryOf(schedules, retentions, b.localTime())
	b.histories[runs.key()] = h
	return h
}

// localTime returns the time in the zone of the cluster.
func (b *backupComparison) localTime() time.Time {
	if b.now.IsZero() {
		clock, err := OfNode(b.Op, b.Member, pve.ReadNodeClock)
		b.now = clock.Time.In(cmp.Or(clock.Zone, time.UTC))
		if err != nil {
			b.unread = cmp.Or(b.unread, err)
			b.now = b.state.At
		}
	}
	return b.now
}

// judgeNextRuns refuses a plan after which the next run of a job deletes stored backups of a guest that the runs in before would keep.
func (b *backupComparison) judgeNextRuns(p guestPair, before, after backupRuns) (loses bool) {
	for _, r := range after {
		if !before.allKeepMoreThan(r) || b.followsMove(p.after, r) {
			continue
		}

		v := b.verdictOfRuns(p, r)
		if live, exists := b.live.Failover.Storages[r.Storage]; exists && live.Namespace != r.target.namespace {
			b.name(v, engine.LosesBackups, p.after, "can lose backups that are on %s already, with %s", r.target, r.retention)
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(b.Accept, string(engine.LosesBackups), backupsWouldBeDeleted,
				"jobs prune the other namespace, whose backups cannot be listed yet; add it as a storage with another id, and give that to the jobs")...)
			return true
		}

		if volumes := b.newlyDeleted(p.after, r, before); len(volumes) > 0 {
			nameBackups(v, p.after, r, volumes, "loses %s on %s at the next run of job %s, with %s:")
			b.refuseDeletion(v)
			loses = true
		}
	}
	return loses
}

// fewBackups is how many backups count as made by hand, and not as a history.
const fewBackups = 3

// judgeFirstJobs names the stored backups of a guest that a job begins to prune. It refuses that for more than a few.
func (b *backupComparison) judgeFirstJobs(p guestPair, after backupRuns) {
	for _, r := range after {
		if r.retention.KeepsAll() || b.followsMove(p.after, r) {
			continue
		}

		stored, _ := b.storedBackups(p.after, r.Storage)
		var volumes []string
		for _, backup := range stored {
			if !backup.Protected.V {
				volumes = append(volumes, backup.Volume)
			}
		}
		if volumes == nil {
			continue
		}

		v := b.verdictOfRuns(p, r)
		nameBackups(v, p.after, r, volumes, "has %s on %s that no job prunes, and job %s deletes them in time, with %s; protect those that must stay:")
		if len(volumes) > fewBackups {
			v.Refusal = append(v.Refusal, operation.UnlessAccepted(b.Accept, string(engine.LosesBackups), backupsWouldBeDeleted,
				"the job would take over these backups; first protect them in Proxmox VE, or choose another storage")...)
		}
		return
	}
}

// nameBackups adds the impact of a run that deletes volumes. format gets their number, and the target, the job and the retention of the run.
func nameBackups(v *engine.Decision, guest pve.Guest, r backupRun, volumes []string, format string) {
	i := impact(engine.LosesBackups, guest, format, human.Count(len(volumes), "backup"), r.target, r.ID, r.retention)
	i.Backups = volumes
	if n := len(v.Impacts); n == 0 || !reflect.DeepEqual(v.Impacts[n-1], i) {
		v.Impacts = append(v.Impacts, i)
	}
}

// followsMove returns whether a job only takes up a guest again that an earlier step of the run has moved away from the job's node.
func (b *backupComparison) followsMove(guest pve.Guest, r backupRun) bool {
	old := b.live.jobs[r.ID]
	retention := old.RetentionOn(b.live.Failover.Storages[old.Storage], b.defaults[guest.Node])
	return b.hasMoved[guest.SID()] && old.Storage == r.Storage && old.Node != r.Node && !r.retention.KeepsLessThan(retention)
}

// newlyDeleted returns the stored backups that the next run r deletes, and that the runs in before would keep.
func (b *backupComparison) newlyDeleted(guest pve.Guest, r backupRun, before backupRuns) []string {
	stored, _ := b.storedBackups(guest, r.Storage)
	if len(stored) == 0 {
		return nil
	}
	next, _ := r.event.Next(b.localTime())
	next = next.In(b.now.Location())

	volumes := r.retention.Deletes(stored, next)
	for _, old := range before {
		anyway := old.retention.Deletes(stored, next)
		volumes = slices.DeleteFunc(volumes, func(volume string) bool { return slices.Contains(anyway, volume) })
	}
	return volumes
}

func (b *backupComparison) mayHaveBackups(guest pve.Guest, r backupRun) bool {
	stored, isListed := b.storedBackups(guest, r.Storage)
	return len(stored) > 0 || !isListed
}

// A storageOnNode is a storage, with a node unless it is shared.
type storageOnNode struct{ storage, node string }

func placeOf(s pve.Storage, node string) storageOnNode {
	if s.IsShared() {
		node = ""
	}
	return storageOnNode{s.ID, node}
}

type listedBackups struct {
	byGuest map[int][]pve.Backup
	err     error
}

// storedBackups returns the backups of a guest on a storage. It returns none if no node has the storage yet.
func (b *backupComparison) storedBackups(guest pve.Guest, storage string) (_ []pve.Backup, isListed bool) {
	s, exists := b.live.Failover.Storages[storage]
	key := placeOf(s, guest.Node)
	if !exists || key.node != "" && !s.EnabledOn(key.node) {
		return nil, true
	}

	listed, isKnown := b.stored[key]
	if !isKnown {
		listed = b.listBackups(s, key.node)
		b.stored[key] = listed
		b.unread = cmp.Or(b.unread, listed.err)
	}
	return listed.byGuest[guest.VMID], listed.err == nil
}

// listBackups lists a storage on a node, or on any node if that is "". It asks no node that reports the storage as not active, because
// the request could hang.
func (b *backupComparison) listBackups(s pve.Storage, only string) listedBackups {
	isInactive := map[string]bool{}
	for _, row := range b.state.Storages {
		if row.Name == s.ID && !row.Available {
			isInactive[row.Node] = true
		}
	}

	var err error
	for _, n := range b.state.Nodes {
		switch {
		case only != "" && n.Name != only, !s.EnabledOn(n.Name):
			continue
		case !n.Online, n.Silent, isInactive[n.Name]:
			err = fmt.Errorf("cannot list the backups that a job would delete: storage %s is not active on %s", s.ID, n.Name)
			continue
		}

		all, err := pve.ReadBackups(b.Ctx, b.Nodes.API(b.Member), n.Name, s.ID)
		listed := listedBackups{byGuest: map[int][]pve.Backup{}, err: err}
		for _, backup := range all {
			listed.byGuest[int(backup.VMID.V)] = append(listed.byGuest[int(backup.VMID.V)], backup)
		}
		return listed
	}
	return listedBackups{err: err}
}
