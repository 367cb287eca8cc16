// Package sites describes three ordinary clusters, which are as untidy as those of users. Nothing in them is broken, so they must get no
// message. The package has only facts: the tests build their simulations from them.
package sites

import (
	"net/netip"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Sizes in bytes.
const (
	GiB = 1 << 30
	TiB = 1 << 40
)

// All returns the clusters.
func All() []Site { return []Site{MiniPCs(), OldServers(), Company()} }

// A Site is a cluster.
type Site struct {
	Name     string
	Version  string // of Proxmox VE
	Nodes    []Node // pve1, pve2, …
	Networks []Network
	Storages []Storage
	Guests   []Guest
	Jobs     []BackupJob
	Files    map[string]string // further ones below /etc/pve
	QDevice  string            // address of its server; "" without a quorum device
	Firewall bool              // it drops pings, and allows the ports of Proxmox VE, Ceph and the exporter
	BootTime time.Duration
	// OSDLatency is that of the fastest OSD in milliseconds. The slowest has three times as much.
	OSDLatency Range
}

// A Range is a value of an idle node, and of one that makes a backup.
type Range struct{ Idle, Busy float64 }

// A Node is a machine.
type Node struct {
	CPU     CPU
	Memory  int64
	Celsius Range // of the CPU
	Disks   []Disk
	PCI     map[string]string // VENDOR:DEVICE by address
	USB     map[string]string // VENDOR:PRODUCT by port
	Paths   []string          // of devices, directories and ISO images that guests use
}

// A Disk is a physical disk.
type Disk struct {
	Device, Model string
	Size          int64
	OSD           bool
	Fails         bool // by the verdict of SMART
	Reallocated   int  // sectors, for years
	PercentUsed   int  // of the life of an NVMe disk
	Celsius       Range
}

// A Network is the same on all nodes.
type Network struct {
	Uses   []string // corosync0, corosync1, ceph-public, ceph-cluster, migration
	Prefix netip.Prefix
	Bridge string // "" if the address is on the port or the bond
	Bond   string // "" for a single port
	Mode   string // of the bond. LACP has its default rate, which is slow.
	Ports  []string
	Speed  int64 // in Mbit/s
	MTU    int
	RTT    Range // in milliseconds
}

// A Storage is an entry of storage.cfg. One that is not shared has the same size on each node.
type Storage struct {
	ID, Type, Content string
	Size              int64
	Used              float64 // share, at the start
	Growth            float64 // share, in a day
	// Garbage is the share that each night's backups add, until the weekly garbage collection frees it.
	Garbage float64
}

// Shared reports whether all nodes see the same data.
func (s Storage) Shared() bool { return s.Type == "rbd" || s.Type == "nfs" || s.Type == "pbs" }

// A Guest is a VM or a container.
type Guest struct {
	pve.GuestID
	Node       int    // index in Site.Nodes
	Config     string // its file
	Used       int64  // memory
	HA         bool
	Off        bool
	Fixed      bool // it cannot migrate, so it stops for a reboot of its node
	Replicated bool // to the other node, every 15 minutes
}

// A BackupJob is an entry of jobs.cfg.
type BackupJob struct {
	ID, Schedule, Storage, Mode string
	VMIDs                       []int         // nil for all guests
	Each                        time.Duration // that a guest takes
}
