package collector

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	backupStorageRead = NewGauge(metricname.BackupStorageRead,
		"For each storage on a Proxmox Backup Server that has a token: 1 if its backups are read, else 0 with the reason. "+
			"The reasons pending and disabled are no failure.", "storage", "reason")
	backupState = NewGauge(metricname.GuestBackupState,
		"The newest backup of the guest on such a storage: 1 corrupt, 2 missing although its task was OK, 3 none, 4 only of an earlier guest "+
			"with this ID, 6 unknown, 7 stored, 8 verified. Absent if no backup, task or job connects the two.", "id", "storage")
	backupsStored = NewGauge(metricname.GuestBackupsStored,
		"Complete backups of the guest there, except those without disks or of an earlier guest with this ID. Absent if that is unknown.", "id", "storage")
	backupNewest = NewGauge(metricname.GuestBackupNewestTimestamp, "Start of the newest of these backups.", "id", "storage")
	backupOldest = NewGauge(metricname.GuestBackupOldestTimestamp, "Start of the oldest of these backups.", "id", "storage")
	backupPassed = NewGauge(metricname.GuestBackupVerifiedTimestamp, "Start of the newest one that has passed its verification.", "id", "storage")
	backupsLost  = NewGauge("quorate_guest_backups_lost",
		"Backups that have disappeared between two readings, if that was most of the history of the guest. Present for a day.", "id", "storage")
	backupMissing = NewGauge("quorate_guest_backup_missing",
		"1 if the backup of the guest's last task is missing, or with quorate_guest_backups_lost; then 0 for 10 minutes. "+
			"It stays 1 while the server is not read. Absent for a template, and with the tag no-backup.", "id", "storage")
	backupCorrupt = NewGauge("quorate_guest_backup_corrupt",
		"Like quorate_guest_backup_missing, if the newest backup has failed its verification or has a damaged manifest.", "id", "storage")
)

func storedBackupFamilies() []*Family {
	return []*Family{
		backupStorageRead, backupState, backupsStored, backupNewest, backupOldest, backupPassed, backupsLost, backupMissing, backupCorrupt,
	}
}

// addStoredBackups compares the backups on the servers with the guests and the tasks of all nodes.
func (s *Scrape) addStoredBackups(m *Metrics, state cluster.State) {
	e := s.exporter
	servers := e.sources.PBS
	if servers == nil {
		return
	}

	// Without quorum, the list of guests is old and the tasks are not read. The last guests then stay.
	hasGuests := state.HasQuorum() && state.Guests != nil && (len(state.Guests) > 0 || s.Errors["pve"] == nil)
	if hasGuests && servers.IsUsed() {
		servers.Follow(s.guestsWithTasks(state))
	}

	storages, isKnown := servers.Storages()
	missing, corrupt := map[jobKey]watch.JobHealth{}, map[jobKey]watch.JobHealth{}
	for _, v := range storages {
		m.Add(backupStorageRead, boolean(v.Reason == ""), v.Name, string(v.Reason))

		for _, g := range servers.Guests() {
			b := judgeBackup(v, g)
			if b.State != cluster.BackupNotSeen {
				m.addBackup(g.ID.Label(), b.Backup)
			}

			if guest, _ := state.Guest(g.ID.VMID); cluster.NeedsBackup(guest) {
				key := jobKey{id: g.ID.Label(), storage: v.Name}
				missing[key] = b.missing
				corrupt[key] = b.corrupt
			}
		}
	}

	// A fault belongs to no node, because the backups of a node that is off are still read.
	report := func(f *Family, open *recentFaults, judgements map[jobKey]watch.JobHealth) {
		byNode := map[string]map[jobKey]watch.JobHealth{}
		if isKnown && hasGuests {
			byNode[""] = judgements
		}
		for key, isFault := range open.update(byNode, nil, state.At) {
			m.Add(f, boolean(isFault), key.id, key.storage)
		}
	}
	report(backupMissing, e.missingBackups, missing)
	report(backupCorrupt, e.corruptBackups, corrupt)
}

// guestsWithTasks returns each guest with what the tasks and the configurations show about its age and its backups.
func (s *Scrape) guestsWithTasks(state cluster.State) []pbs.Guest {
	tasks := s.exporter.sources.BackupStarts
	var schedules [][]watch.GuestSchedule
	if remote := s.metrics.remote; remote != nil {
		tasks = remote.ClusterView
		schedules = slices.Collect(maps.Values(remote.schedules))
	} else if own := s.metrics.schedules; own != nil {
		schedules = append(schedules, *own)
	}

	created := map[string]time.Time{}
	if tasks != nil {
		maps.Copy(created, tasks.ReplacedGuests())
	}
	for _, ofNode := range schedules {
		for _, g := range ofNode {
			if g.Created.After(created[g.ID]) {
				created[g.ID] = g.Created
			}
		}
	}

	all := make([]pbs.Guest, len(state.Guests))
	for i, g := range state.Guests {
		id := g.ID().Label()
		all[i] = pbs.Guest{ID: g.ID(), Node: g.Node, Pool: g.Pool, Created: created[id]}
		if tasks != nil {
			all[i].Tasks = tasks.LastStarts(id, g.Node)
		}
	}
	return all
}

// A judgedBackup has the backups of a guest on a storage, and the judgement for each alert. Excused keeps a fault that is open.
type judgedBackup struct {
	cluster.Backup
	missing, corrupt watch.JobHealth
}

func judgeBackup(v pbs.StorageView, g pbs.Guest) (b judgedBackup) {
	task := g.Tasks[v.Name]
	isScheduled := v.IsScheduled(g)
	// Without a job for this storage, a backup need not stay there once the guest was saved to another one.
	isSuperseded := !isScheduled && slices.ContainsFunc(slices.Collect(maps.Values(g.Tasks)), task.Before)

	b.Storage = v.Name
	r, isRead := v.Reading(g)
	if !isRead {
		if isScheduled || !task.IsZero() && !isSuperseded || v.HadBackups(g) {
			b.State = cluster.BackupUnknown
		}
		b.missing = watch.Excused
		b.corrupt = watch.Excused
		return b
	}

	b.Count = r.Count
	b.Newest = r.Newest
	b.Oldest = r.Oldest
	b.Verified = r.Verified
	if !isSuperseded {
		b.Lost = r.Lost
	}
	switch {
	case r.LacksTask() && !isSuperseded:
		b.State = cluster.BackupMissing
	case r.IsCorrupt:
		b.State = cluster.BackupCorrupt
	case r.Count > 0 && r.Verified.Equal(r.Newest):
		b.State = cluster.BackupVerified
	case r.Count > 0:
		b.State = cluster.BackupStored
	case r.HasPredecessor:
		b.State = cluster.BackupOfPredecessor
	case isScheduled:
		b.State = cluster.BackupNone
	}

	// After a restart, the task of an open fault is not known at first. A new task is not read at first.
	hasLastBackup := !task.IsZero() && !r.Newest.Before(task)
	switch {
	case b.State == cluster.BackupMissing, b.Lost > 0:
		b.missing = watch.Fails
	case !hasLastBackup && !isSuperseded && b.State != cluster.BackupOfPredecessor:
		b.missing = watch.Excused
	}
	if r.IsCorrupt {
		b.corrupt = watch.Fails
	}
	return b
}

func (m *Metrics) addBackup(id string, b cluster.Backup) {
	m.Add(backupState, float64(b.State), id, b.Storage)
	if b.State == cluster.BackupUnknown {
		return
	}

	m.Add(backupsStored, float64(b.Count), id, b.Storage)
	m.addKnownTime(backupNewest, b.Newest, id, b.Storage)
	m.addKnownTime(backupOldest, b.Oldest, id, b.Storage)
	m.addKnownTime(backupPassed, b.Verified, id, b.Storage)
	if b.Lost > 0 {
		m.Add(backupsLost, float64(b.Lost), id, b.Storage)
	}
}

// unreadBackupStorages returns the storages that the exporter fails to read. explained are those that no node can use either, which
// StorageUnavailable reports.
func (f MetricSet) unreadBackupStorages() (unread, explained []string) {
	var storages []cluster.Storage
	for s := range f.Each(backupStorageRead.Name) {
		name := s.Label("storage")
		if !pbs.Reason(s.Label("reason")).IsFailure() {
			continue
		}
		if storages == nil {
			storages = f.storages()
		}

		isListed := slices.ContainsFunc(storages, func(v cluster.Storage) bool { return v.Name == name })
		isUsed := slices.ContainsFunc(storages, func(v cluster.Storage) bool { return v.Name == name && v.Available })
		if isListed && !isUsed {
			explained = append(explained, name)
		} else {
			unread = append(unread, name)
		}
	}
	slices.Sort(unread)
	return unread, explained
}
