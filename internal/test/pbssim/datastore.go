package pbssim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"slices"
	"time"
)

// A State is the condition of a backup.
type State int

// The states of a backup.
const (
	Unverified State = iota
	Verified
	Failed          // its verification has
	Running         // it has no manifest yet. An aborted backup can stay so.
	DamagedManifest // the manifest exists, but cannot be loaded
)

// A Group names the backups of one machine.
type Group struct {
	Datastore, Namespace string
	Type                 string // vm, ct or host
	ID                   string
}

// A Snapshot is a backup.
type Snapshot struct {
	Time        time.Time
	State       State
	IsProtected bool // no prune job removes it
	HasNoDisks  bool // it has only the configuration of a VM
}

// Owner is the owner of all groups.
const Owner = "backup@pbs"

type datastore struct {
	isOffline  bool
	namespaces map[string]map[Group][]Snapshot
}

// AddNamespace creates a namespace, and its datastore. "" is the root.
func (s *Server) AddNamespace(store, namespace string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.datastores[store] == nil {
		s.datastores[store] = &datastore{namespaces: map[string]map[Group][]Snapshot{"": {}}}
	}
	if all := s.datastores[store].namespaces; all[namespace] == nil {
		all[namespace] = map[Group][]Snapshot{}
	}
}

// SetOffline sets or ends the maintenance mode offline of a datastore.
func (s *Server) SetOffline(store string, isOffline bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.datastores[store].isOffline = isOffline
}

// Add stores backups in a group of an existing namespace.
func (s *Server) Add(g Group, all ...Snapshot) {
	s.Change(g, func(old []Snapshot) []Snapshot { return append(old, all...) })
}

// Change replaces the backups of a group. change gets them with the oldest first.
func (s *Server) Change(g Group, change func([]Snapshot) []Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()

	groups := s.datastores[g.Datastore].namespaces[g.Namespace]
	groups[g] = change(groups[g])
	slices.SortFunc(groups[g], func(a, b Snapshot) int { return a.Time.Compare(b.Time) })
}

// KeepLast removes all but the n newest backups of a group. As in a prune job, those that are protected stay and do not count.
func (s *Server) KeepLast(g Group, n int) {
	s.Change(g, func(all []Snapshot) (kept []Snapshot) {
		for _, b := range slices.Backward(all) {
			if b.IsProtected || n > 0 {
				kept = append(kept, b)
			}
			if !b.IsProtected {
				n--
			}
		}
		return kept
	})
}

// SetNewest sets the state of the newest backup of a group, if it has one.
func (s *Server) SetNewest(g Group, state State) {
	s.Change(g, func(all []Snapshot) []Snapshot {
		if len(all) > 0 {
			all[len(all)-1].State = state
		}
		return all
	})
}

// An item is a SnapshotListItem of pbs-api-types.
type item struct {
	Type         string        `json:"backup-type"`
	ID           string        `json:"backup-id"`
	Time         int64         `json:"backup-time"`
	Comment      string        `json:"comment,omitempty"`
	Verification *verification `json:"verification,omitempty"`
	Files        []content     `json:"files"`
	Size         int64         `json:"size,omitempty"`
	Owner        string        `json:"owner"`
	Protected    bool          `json:"protected"`
}

type verification struct {
	UPID  string `json:"upid"`
	State string `json:"state"`
}

type content struct {
	Name      string `json:"filename"`
	CryptMode string `json:"crypt-mode,omitempty"`
	Size      int64  `json:"size,omitempty"`
}

// listSnapshots follows list_snapshots_blocking in src/api2/admin/datastore.rs. It checks the rights before it looks for the datastore.
func (s *Server) listSnapshots(token, store string, query url.Values) ([]item, error) {
	namespace, wantType, wantID := query.Get("ns"), query.Get("backup-type"), query.Get("backup-id")
	aclPath := path.Join("/datastore", store, namespace)
	rights := s.rights(token, aclPath)
	_, seesAll := rights["Datastore.Audit"]
	if _, seesOwn := rights["Datastore.Backup"]; !seesAll && !seesOwn {
		return nil, refusal{http.StatusForbidden, "permission check failed - missing Datastore.Audit|Datastore.Backup on " + aclPath}
	}

	d := s.datastores[store]
	switch {
	case d == nil:
		return nil, fmt.Errorf("no such datastore '%s'", store)
	case d.isOffline && s.version == V3:
		return nil, fmt.Errorf("datastore '%s' is in offline maintenance mode: ", store)
	case d.isOffline:
		return nil, fmt.Errorf("datastore '%s' is unavailable: offline maintenance mode: ", store)
	}

	// With an ID, the server only looks whether that group exists. Without one, it opens the directory of the namespace.
	groups, exists := d.namespaces[namespace]
	var chosen []Group
	switch {
	case wantID != "":
		for _, groupType := range []string{"vm", "ct", "host"} {
			chosen = append(chosen, Group{store, namespace, groupType, wantID})
		}
	case !exists:
		return nil, errors.New("ENOENT: No such file or directory")
	default:
		for g := range groups {
			chosen = append(chosen, g)
		}
	}

	items := []item{}
	for _, g := range chosen {
		if (seesAll || token == Owner) && (wantType == "" || wantType == g.Type) {
			for _, b := range groups[g] {
				items = append(items, newItem(g, b))
			}
		}
	}
	rand.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] }) // the order of a directory
	return items, nil
}

// newItem follows backup_info_to_snapshot_list_item. Without a manifest, it has only the names of the files.
func newItem(g Group, b Snapshot) item {
	i := item{Type: g.Type, ID: g.ID, Time: b.Time.Unix(), Owner: Owner, Protected: b.IsProtected}
	config, disk := "qemu-server.conf.blob", "drive-scsi0.img.fidx"
	if g.Type != "vm" {
		config, disk = "pct.conf.blob", "root.pxar.didx"
	}

	switch b.State {
	case Running: // an index has a temporary name until it is complete
		i.Files = []content{{Name: config}}
		return i
	case DamagedManifest:
		i.Files = []content{{Name: config}, {Name: disk}, {Name: "index.json.blob"}, {Name: "client.log.blob"}}
		return i
	case Verified, Failed:
		upid := fmt.Sprintf(`UPID:pbs:000003A1:00000B2C:00000012:%08X:verificationjob:%s\x3av\x2d1:root@pam:`, b.Time.Unix()+3600, g.Datastore)
		i.Verification = &verification{UPID: upid, State: "ok"}
		if b.State == Failed {
			i.Verification.State = "failed"
		}
	}

	i.Comment = "guest " + g.ID
	i.Files = []content{{config, "none", 412}, {disk, "none", 32 << 30}, {"index.json.blob", "none", 598}, {Name: "client.log.blob"}}
	if b.HasNoDisks {
		i.Files = slices.DeleteFunc(i.Files, func(f content) bool { return f.Name == disk })
	}
	for _, f := range i.Files {
		i.Size += f.Size
	}
	return i
}
