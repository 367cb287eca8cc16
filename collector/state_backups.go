package collector

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// backups returns the backups of the guests in s: those on the servers that are read, and the tasks of the nodes that are watched.
func (f MetricSet) backups(s cluster.State) cluster.Backups {
	all := cluster.Backups{ByGuest: map[pve.GuestID][]cluster.Backup{}, Read: map[string]string{}, Faults: f.backupFaults()}
	for series := range f.Each(backupStorageRead.Name) {
		all.Read[series.Label("storage")] = series.Label("reason")
	}
	all.Unread, _ = f.unreadBackupStorages()

	stored := f.storedBackups()
	tasks := map[string]map[string]float64{} // by guest and storage
	for series, at := range f.Each(guestBackupStorage.Name) {
		id := series.Label("id")
		if tasks[id] == nil {
			tasks[id] = map[string]float64{}
		}
		tasks[id][series.Label("storage")] = at
	}

	last := f.By(metricname.GuestBackupTimestamp, "id")
	replaced := f.By(metricname.GuestReplacedTimestamp, "id")
	created := f.By(metricname.GuestCreatedTimestamp, "id")
	for _, g := range s.Guests {
		id := g.ID().Label()
		own := stored[id]

		// A node keeps the tasks of a guest that has left it, and of an earlier guest with the same ID.
		addTask := func(storage string, at float64) {
			if !s.Watches(g.Node) || at <= max(replaced[id], created[id]) {
				return
			}
			i := slices.IndexFunc(own, func(b cluster.Backup) bool { return b.Storage == storage })
			if _, isRead := all.Read[storage]; i >= 0 {
				own[i].Task = unixTime(at)
			} else if !isRead {
				own = append(own, cluster.Backup{Storage: storage, State: cluster.BackupTaskOK, Task: unixTime(at)})
			}
		}

		var latest float64
		for storage, at := range tasks[id] {
			addTask(storage, at)
			latest = max(latest, at)
		}
		if last[id] > latest {
			addTask("", last[id])
		}

		if own != nil {
			slices.SortFunc(own, func(a, b cluster.Backup) int { return cmp.Compare(a.Storage, b.Storage) })
			all.ByGuest[g.ID()] = own
		}
	}
	return all
}

// storedBackups returns the backups on the servers, by the ID of their guest.
func (f MetricSet) storedBackups() map[string][]cluster.Backup {
	values := func(family *Family) map[jobKey]float64 {
		all := make(map[jobKey]float64, len(f[family.Name].GetMetric()))
		for s, v := range f.Each(family.Name) {
			all[jobKey{id: s.Label("id"), storage: s.Label("storage")}] = v
		}
		return all
	}
	count, lost := values(backupsStored), values(backupsLost)
	newest, oldest, verified := values(backupNewest), values(backupOldest), values(backupPassed)

	all := map[string][]cluster.Backup{}
	for key, state := range values(backupState) {
		all[key.id] = append(all[key.id], cluster.Backup{
			Storage:  key.storage,
			State:    cluster.BackupState(state),
			Newest:   unixTime(newest[key]),
			Oldest:   unixTime(oldest[key]),
			Verified: unixTime(verified[key]),
			Count:    int(count[key]),
			Lost:     int(lost[key]),
		})
	}
	return all
}

func (f MetricSet) backupFaults() (all []cluster.BackupFault) {
	add := func(code cluster.Code, family *Family) {
		for s, isFault := range f.Each(family.Name) {
			if id, ok := pve.ParseGuestID(s.Label("id")); ok && isFault == 1 {
				all = append(all, cluster.BackupFault{Code: code, Guest: id, Storage: s.Label("storage")})
			}
		}
	}
	add(cluster.GuestBackupMissing, backupMissing)
	add(cluster.GuestBackupCorrupt, backupCorrupt)

	slices.SortStableFunc(all, func(a, b cluster.BackupFault) int { return cmp.Compare(a.Guest.VMID, b.Guest.VMID) })
	return all
}

// unixTime returns the zero time for 0.
func unixTime(seconds float64) time.Time {
	if seconds <= 0 {
		return time.Time{}
	}
	return time.Unix(int64(seconds), 0)
}
