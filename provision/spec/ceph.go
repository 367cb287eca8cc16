package spec

// Ceph is the Ceph cluster on the nodes.
type Ceph struct {
	// Name of the release. Default: tentacle on Proxmox VE 9, squid on 8.
	Release string `yaml:"release" form:"word"`
	// Nodes with a monitor: 3 or 5. Default: the first three nodes.
	Monitors []string `yaml:"monitors" form:"host"`
	// Nodes with a manager. Default: the nodes with a monitor.
	Managers []string `yaml:"managers" form:"host"`
	// Nodes with a metadata server, for CephFS.
	MDS []string `yaml:"mds" form:"host"`
	// Options for `ceph config set WHO OPTION VALUE`, by section and option.
	Config map[string]map[string]Value `yaml:"config"`
	// Ceph pools.
	Pools []Pool `yaml:"pools"`
	// CephFS file systems.
	Filesystems []Filesystem `yaml:"filesystems"`
}

// Declared is true if the file says anything about Ceph.
func (c Ceph) Declared() bool {
	return c.Release != "" || len(c.Monitors) > 0 || len(c.Managers) > 0 || len(c.Pools) > 0 || len(c.Config) > 0
}

// Pool is one Ceph pool.
type Pool struct {
	// Name of the pool.
	Name string `yaml:"name" need:"yes" form:"word"`
	// Number of copies. For an erasure-coded pool, the number of copies of its metadata pool. Default: 3.
	Size int `yaml:"size" default:"3" min:"1" max:"7"`
	// With fewer copies than this, the pool accepts no reads and writes. Default: 2.
	MinSize int `yaml:"minSize" default:"2" min:"1" max:"7"`
	// Number of placement groups, a power of two. Default: 128.
	PGNum int `yaml:"pgNum" default:"128" min:"1" max:"32768"`
	// Mode of the PG autoscaler. on: Ceph changes pgNum. warn: Ceph warns if pgNum does not fit. off: pgNum
	// does not change. Default: off.
	Autoscale string `yaml:"autoscale" default:"off" enum:"on,warn,off"`
	// Application that uses the pool. Default: rbd.
	Application string `yaml:"application" default:"rbd" enum:"rbd,cephfs,rgw"`
	// Ceph stores each copy on another OSD, host or rack. For rack, the nodes need the field rack. Default: host.
	FailureDomain string `yaml:"failureDomain" default:"host" enum:"osd,host,rack"`
	// Use only disks of this device class: hdd, ssd or nvme.
	DeviceClass string `yaml:"deviceClass" form:"word"`
	// Create an erasure-coded pool. Proxmox VE then creates the pools NAME-data and NAME-metadata.
	Erasure *Erasure `yaml:"erasure"`
}

// Places returns the number of failure domains that the pool needs for its copies or chunks.
func (p Pool) Places() int {
	if p.Erasure != nil {
		return p.Erasure.K + p.Erasure.M
	}
	return p.Size
}

// Erasure is an erasure code.
type Erasure struct {
	// Number of data chunks.
	K int `yaml:"k" need:"yes" min:"2" max:"32"`
	// Number of coding chunks. The pool survives the loss of this number of chunks.
	M int `yaml:"m" need:"yes" min:"1" max:"32"`
}

// Filesystem is one CephFS file system.
type Filesystem struct {
	// Name of the file system. Its pools are NAME_data and NAME_metadata.
	Name string `yaml:"name" need:"yes" form:"id"`
	// Number of placement groups of the data pool. The metadata pool gets a quarter of it. Default: 128.
	PGNum int `yaml:"pgNum" default:"128" min:"8" max:"32768"`
}

// The types of storage.
const (
	StorageRBD    = "rbd"
	StorageCephFS = "cephfs"
	StoragePBS    = "pbs"
	StorageNFS    = "nfs"
	StorageDir    = "dir"
)

// Storage is one entry of storage.cfg.
type Storage struct {
	// Name of the storage in Proxmox VE.
	ID string `yaml:"id" need:"yes" form:"storage"`
	// Type of the storage. It cannot be changed later.
	Type string `yaml:"type" need:"yes" enum:"rbd,cephfs,pbs,nfs,dir"`
	// Content types: images, rootdir, iso, vztmpl, backup, snippets, import; since Proxmox VE 9.3 also vm-vol, vm-state
	// and ct-vol. The default depends on the type: rbd has images and rootdir; cephfs has backup, iso and vztmpl; pbs has backup.
	Content []string `yaml:"content" form:"word"`
	// Nodes that use the storage. Default: all nodes.
	Nodes []string `yaml:"nodes" form:"host"`

	// For rbd: the Ceph pool, with its name in ceph.pools.
	Pool string `yaml:"pool" form:"word"`
	// For rbd: use the RBD driver of the kernel.
	KRBD bool `yaml:"krbd"`
	// For cephfs: the CephFS file system.
	Filesystem string `yaml:"filesystem" form:"id"`

	// For pbs and nfs: the server.
	Server string `yaml:"server" form:"server"`
	// For pbs: the datastore.
	Datastore string `yaml:"datastore" form:"word"`
	// For pbs: the namespace.
	Namespace string `yaml:"namespace" form:"namespace"`
	// For pbs: USER@REALM or USER@REALM!TOKEN.
	Username string `yaml:"username" form:"account"`
	// For pbs: the password, or the secret of the token.
	Password Secret `yaml:"password"`
	// For pbs: the SHA-256 fingerprint of the certificate, AA:BB:….
	Fingerprint string `yaml:"fingerprint" form:"certificate"`
	// For nfs: the exported path, for example /srv/nfs.
	Export string `yaml:"export" form:"export"`
	// For nfs: mount options.
	Options string `yaml:"options" form:"mount"`
	// For dir: the directory.
	Path string `yaml:"path" form:"path"`
	// For dir: all nodes see the same files in this directory.
	Shared bool `yaml:"shared"`
	// Which backups to keep on this storage.
	Prune Prune `yaml:"prune"`
}

// Prune is the number of backups to keep. Without any value, all backups are kept.
type Prune struct {
	// Keep this number of the newest backups.
	Last int `yaml:"last" min:"0"`
	// Keep the last backup of each hour, for this number of hours.
	Hourly int `yaml:"hourly" min:"0"`
	// Keep the last backup of each day, for this number of days.
	Daily int `yaml:"daily" min:"0"`
	// Keep the last backup of each week, for this number of weeks.
	Weekly int `yaml:"weekly" min:"0"`
	// Keep the last backup of each month, for this number of months.
	Monthly int `yaml:"monthly" min:"0"`
	// Keep the last backup of each year, for this number of years.
	Yearly int `yaml:"yearly" min:"0"`
}

// Properties returns the fields by their names in Proxmox VE.
func (p *Prune) Properties() map[string]*int {
	return map[string]*int{
		"keep-last": &p.Last, "keep-hourly": &p.Hourly, "keep-daily": &p.Daily, "keep-weekly": &p.Weekly, "keep-monthly": &p.Monthly, "keep-yearly": &p.Yearly,
	}
}
