package watch

import (
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// noDisksLine is in the log of a backup for each VM of which it saves only the configuration. The task still ends with OK.
const noDisksLine = "INFO: backup contains no disks"

// finishedGuests returns the labels of the guests whose backup the log shows as finished: with their disks, and without any. storage is ""
// if the log names none.
func finishedGuests(log string) (saved, withoutDisks []string, storage string) {
	if m := backupCommand.FindStringSubmatch(log); m != nil {
		storage = parseVzdumpArguments(m[1]).storage()
	}

	kinds := map[string]string{} // qemu or lxc, by VMID; only the "Starting" line of a guest has its kind
	start := 0                   // of the lines about the current guest
	for _, at := range backupLine.FindAllStringSubmatchIndex(log, -1) {
		event, vmid, kind := log[at[2]:at[3]], log[at[4]:at[5]], log[at[6]:at[7]]
		id := pve.GuestIDOfKind(kinds[vmid], vmid).Label()
		switch {
		case event == "Starting":
			kinds[vmid] = kind
			start = at[0]
		case strings.Contains(log[start:at[0]], noDisksLine):
			withoutDisks = append(withoutDisks, id)
		default:
			saved = append(saved, id)
		}
	}
	return saved, withoutDisks, storage
}

// GuestsWithoutDisks returns the labels of the guests whose last backup on this node has no disk.
func (c TaskCounts) GuestsWithoutDisks() (guests []string) {
	for g, at := range c.WithoutDisks {
		if at.After(c.Backups[g.ID].Last) {
			guests = append(guests, g.ID)
		}
	}
	return guests
}

// LastRun returns when a task has last finished the backup of a guest on a storage, with or without disks.
func (c TaskCounts) LastRun(g StoredGuest) time.Time { return later(c.Stored[g], c.WithoutDisks[g]) }

// GuestsWithoutDisks returns the labels of the guests whose last backup on any node has no disk.
func (v ClusterView) GuestsWithoutDisks() (guests []string) {
	for id, times := range v.withoutDisks {
		if times.newest().After(v.backups[id].newest()) {
			guests = append(guests, id)
		}
	}
	return guests
}

func (times BackupTimes) newest() (last time.Time) {
	for _, at := range times {
		last = later(last, at)
	}
	return last
}
