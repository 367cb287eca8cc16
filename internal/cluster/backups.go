package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A BackupState says what is known about the newest backup of a guest. Its number is the value of quorate_guest_backup_state.
type BackupState int

// The states of a backup. From BackupNone to BackupVerified, a higher one is better.
const (
	BackupNotSeen       BackupState = iota // neither a task nor a server shows a backup
	BackupCorrupt                          // the newest backup has failed its verification, or its manifest cannot be read
	BackupMissing                          // the server lacks the backup of the last task
	BackupNone                             // a job selects the guest, and the server has no backup of it
	BackupOfPredecessor                    // the server has only backups of an earlier guest with this VMID
	BackupTaskOK                           // only the log of a task shows the backup
	BackupUnknown                          // the server cannot be read
	BackupStored                           // the server has the backup, and has not verified it
	BackupVerified
)

// BackupStates returns all states, in the order of their numbers.
func BackupStates() []BackupState {
	return []BackupState{
		BackupNotSeen, BackupCorrupt, BackupMissing, BackupNone, BackupOfPredecessor, BackupTaskOK, BackupUnknown, BackupStored, BackupVerified,
	}
}

// String returns the word that the page, the dashboards and the audit use.
func (s BackupState) String() string {
	switch s {
	case BackupCorrupt:
		return "corrupt"
	case BackupMissing:
		return "missing"
	case BackupNone:
		return "none"
	case BackupOfPredecessor:
		return "only of an earlier guest"
	case BackupTaskOK:
		return "task OK"
	case BackupUnknown:
		return "unknown"
	case BackupStored:
		return "stored"
	case BackupVerified:
		return "verified"
	}
	return "none known"
}

// IsBackedUp reports whether a server or a task shows a good backup.
func (s BackupState) IsBackedUp() bool {
	return s == BackupVerified || s == BackupStored || s == BackupTaskOK
}

// A Backup describes the backups of a guest on one storage. A time is zero if there is no such backup, or if it is unknown.
type Backup struct {
	Storage string // "" if the log of the task names none
	State   BackupState
	Task    time.Time // the end of the last task that saved the guest

	// The other fields are from Proxmox Backup Server. They cover the complete backups, without those of an earlier guest.
	Newest, Oldest time.Time
	Verified       time.Time // the newest backup that has passed its verification
	Count          int
	Lost           int // the backups that have disappeared at once in the last day, if that was most of them
}

// Alert returns the alert for backups that were made and cannot be restored, or "".
func (b Backup) Alert() Code {
	switch {
	case b.State == BackupCorrupt:
		return GuestBackupCorrupt
	case b.State == BackupMissing, b.Lost > 0:
		return GuestBackupMissing
	}
	return ""
}

// At returns the time of the backup that the state is about, or zero.
func (b Backup) At() time.Time {
	switch b.State {
	case BackupVerified, BackupStored, BackupCorrupt:
		return b.Newest
	case BackupTaskOK:
		return b.Task
	}
	return time.Time{}
}

// Sentence returns the state with its details, such as "verified, 3 h ago on pbs; 14 backups, the oldest 30 days ago".
func (b Backup) Sentence(now time.Time) string {
	ago := func(t time.Time) string { return human.RoundedDuration(max(now.Sub(t), time.Second)) + " ago" }

	text := b.State.String()
	if at := b.At(); !at.IsZero() {
		text += ", " + ago(at)
	}
	if b.Storage != "" {
		text += " on " + b.Storage
	}

	parts := []string{text}
	if !b.Task.IsZero() && (b.State == BackupMissing || b.State == BackupUnknown) {
		parts = append(parts, "task OK "+ago(b.Task))
	}
	switch {
	case b.State == BackupMissing && b.Count == 0:
		parts = append(parts, "it has no backup of this guest")
	case b.State == BackupMissing:
		parts = append(parts, "the newest backup is from "+ago(b.Newest))
	case b.State != BackupVerified && !b.Verified.IsZero():
		parts = append(parts, "last verified backup "+ago(b.Verified))
	}
	if b.Count > 1 {
		parts = append(parts, human.Count(b.Count, "backup")+", the oldest "+ago(b.Oldest))
	}
	if b.Lost > 0 {
		parts = append(parts, human.Count(b.Lost, "backup")+" removed at once")
	}
	return strings.Join(parts, "; ")
}

// CountBackups returns the number of backups in each state, the best first, such as "9 verified, 2 task OK".
func CountBackups(all []Backup) string {
	counts := map[BackupState]int{}
	for _, b := range all {
		counts[b.State]++
	}

	var parts []string
	for _, state := range slices.Backward(BackupStates()) {
		if counts[state] > 0 {
			parts = append(parts, strconv.Itoa(counts[state])+" "+state.String())
		}
	}
	return strings.Join(parts, ", ")
}

// A BackupFault is a guest whose backups on a storage are reported. It lasts while the server cannot be read.
type BackupFault struct {
	Code    Code // GuestBackupMissing or GuestBackupCorrupt
	Guest   pve.GuestID
	Storage string
}

// Backups is what an exporter has read about the backups of the guests.
type Backups struct {
	ByGuest map[pve.GuestID][]Backup // ordered by storage
	Faults  []BackupFault
	// Read has each storage of Proxmox Backup Server for which the exporter has a token: "" if it is read, and otherwise the reason.
	Read map[string]string
	// Unread has those whose read fails although nodes can use them.
	Unread []string
}

// Add adds what the exporter of another node has read. The result of a server replaces that of a task.
func (all *Backups) Add(other Backups) {
	if all.ByGuest == nil {
		all.ByGuest = map[pve.GuestID][]Backup{}
		all.Read = map[string]string{}
	}
	for storage, reason := range other.Read {
		if own, exists := all.Read[storage]; !exists || own != "" {
			all.Read[storage] = reason
		}
	}

	for id, added := range other.ByGuest {
		own := all.ByGuest[id]
		for _, b := range added {
			i := slices.IndexFunc(own, func(known Backup) bool { return known.Storage == b.Storage })
			if i < 0 {
				own = append(own, b)
				continue
			}

			task := slices.MaxFunc([]time.Time{own[i].Task, b.Task}, time.Time.Compare)
			if b.State != BackupTaskOK && (own[i].State == BackupTaskOK || own[i].State == BackupUnknown) {
				own[i] = b
			}
			own[i].Task = task
		}
		slices.SortFunc(own, func(a, b Backup) int { return cmp.Compare(a.Storage, b.Storage) })
		all.ByGuest[id] = own
	}
}

// sameRunWindow is the time within which the backups of a guest on several storages count as equally recent.
const sameRunWindow = 24 * time.Hour

// BackupOf returns the backup that answers whether a guest can be restored: one with a fault, or else the best of the recent ones.
// lastTask is the end of a task that the state may lack, such as one of another node. It can be zero.
func (s State) BackupOf(g pve.Guest, lastTask time.Time) Backup {
	all := s.Backups.ByGuest[g.ID()]
	var latest time.Time
	for _, b := range all {
		if b.Alert() != "" {
			return b
		}
		if b.At().After(latest) {
			latest = b.At()
		}
	}

	// If only an earlier guest has backups, lastTask can be one of that guest.
	isKnownTask := slices.ContainsFunc(all, func(b Backup) bool { return !b.Task.Before(lastTask) || b.State == BackupOfPredecessor })
	if lastTask.After(latest) && !isKnownTask {
		all = append(slices.Clip(all), Backup{State: BackupTaskOK, Task: lastTask})
		latest = lastTask
	}

	var best Backup
	for _, b := range all {
		isOutdated := b.State.IsBackedUp() && latest.Sub(b.At()) > sameRunWindow
		if !isOutdated && cmp.Or(cmp.Compare(b.State, best.State), b.At().Compare(best.At())) > 0 {
			best = b
		}
	}
	return best
}

// BackupSeverity returns the colour of a backup of a guest. It is Warning only if the verdict has a risk for it.
func (s State) BackupSeverity(g pve.Guest, b Backup) Severity {
	if code := b.Alert(); code != "" && NeedsBackup(g) && !s.ExcusesBackup(code, g, b.Storage) {
		return Warning
	}

	switch b.State {
	case BackupVerified:
		return OK
	case BackupUnknown:
		return Unknown
	}
	return Info
}

// NeedsBackup reports whether a backup of the guest that is missing or corrupt is a fault.
func NeedsBackup(g pve.Guest) bool { return !g.Template && !HasNoBackupTag(g) }

// ExcusesBackup reports whether the alerts file excuses a fault of the backups of a guest on a storage.
func (s State) ExcusesBackup(code Code, g pve.Guest, storage string) bool {
	o := GuestObject(g)
	o.Storage = storage
	return s.Excuses(code, o)
}

// BackupNote returns the sentences that explain the states in a list of backups.
func (s State) BackupNote() string {
	const taskOK = `"task OK" is from the log of a task, and does not show that the backup still exists.`

	var withoutToken []string
	for _, v := range s.Storages {
		if _, hasToken := s.Backups.Read[v.Name]; v.Type == "pbs" && !hasToken && !slices.Contains(withoutToken, v.Name) {
			withoutToken = append(withoutToken, v.Name)
		}
	}

	note := taskOK
	if len(s.Backups.Read) > 0 {
		note = `Proxmox Backup Server is read each hour. "stored" means that it has not verified the backup. ` + taskOK
	}
	for _, storage := range slices.Sorted(maps.Keys(s.Backups.Read)) {
		if reason := s.Backups.Read[storage]; reason != "" {
			note += " Storage " + storage + " is not read (" + reason + ")."
		}
	}
	if withoutToken != nil {
		note += " To check the backups on " + human.ShortList(withoutToken) + ", the exporter needs a token of that server: `quorate check` shows how."
	}
	return note
}
