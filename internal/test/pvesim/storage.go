package pvesim

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

func storageCalls() map[string]handler {
	const base = "GET /nodes/{node}/storage"
	return map[string]handler{
		base:                                     nodeStorages,
		base + "/{storage}/status":               func(q *call) any { return q.storageRow(q.findStorage()) },
		base + "/{storage}/content":              storageContent,
		base + "/{storage}/rrddata":              storageHistory,
		"GET /cluster/backup-info/not-backed-up": notBackedUp,
	}
}

// storageType is what a plugin of pve-storage knows.
type storageType struct {
	content  string // that it can hold; the first is the default
	required string // settings
	optional string
	shared   bool
}

const (
	mountSettings  = " content-dirs create-base-path create-subdirs mkdir bwlimit "
	backupSettings = " prune-backups max-protected-backups maxfiles "
)

// storageTypes are the types that the program and its tests create.
var storageTypes = map[string]storageType{
	"dir":     {"images rootdir vztmpl iso backup snippets none import", "path", "format is_mountpoint preallocation" + mountSettings + backupSettings, false},
	"btrfs":   {"images rootdir vztmpl iso backup snippets none import", "path", "format is_mountpoint nocow preallocation mkdir create-base-path create-subdirs" + backupSettings, false},
	"nfs":     {"images rootdir vztmpl iso backup snippets import", "server export", "path options format preallocation" + mountSettings + backupSettings, true},
	"cifs":    {"images rootdir vztmpl iso backup snippets import", "server share", "path subdir username password domain options" + mountSettings + backupSettings, true},
	"lvm":     {"images rootdir", "vgname", "base saferemove tagged_only bwlimit", false},
	"lvmthin": {"images rootdir", "thinpool vgname", "bwlimit", false},
	"zfspool": {"images rootdir", "pool", "blocksize sparse mountpoint bwlimit", false},
	"pbs":     {"backup none", "server datastore", "port username password encryption-key master-pubkey fingerprint namespace" + backupSettings, true},
	"rbd":     {"images rootdir", "", "monhost pool data-pool namespace username krbd keyring bwlimit", true},
	"cephfs":  {"vztmpl iso backup snippets import", "", "path monhost username fs-name subdir fuse options keyring secret" + mountSettings + backupSettings, true},
}

// storageSecrets are kept in files that only root reads.
var storageSecrets = []string{"password", "encryption-key", "master-pubkey", "keyring", "secret"}

func seesStorage(q *call, s *object) bool {
	return q.may("/storage/"+s.id, "Datastore.Audit", "Datastore.AllocateSpace")
}

func checkStorage(q *call, s, before *object) {
	if before != nil {
		refuseIf(q.has("type") && q.str("type") != before.kind, 500, "cannot change storage type")
		s.kind = before.kind
	}
	t, known := storageTypes[s.kind]
	refuseIf(!known, 501, "storages of type %s are not simulated", s.kind)
	settings := strings.Fields(t.required + " " + t.optional + " nodes disable content shared")
	for key := range s.set {
		refuseIf(!slices.Contains(settings, key), 500, "unexpected property '%s'", key)
	}
	for _, key := range strings.Fields(t.required) {
		refuseIf(s.set[key] == "" || before != nil && s.set[key] != before.set[key], 500, "option '%s' is required and cannot be changed", key)
	}
	possible := strings.Fields(t.content) // other kinds of content are dropped without an error
	if slices.Contains(possible, "images") {
		possible = append(possible, "vm-vol", "vm-state", "ct-vol") // only the schema of 9.3 accepts them
	}
	kept := slices.DeleteFunc(listFields(cmp.Or(s.set["content"], possible[0])), func(kind string) bool { return !slices.Contains(possible, kind) })
	refuseIf(len(kept) == 0, 500, "storage does not support content type 'none'")
	s.set["content"] = strings.Join(kept, ",")
	if strings.Contains(t.optional, "options") {
		s.set["path"] = cmp.Or(s.set["path"], "/mnt/pve/"+s.id)
	}
	if t.shared {
		s.set["shared"] = "1"
	}

	if s.id == "local" { // parse_config in PVE::Storage::Plugin drops its node list
		delete(s.set, "nodes")
	}
	if before == nil && q.n.enables(s) { // the node activates a new storage, and does not keep it if that fails
		refuseIf(q.c.lostStorages[s.id], 500, "create storage failed: storage '%s' is not online", s.id)
		q.n.volumes.add(s)
	}
}

func storageMade(_ *call, s *object) any { return obj{"storage": s.id, "type": s.kind} }

// space is how full a storage is, and how many bytes it has grown by each day.
type space struct{ total, used, daily int64 }

// space returns how full a storage is.
func (c *Cluster) space(s *object) space {
	if s.id == "local" {
		return c.rootSpace()
	}
	return cmp.Or(c.spaces[s.id], space{total: 1 << 40})
}

// rootSpace is that of the root file system of each node, which has the storage "local".
func (c *Cluster) rootSpace() space {
	const total = 1572864000
	return cmp.Or(c.spaces["local"], space{total: total, used: total / 32})
}

// FillStorage sets the size of a storage, its used bytes, and by how many they have grown on each day of the last month.
func (c *Cluster) FillStorage(id string, total, used, daily int64) {
	c.update(func() { c.spaces[id] = space{total: total, used: used, daily: daily} })
}

// AddStorage adds an RBD storage on a pool, or with type "dir" a shared directory.
func (c *Cluster) AddStorage(id, typ string, total, used int64) error {
	return c.attempt(func() {
		refuseIf(c.live.find(storages, id) != nil, 500, "storage %q exists", id)
		settings := map[string]string{"content": "images,rootdir", "pool": id, "krbd": "0", "shared": "1"}
		if typ == "dir" {
			settings = map[string]string{"content": "images,rootdir,backup", "path": "/mnt/" + id, "shared": "1"}
		}
		c.live.add(storages, typ, id, settings)
		c.spaces[id] = space{total: total, used: used}
	})
}

// LoseStorage takes a storage away from all nodes, as the failure of a NAS does, or gives it back.
func (c *Cluster) LoseStorage(id string, lost bool) { c.update(func() { c.lostStorages[id] = lost }) }

// HangStorage makes each access to a storage wait, as a hard mount of a NAS that does not answer does. "" ends that.
func (c *Cluster) HangStorage(id string) { c.update(func() { c.hangingStorage = id }) }

// GrowStorage makes the last month of a storage one in which it grew every day by so many bytes.
func (c *Cluster) GrowStorage(id string, daily int64) {
	c.update(func() {
		u := c.space(c.live.find(storages, id))
		c.spaces[id] = space{total: u.total, used: u.used + 28*daily, daily: daily}
	})
}

// enables reports whether the configuration allows a storage on a node.
func (n *node) enables(s *object) bool {
	return !s.on("disable") && (s.set["nodes"] == "" || slices.Contains(s.list("nodes"), n.name))
}

// usable reports whether a storage is active on a node.
func (n *node) usable(s *object) bool {
	ceph := n.c.ceph
	switch {
	case !n.enables(s), n.c.lostStorages[s.id]:
		return false
	case s.kind == "rbd" && s.set["monhost"] == "" && n.c.spaces[s.id] == space{}:
		return ceph != nil && ceph.pool(poolOf(s)) != nil
	case s.kind == "cephfs" && s.set["monhost"] == "":
		return ceph != nil && len(ceph.fs) > 0
	}
	return true
}

// imagePlace is POOL or POOL/NAMESPACE of an RBD storage (get_rbd_path in PVE::Storage::RBDPlugin).
func imagePlace(s *object) string { return path.Join(poolOf(s), s.set["namespace"]) }

// poolOf is the pool of an RBD storage.
func poolOf(s *object) string { return cmp.Or(s.set["pool"], "rbd") }

func (q *call) storageRow(s *object) obj {
	u, active := space{}, q.n.usable(s)
	if active {
		u = q.c.space(s)
	}
	return obj{
		"type": s.kind, "content": s.set["content"], "shared": bit(s.on("shared")), "enabled": bit(q.n.enables(s)), "active": bit(active),
		"total": u.total, "used": u.used, "avail": u.total - u.used,
	}
}

func nodeStorages(q *call) any {
	if q.has("storage") {
		q.findStorage()
	}
	rows, wanted := bag{}, listFields(q.str("content"))
	for _, s := range q.view().objects[storages] {
		holds := func(kind string) bool { return slices.Contains(s.list("content"), kind) }
		if seesStorage(q, s) && (!q.has("storage") || s.id == q.str("storage")) && (len(wanted) == 0 || slices.ContainsFunc(wanted, holds)) {
			rows = append(rows, with(q.storageRow(s), obj{"storage": s.id}))
		}
	}
	return rows
}

func (q *call) findStorage() *object {
	s := q.view().find(storages, q.str("storage"))
	invalidIf(s == nil, "storage", "No such storage.")
	return s
}

var diskKeyRE = regexp.MustCompile(`^(?:scsi|virtio|sata|ide)\d+$|^(?:efidisk0|tpmstate0|rootfs|mp\d+)$`)

// storageContent lists the disks of guests.
func storageContent(q *call) any {
	s, rows := q.findStorage(), list{}
	refuseIf(!q.n.usable(s), 500, "storage '%s' is not available on node '%s'", s.id, q.n.name)
	if content := q.str("content"); content == "iso" || content == "snippets" {
		return q.storageFiles(s, content)
	}
	if q.str("content") == "backup" {
		return q.backupRows(s)
	}
	for _, g := range q.view().sortedGuests() {
		for _, key := range sortedKeys(g.conf) {
			disk := properties(g.conf[key], "volume")
			if diskKeyRE.MatchString(key) && strings.HasPrefix(disk["volume"], s.id+":") {
				rows = append(rows, obj{"volid": disk["volume"], "vmid": g.vmid, "format": "raw", "content": "images", "size": sizeBytes(disk["size"])})
			}
		}
	}
	return rows
}

// storageHistory is the last month. Proxmox VE leaves out the numbers of times before the storage existed.
func storageHistory(q *call) any {
	u, rows := q.c.space(q.findStorage()), list{}
	for day := 30; day >= 0; day-- {
		row := obj{"time": q.c.now.AddDate(0, 0, -day).Unix()}
		if day < 28 {
			row["total"], row["used"] = u.total, max(0, u.used-int64(day)*u.daily)
		}
		rows = append(rows, row)
	}
	return rows
}

// sizeBytes reads "8G".
func sizeBytes(v string) int64 {
	var n float64
	var unit string
	_, _ = fmt.Sscanf(v, "%f%s", &n, &unit) // without a unit it fails, and n is right
	return int64(n * float64(int64(1)<<map[string]int{"K": 10, "M": 20, "G": 30, "T": 40}[unit]))
}

// checkBackupJob refuses a job without a schedule, and one that names no guests or names them in two ways.
func checkBackupJob(q *call, j, before *object) {
	j.kind, j.id = "vzdump", cmp.Or(j.id, q.c.newUUID())
	j.set["enabled"] = cmp.Or(j.set["enabled"], "1")
	ways := []string{"all", "vmid", "pool"}
	named := func(settings map[string]string) []string {
		return slices.DeleteFunc(slices.Clone(ways), func(way string) bool { return settings[way] == "" || settings[way] == "0" })
	}
	if sent := named(q.params); before != nil && len(sent) > 0 { // a new way to name guests replaces the old one
		maps.DeleteFunc(j.set, func(key, _ string) bool { return slices.Contains(ways, key) && !q.has(key) })
	}
	invalidIf(j.set["schedule"] == "" && j.set["starttime"] == "", "schedule", "missing")
	invalidIf(j.set["schedule"] != "" && j.set["starttime"] != "", "starttime", "conflicts with schedule")
	invalidIf(q.str("exclude") != "" && q.str("vmid") != "", "exclude", "conflicts with vmid")
	variables := regexp.MustCompile(`\{\{(?:cluster|guestname|node|uid|vmid)}}`)
	invalidIf(matches(`.*\{\{[^\s{}]+}}.*`, variables.ReplaceAllString(q.str("notes-template"), "")), "notes-template", "unknown variable")
	refuseIf(len(named(j.set)) != 1, 500, "Parameter verification failed: exactly one of all, vmid and pool is needed")
}

// backupRow adds the time of the next run: the next time of day that the schedule names.
func backupRow(q *call, j *object, row obj) {
	if v := j.set["prune-backups"]; v != "" {
		row["prune-backups"] = properties(v, "")
	}
	if j.set["enabled"] == "0" {
		return
	}
	at, err := time.Parse("15:04", j.set["schedule"][strings.LastIndex(j.set["schedule"], " ")+1:])
	if err != nil { // not a time of day
		row["next-run"] = q.c.unix() + 3600
		return
	}
	year, month, day := q.c.now.In(q.c.opt.Zone).Date()
	next := time.Date(year, month, day, at.Hour(), at.Minute(), 0, 0, q.c.opt.Zone)
	if !next.After(q.c.now) {
		next = next.AddDate(0, 0, 1)
	}
	row["next-run"] = next.Unix()
}

// notBackedUp lists the guests that no job saves. It counts disabled jobs too, as get_included_vmids of PVE::API2::Cluster::BackupInfo does.
func notBackedUp(q *call) any {
	rows := bag{}
	for _, g := range q.view().sortedGuests() {
		saved := slices.ContainsFunc(q.view().objects[backupJobs], func(j *object) bool {
			return selects(j, g)
		})
		if !saved && q.seesGuest(g) {
			rows = append(rows, obj{"vmid": g.vmid, "type": g.typ(), "name": g.name()})
		}
	}
	return rows
}

// AddBackupJob schedules a backup of some guests.
func (c *Cluster) AddBackupJob(id, schedule, storage string, enabled bool, vmids ...int) {
	guests := strings.Trim(strings.ReplaceAll(fmt.Sprint(vmids), " ", ","), "[]")
	c.update(func() {
		c.live.add(backupJobs, "vzdump", id, map[string]string{
			"schedule": schedule, "storage": storage, "mode": "snapshot", "enabled": fmt.Sprint(bit(enabled)), "vmid": guests,
		})
	})
}
