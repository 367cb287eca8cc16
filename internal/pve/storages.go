package pve

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Storage is an entry of storage.cfg.
type Storage struct {
	ID       string     `pve:"storage"`
	Type     string     `pve:"type"` // rbd, cephfs, pbs, nfs, dir, lvm, …
	Content  List       `pve:"content"`
	Nodes    List       `pve:"nodes"` // the nodes on which the storage is available; empty means all
	Disabled Bool       `pve:"disable" unset:"0"`
	Shared   Bool       `pve:"shared" unset:"0"`
	Prune    Properties `pve:"prune-backups"`

	Pool        string `pve:"pool" unset:"rbd"` // of rbd, of zfspool
	DataPool    string `pve:"data-pool"`        // of rbd, erasure-coded
	KRBD        Bool   `pve:"krbd" unset:"0"`
	Filesystem  string `pve:"fs-name"` // of cephfs
	Server      string `pve:"server"`
	Datastore   string `pve:"datastore"`
	Namespace   string `pve:"namespace"`
	Username    string `pve:"username"`
	Fingerprint string `pve:"fingerprint"`
	Export      string `pve:"export"`
	Options     string `pve:"options"`
	Path        string `pve:"path"`

	Rest Settings
}

// Storages describes the storages in the API.
func Storages() Objects[Storage] {
	return Objects[Storage]{Path: "/storage", Noun: "storage", Digest: true,
		Fixed: []string{"type", "server", "datastore", "export", "path", "pool", "data-pool", "fs-name"}}
}

// A BackupJob is a scheduled vzdump job.
type BackupJob struct {
	ID       string     `pve:"id"`
	Schedule string     `pve:"schedule"` // a calendar event
	Storage  string     `pve:"storage"`
	Enabled  Bool       `pve:"enabled" unset:"1"`
	Mode     string     `pve:"mode" unset:"snapshot"`
	Compress string     `pve:"compress" unset:"0"`
	All      Bool       `pve:"all" unset:"0"` // all guests, else those in VMIDs or Pool
	VMIDs    List       `pve:"vmid"`
	Exclude  List       `pve:"exclude"`
	Pool     string     `pve:"pool"`
	Node     string     `pve:"node"`
	Notify   string     `pve:"mailnotification" unset:"always"`
	Prune    Properties `pve:"prune-backups"`
	NextRun  Int        `pve:"next-run"` // seconds since 1970

	Rest Settings
}

// Includes reports whether the job selects a guest. It does not check whether the job is enabled.
func (j BackupJob) Includes(guest Resource) bool {
	id := strconv.FormatInt(guest.VMID.V, 10)
	return j.includes(guest, slices.Contains(j.VMIDs, id), slices.Contains(j.Exclude, id))
}

// Selector returns Includes as a function whose time does not grow with the lists of the job.
func (j BackupJob) Selector() func(Resource) bool {
	listed, excluded := slices.Sorted(slices.Values(j.VMIDs)), slices.Sorted(slices.Values(j.Exclude))
	return func(guest Resource) bool {
		id := strconv.FormatInt(guest.VMID.V, 10)
		_, isListed := slices.BinarySearch(listed, id)
		_, isExcluded := slices.BinarySearch(excluded, id)
		return j.includes(guest, isListed, isExcluded)
	}
}

func (j BackupJob) includes(guest Resource, isListed, isExcluded bool) bool {
	switch {
	case j.Node != "" && j.Node != guest.Node:
		return false
	case j.All.V:
		return !isExcluded
	case j.Pool != "":
		return j.Pool == string(guest.Pool) // Proxmox VE ignores exclude here (get_included_guests in PVE::VZDump)
	}
	return isListed
}

// BackupJobs describes the backup jobs in the API.
func BackupJobs() Objects[BackupJob] {
	return Objects[BackupJob]{Path: "/cluster/backup", Noun: "backup job"}
}

// Options are the options of the cluster, in datacenter.cfg.
type Options struct {
	Migration   Properties `pve:"migration"`
	HA          Properties `pve:"ha"`
	TokenPolicy Properties `pve:"token-policy"` // since Proxmox VE 9.3

	Rest Settings
}

// TokenExpiry returns the expiry to give a new API token under the token policy, in seconds since 1970. If the policy limits the lifetime,
// the expiry is just below that limit. If it requires an expiry but has no limit, the expiry is a year from now. Otherwise the result is 0,
// which means never.
func (o Options) TokenExpiry(now time.Time) int64 {
	const year = 365 * 24 * 60 * 60
	longest, err := strconv.ParseInt(o.TokenPolicy["max-lifetime"], 10, 64)
	switch {
	case err == nil:
		return now.Unix() + longest - longest/100 // 1 % below the limit, because the clock of the node can be behind
	case o.TokenPolicy["require-expiry"] == "1":
		return now.Unix() + year
	}
	return 0
}

// ClusterOptions describes the options of the cluster in the API.
func ClusterOptions() Objects[Options] {
	return Objects[Options]{Path: "/cluster/options", Noun: "options of the cluster", One: true}
}

// A Disk is a disk or a partition of a node, as /nodes/NODE/disks/list returns it.
type Disk struct {
	Dev     string `json:"devpath"`
	ByID    string `json:"by_id_link" allow:"null"`
	Type    string `json:"type"` // hdd, ssd, nvme, usb
	Model   Text   `json:"model" allow:"null"`
	Serial  Text   `json:"serial" allow:"null"`
	WWN     Text   `json:"wwn" allow:"null"`
	Size    Int    `json:"size"`                   // bytes
	Used    Text   `json:"used" allow:"null"`      // partitions, LVM, ZFS, …; "" if unused
	OSD     Int    `json:"osdid" allow:"negative"` // -1: none
	OSDList []Int  `json:"osdid-list" allow:"null"`
	Parent  string `json:"parent"` // of a partition
	Mounted Bool   `json:"mounted"`
	GPT     Bool   `json:"gpt"`                   // it has a partition table, perhaps an empty one
	Health  string `json:"health" allow:"null"`   // PASSED, OK, UNKNOWN, or the problem
	Wearout Text   `json:"wearout" allow:"wrong"` // remaining life in percent, or N/A
}

// UnmarshalJSON refuses wrong values. That includes a wrong size, because provisioning selects by size which disks it erases.
func (d *Disk) UnmarshalJSON(text []byte) error {
	if err := UnmarshalStrict(text, d); err != nil {
		return err
	}
	if isPartition := d.Parent != ""; isPartition {
		return nil
	}

	if percent, _ := strconv.ParseFloat(string(d.Wearout), 64); percent > 255 { // impossible: SMART stores the value in one byte
		d.Wearout = ""
	}
	if d.OSD.V < -1 {
		return fmt.Errorf("%s has the OSD ID %d", d.Dev, d.OSD.V)
	}

	// The field Disk.Used allows null, but only an empty partition may have that value. This is a whole disk, so decode "used" again into a
	// field that rejects null.
	var whole struct {
		Used Text `json:"used"`
	}
	return UnmarshalStrict(text, &whole)
}

// OSDs returns the IDs of the OSDs on the disk.
func (d Disk) OSDs() []int64 {
	var out []int64
	for _, o := range append(slices.Clone(d.OSDList), d.OSD) {
		if o.Known && o.V >= 0 && !slices.Contains(out, o.V) {
			out = append(out, o.V)
		}
	}
	return out
}

// WithForeignOSD is for a disk whose OSD belongs to another Ceph cluster. It returns the disk without OSD IDs, and with Used naming that
// OSD. A system disk keeps its value of Used, so that OfSystem stays true.
func (d Disk) WithForeignOSD() Disk {
	if !d.OfSystem() {
		d.Used = Text(OSDID(d.OSDs()[0]).String() + " of another Ceph cluster")
	}
	d.OSD = Int{}
	d.OSDList = nil
	return d
}

// OfSystem reports whether the operating system uses the disk: it is mounted, or is an EFI or boot device.
func (d Disk) OfSystem() bool {
	return d.Mounted.V || d.Used == "mounted" || d.Used == "EFI" || strings.Contains(strings.ToLower(string(d.Used)), "boot")
}

// MayBeInUse returns whether a pool, a volume group, a RAID or an OSD can be using the disk, although it is not mounted.
func (d Disk) MayBeInUse() bool {
	used := string(d.Used)
	switch used {
	case "LVM", "ZFS", "ZFS reserved", "Device Mapper", "partitions", "ceph_bluestore", "crypto_LUKS", "btrfs", "swap":
		return true
	}
	return strings.HasSuffix(used, "_member") // such as linux_raid_member
}

// Empty returns whether the disk is unused.
func (d Disk) Empty() bool { return d.Used == "" && len(d.OSDs()) == 0 && !d.Mounted.V }
