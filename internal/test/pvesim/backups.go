package pvesim

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// A Backup is an archive of a guest on a storage.
type Backup struct {
	Storage string
	VMID    int
	Made    time.Time
}

// AddBackups gives a guest a backup on a storage for each of the last days.
func (c *Cluster) AddBackups(storage string, vmid, days int) {
	c.update(func() {
		for day := days; day > 0; day-- {
			c.backups = append(c.backups, Backup{Storage: storage, VMID: vmid, Made: c.now.AddDate(0, 0, -day)})
		}
	})
}

// BackupsAfterJobs returns the backups that would exist if each enabled job ran once, at a time. It changes nothing.
func (c *Cluster) BackupsAfterJobs(at time.Time) []Backup {
	return read(c, func() []Backup {
		all := slices.Clone(c.backups)
		for _, job := range c.live.objects[backupJobs] {
			s := c.live.find(storages, job.set["storage"])
			if job.set["enabled"] == "0" || s == nil || !slices.Contains(s.list("content"), "backup") {
				continue
			}

			// The retention of a job replaces that of its storage (PVE::VZDump::new).
			retention := properties(cmp.Or(job.set["prune-backups"], s.set["prune-backups"]), "")
			for _, g := range c.live.sortedGuests() {
				if selects(job, g) && g.node.enables(s) {
					all = c.prune(all, Backup{Storage: s.id, VMID: g.vmid, Made: at}, retention)
				}
			}
		}
		return all
	})
}

// selects reports whether a job backs a guest up.
func selects(job *object, g *guestConf) bool {
	id := fmt.Sprint(g.vmid)
	return job.on("all") && !slices.Contains(job.list("exclude"), id) || slices.Contains(job.list("vmid"), id)
}

// prune adds a new backup, and removes those of its guest and storage that a retention does not keep. Each option keeps the newest
// backup of so many periods, and skips periods that have a kept one (prune_mark_backup_group in PVE::Storage).
func (c *Cluster) prune(all []Backup, made Backup, retention map[string]string) []Backup {
	if !slices.Contains(all, made) {
		all = append(all, made)
	}
	group := slices.DeleteFunc(slices.Clone(all), func(b Backup) bool { return b.Storage != made.Storage || b.VMID != made.VMID })
	slices.SortFunc(group, func(a, b Backup) int { return b.Made.Compare(a.Made) })

	keeps := map[Backup]bool{} // false: marked for removal
	limited := false
	for _, option := range []string{"last", "hourly", "daily", "weekly", "monthly", "yearly"} {
		count := numberOr(retention["keep-"+option], 0)
		limited = limited || count > 0
		covered, chosen := map[string]bool{}, map[string]bool{}
		for b, kept := range keeps {
			period := c.periodOf(b, option)
			covered[period] = covered[period] || kept
		}
		for _, b := range group {
			period := c.periodOf(b, option)
			if _, marked := keeps[b]; marked || covered[period] {
				continue
			}
			if !chosen[period] && len(chosen) >= count {
				break
			}
			keeps[b] = !chosen[period]
			chosen[period] = true
		}
	}

	if !limited || truth(retention["keep-all"]) {
		return all
	}
	return slices.DeleteFunc(all, func(b Backup) bool { return slices.Contains(group, b) && !keeps[b] })
}

// periodOf names the period of a backup for an option of a retention.
func (c *Cluster) periodOf(b Backup, option string) string {
	local := b.Made.In(c.opt.Zone)
	if option == "weekly" {
		return fmt.Sprint(local.ISOWeek())
	}
	layouts := map[string]string{"last": time.DateTime, "hourly": "2006-01-02 15", "daily": time.DateOnly, "monthly": "2006-01", "yearly": "2006"}
	return local.Format(layouts[option])
}

// backupRows lists the backups on a storage.
func (q *call) backupRows(s *object) list {
	rows := list{}
	for _, b := range q.c.backups {
		if b.Storage != s.id || q.num("vmid", b.VMID) != b.VMID {
			continue
		}
		g := q.view().guests[b.VMID]
		isContainer := g != nil && g.lxc
		typ, format := choose(isContainer, "lxc", "qemu"), choose(isContainer, "tar.zst", "vma.zst")
		volume := fmt.Sprintf("%s:backup/vzdump-%s-%d-%s.%s", s.id, typ, b.VMID, b.Made.In(q.c.opt.Zone).Format("2006_01_02-15_04_05"), format)
		rows = append(rows, obj{"volid": volume, "vmid": b.VMID, "subtype": typ, "format": format, "content": "backup", "ctime": b.Made.Unix(), "size": 1 << 30})
	}
	return rows
}
