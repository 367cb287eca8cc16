package pbs

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A snapshot is a backup as the server lists it (SnapshotListItem in pbs-api-types).
type snapshot struct {
	Type         string `json:"backup-type"` // vm, ct or host
	ID           string `json:"backup-id"`
	Time         int64  `json:"backup-time"` // when the node began to save the guest, by its clock
	Size         *int64 `json:"size"`        // only if the server could read the manifest
	Files        []file `json:"files"`
	IsProtected  bool   `json:"protected"` // no prune job removes it
	Verification struct {
		State string `json:"state"` // ok or failed; "" if it was not verified
	} `json:"verification"`
}

type file struct {
	Name string `json:"filename"`
}

// isComplete reports whether the backup has its manifest, which is written last. One that runs or was aborted has none.
func (s snapshot) isComplete() bool { return slices.Contains(s.Files, file{"index.json.blob"}) }

// isCorrupt reports whether a complete backup cannot be restored. The server records no verification if the manifest is damaged.
func (s snapshot) isCorrupt() bool { return s.Size == nil || s.Verification.State == "failed" }

// hasOnlyConfiguration reports whether an intact backup has no disk and no archive, as when each disk of a VM has backup=0.
func (s snapshot) hasOnlyConfiguration() bool {
	hasData := func(f file) bool { return !strings.HasSuffix(f.Name, ".blob") }
	return s.Size != nil && !slices.ContainsFunc(s.Files, hasData)
}

// A Guest is a guest whose backups are read.
type Guest struct {
	ID         pve.GuestID
	Node, Pool string
	Created    time.Time            // older backups are of an earlier guest with this VMID; zero if none is known
	Tasks      map[string]time.Time // the start of the last task that saved the guest, by storage
}

// maxClockSkew is how far the clock of a node can be behind the one from which Guest.Created is.
const maxClockSkew = 15 * time.Minute

// withOwnTasks returns the guest without the tasks of its predecessor, and with a time of creation that is before its own tasks.
func (g Guest) withOwnTasks() Guest {
	if g.Created.IsZero() {
		return g
	}

	limit := g.Created.Add(-maxClockSkew)
	own := map[string]time.Time{}
	for storage, start := range g.Tasks {
		if start.Before(limit) {
			continue
		}
		own[storage] = start
		if start.Before(g.Created) {
			g.Created = start
		}
	}
	g.Tasks = own
	return g
}

// A Reading sums up the complete backups with data that a guest has on a storage. A time is zero if there is no such backup.
type Reading struct {
	Count          int
	Newest, Oldest time.Time
	Verified       time.Time // the newest that has passed its verification
	IsCorrupt      bool      // the newest is
	HasPredecessor bool      // there are backups of an earlier guest, which the other fields leave out

	// Lost is the number of backups that have disappeared between two readings of the last day, if that was most of the guest's history.
	Lost int

	Err error // if it is set, the other fields are unknown

	history     history
	at, lostAt  time.Time
	lostFrom    time.Time // the start of the history before the loss
	created     time.Time // of the Guest
	task        time.Time // the start of the last task that had ended before the request
	withoutData time.Time // the newest backup that has only the configuration
}

// LacksTask reports whether the server lacks the backup of a task that had ended before it was asked.
func (r Reading) LacksTask() bool { return r.Newest.Before(r.task) && r.withoutData.Before(r.task) }

// summarize returns the Reading for the backups with the VMID of a guest.
func summarize(all []snapshot, g Guest) (r Reading) {
	ownType := "vm"
	if g.ID.Kind == pve.KindContainer {
		ownType = "ct"
	}

	var own []snapshot
	for _, s := range all {
		at := time.Unix(s.Time, 0)
		if !s.isComplete() || s.Type != "vm" && s.Type != "ct" {
			continue
		}
		if s.Type != ownType || at.Before(g.Created) {
			r.HasPredecessor = true
			continue
		}
		if s.hasOnlyConfiguration() {
			if at.After(r.withoutData) {
				r.withoutData = at
			}
			continue
		}

		own = append(own, s)
		r.Count++
		if r.Count == 1 || at.Before(r.Oldest) {
			r.Oldest = at
		}
		if at.After(r.Newest) {
			r.Newest = at
			r.IsCorrupt = s.isCorrupt()
		}
		if s.Verification.State == "ok" && at.After(r.Verified) {
			r.Verified = at
		}
	}
	r.history = newHistory(own, r.Newest)
	return r
}
