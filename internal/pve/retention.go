package pve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Backup is an archive or a snapshot of a guest on a storage.
type Backup struct {
	Volume    string `json:"volid"`
	VMID      Int    `json:"vmid"`
	Made      Int    `json:"ctime"` // seconds since 1970
	Protected Bool   `json:"protected"`
}

// ReadBackups lists the backups on a storage, as a node sees it.
func ReadBackups(ctx context.Context, api API, node, storage string) ([]Backup, error) {
	return Read[[]Backup](ctx, api, NodePath(node, "storage/"+storage+"/content?content=backup"))
}

// A Retention is the setting prune-backups of a job or a storage.
type Retention Properties

// retentionOptions returns the options that keep backups, in the order in which Proxmox VE applies them.
func retentionOptions() []string {
	return []string{"keep-last", "keep-hourly", "keep-daily", "keep-weekly", "keep-monthly", "keep-yearly"}
}

// BackupDefaultsFile has the settings of a node for backups whose job and storage have none.
const BackupDefaultsFile = "/etc/vzdump.conf"

// ParseBackupDefaults reads the BackupDefaultsFile.
func ParseBackupDefaults(text string) Settings {
	defaults := Settings{}
	for line := range strings.Lines(text) {
		if key, value, isSetting := strings.Cut(line, ":"); isSetting && !strings.HasPrefix(line, "#") {
			defaults[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return defaults
}

// RetentionOn returns the retention with which the job prunes its storage s on a node with these defaults. That of the job replaces that
// of the storage as a whole, and so does that of the storage with the default (PVE::VZDump::new).
func (j BackupJob) RetentionOn(s Storage, defaults Settings) Retention {
	if remove := cmp.Or(j.Rest["remove"], defaults["remove"]); remove != "" && !On(remove) {
		return nil
	}
	for _, r := range []Retention{
		retentionOf(j.Prune, j.Rest), retentionOf(s.Prune, s.Rest), retentionOf(ParseProperties(defaults["prune-backups"]), defaults),
	} {
		if len(r) > 0 {
			return r
		}
	}
	return nil
}

// retentionOf returns prune-backups, or else the setting maxfiles of Proxmox VE 8.
func retentionOf(prune Properties, rest Settings) Retention {
	if len(prune) == 0 && rest["maxfiles"] != "" {
		return Retention{"keep-last": rest["maxfiles"]}
	}
	return Retention(prune)
}

// KeepsAll reports whether the retention deletes nothing.
func (r Retention) KeepsAll() bool {
	return On(r["keep-all"]) || !slices.ContainsFunc(retentionOptions(), func(option string) bool { return numberOr(r[option], 0) > 0 })
}

// KeepsLessThan reports whether the retention has a limit, and a lower one than old in some option.
func (r Retention) KeepsLessThan(old Retention) bool {
	isLower := func(option string) bool { return numberOr(r[option], 0) < numberOr(old[option], 0) }
	return !r.KeepsAll() && (old.KeepsAll() || slices.ContainsFunc(retentionOptions(), isLower))
}

func (r Retention) String() string {
	if r.KeepsAll() {
		return "keep-all"
	}
	return Properties(r).String()
}

// Deletes returns the volumes that are deleted from the backups of one guest after a further backup at the time next, the oldest first.
// next is in the time zone of the node. Each option keeps the newest backup of so many periods that have no kept backup yet.
func (r Retention) Deletes(backups []Backup, next time.Time) (volumes []string) {
	if r.KeepsAll() {
		return nil
	}
	left := slices.DeleteFunc(slices.Clone(backups), func(b Backup) bool { return b.Protected.V })
	left = append(left, Backup{Made: Int{V: next.Unix(), Known: true}})
	slices.SortStableFunc(left, func(a, b Backup) int { return cmp.Compare(b.Made.V, a.Made.V) })

	var kept, deleted []Backup
	for _, option := range retentionOptions() {
		period := func(b Backup) string { return periodOf(time.Unix(b.Made.V, 0).In(next.Location()), option) }
		covered := map[string]bool{}
		for _, b := range kept {
			covered[period(b)] = true
		}

		chosen := map[string]bool{}
		var undecided []Backup
		for _, b := range left {
			switch p := period(b); {
			case chosen[p]:
				deleted = append(deleted, b)
			case covered[p] || len(chosen) >= numberOr(r[option], 0):
				undecided = append(undecided, b)
			default:
				chosen[p] = true
				kept = append(kept, b)
			}
		}
		left = undecided
	}

	deleted = append(deleted, left...)
	slices.SortFunc(deleted, func(a, b Backup) int { return cmp.Compare(a.Made.V, b.Made.V) })
	for _, b := range deleted {
		if b.Volume != "" {
			volumes = append(volumes, b.Volume)
		}
	}
	return volumes
}

// periodOf names the period in which a time is, for an option of a retention.
func periodOf(t time.Time, option string) string {
	switch strings.TrimPrefix(option, "keep-") {
	case "hourly":
		return t.Format("2006-01-02 15")
	case "daily":
		return t.Format(time.DateOnly)
	case "weekly":
		return fmt.Sprint(t.ISOWeek())
	case "monthly":
		return t.Format("2006-01")
	case "yearly":
		return t.Format("2006")
	}
	return t.Format(time.DateTime)
}
