package pve

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

type Storage struct {
	ID       string     `pve:"storage"`
	Type     string     `pve:"type"` // rbd, cephfs, pbs, nfs, dir, lvm, …
	Content  List       `pve:"content"`
	Nodes    List       `pve:"nodes"` // on which it is available; none means all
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

func Storages() Objects[Storage] {
	return Objects[Storage]{Path: "/storage", Noun: "storage", Digest: true,
		Fixed: []string{"type", "server", "datastore", "export", "path", "pool", "data-pool", "fs-name"}}
}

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

func (j BackupJob) includes(guest Resource) bool {
	id := strconv.FormatInt(guest.VMID.V, 10)
	switch {
	case j.Node != "" && j.Node != guest.Node:
		return false
	case j.All.V:
		return !slices.Contains(j.Exclude, id)
	case j.Pool != "":
		return j.Pool == string(guest.Pool) && !slices.Contains(j.Exclude, id)
	}
	return slices.Contains(j.VMIDs, id)
}

func BackupJobs() Objects[BackupJob] {
	return Objects[BackupJob]{Path: "/cluster/backup", Noun: "backup job"}
}

type Options struct {
	Migration   Properties `pve:"migration"`
	HA          Properties `pve:"ha"`
	TokenPolicy Properties `pve:"token-policy"` // since Proxmox VE 9.3

	Rest Settings
}

// TokenExpiry returns the latest expiry of a new API token in seconds since 1970, or 0 if it can be valid forever.
func (o Options) TokenExpiry(now time.Time) int64 {
	const year = 365 * 24 * 60 * 60
	longest, err := strconv.ParseInt(o.TokenPolicy["max-lifetime"], 10, 64)
	switch {
	case err == nil:
		return now.Unix() + longest - longest/100 // the clock of the node can be behind
	case o.TokenPolicy["require-expiry"] == "1":
		return now.Unix() + year
	}
	return 0
}

func ClusterOptions() Objects[Options] {
	return Objects[Options]{Path: "/cluster/options", Noun: "options of the cluster", One: true}
}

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

// UnmarshalJSON refuses wrong values, also a wrong size: it selects the disks that are erased.
func (d *Disk) UnmarshalJSON(text []byte) error {
	if err := UnmarshalStrict(text, d); err != nil {
		return err
	}
	if isPartition := d.Parent != ""; isPartition {
		return nil
	}

	if percent, _ := strconv.ParseFloat(string(d.Wearout), 64); percent > 255 { // SMART has one byte for it
		d.Wearout = ""
	}
	if d.OSD.V < -1 {
		return fmt.Errorf("%s has the OSD ID %d", d.Dev, d.OSD.V)
	}

	// Only an empty partition may have null for "used", so the field is read again without the tag that allows null.
	var whole struct {
		Used Text `json:"used"`
	}
	return UnmarshalStrict(text, &whole)
}

func (d Disk) OSDs() []int64 {
	var out []int64
	for _, o := range append(slices.Clone(d.OSDList), d.OSD) {
		if o.Known && o.V >= 0 && !slices.Contains(out, o.V) {
			out = append(out, o.V)
		}
	}
	return out
}

// WithForeignOSD returns the disk as one that is only used, because its OSD belongs to another Ceph cluster. A disk of the system
// stays one.
func (d Disk) WithForeignOSD() Disk {
	if !d.OfSystem() {
		d.Used = Text(OSDID(d.OSDs()[0]).String() + " of another Ceph cluster")
	}
	d.OSD = Int{}
	d.OSDList = nil
	return d
}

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
