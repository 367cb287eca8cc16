package engine

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// An Effect says what a change can do to a cluster that is in use. A step only declares it, and Options.Gate judges it. On such a cluster,
// a change with an Effect is made only if it was in the confirmed plan. An empty Effect asks for no more than that.
type Effect struct {
	CutsOff        bool // the node of the change can lose its networks for some minutes
	NeedsCleanCeph bool // data moves, or a pool needs more copies to work

	// The change of Ceph.
	Rack string // the node of the change moves into this rack
	Pool *PoolChange
	OSD  *NewOSD // on the node of the change

	// The change of what guests need.
	Storage *StorageChange
	Guest   *GuestChange
	Disk    *DiskGrowth

	// The object as it is after the change.
	HAResource *pve.HAResource
	HAGroup    *pve.HAGroup
	HARule     *pve.HARule
	Job        *pve.BackupJob

	// Bridges are the bridges that the node of the change has afterwards. A later change can connect a guest to them.
	Bridges []string

	// ReliesOn names other steps. A run with Options.Target or Options.Nodes must not leave out what they refuse, nor the changes of those
	// that come earlier.
	ReliesOn []string

	// Differences has the settings that the change gives an object of Proxmox VE. A change is confirmed if the plan had each of them.
	Differences []pve.Difference
}

// A PoolChange is a pool as it is now, and the one setting that grows or changes.
type PoolChange struct {
	Now           pve.Pool
	Size, MinSize int
	Placement     crush.Placement
}

// A NewOSD is a disk that becomes one or more OSDs.
type NewOSD struct {
	Class string // the device class in the cluster file; "" if Ceph detects it
	Disk  pve.Disk
}

// A StorageChange is a storage before and after a change. Now is the zero value for a new storage.
type StorageChange struct{ Now, To pve.Storage }

// A GuestChange is a VM on the node of the change, before and after it. Now is the zero value for a new VM.
type GuestChange struct {
	VMID    int
	Now, To pve.VM
}

// ChangedCards returns the sorted names of the network cards that the change adds or edits, such as net0.
func (c GuestChange) ChangedCards() (names []string) {
	for name := range c.To.Cards() {
		if c.To.Rest[name] != c.Now.Rest[name] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// A DiskGrowth is a disk of a VM that gets a new size.
type DiskGrowth struct {
	VMID    int
	Storage string
	Size    int64 // bytes
}

// An ImpactKind says what happens to a guest or to its backups.
type ImpactKind string

const (
	Moves        ImpactKind = "move"
	Restarts     ImpactKind = "restart"
	Stops        ImpactKind = "stop"
	Starts       ImpactKind = "start"
	Hangs        ImpactKind = "hang"
	LosesNetwork ImpactKind = "network"
	CannotStart  ImpactKind = "cannot-start"
	LosesBackups ImpactKind = "backups-deleted"
	NoBackup     ImpactKind = "no-backup"
	NoFailover   ImpactKind = "no-failover"
	RarerBackups ImpactKind = "rarer-backups"
	OtherDevices ImpactKind = "other-devices"
)

// An Impact is what a change does to one guest, or to its backups.
type Impact struct {
	Kind    ImpactKind `json:"kind"`
	Guest   string     `json:"guest"`             // vm:100
	Text    string     `json:"text"`              // a sentence that names the guest
	Backups []string   `json:"backups,omitempty"` // for LosesBackups: the volumes
}

// namedImpacts has the impacts that a plan has named. A key without a volume stands for the impact itself.
type namedImpacts map[namedImpact]bool

type namedImpact struct {
	kind          ImpactKind
	guest, volume string
}

func impactsOf(changes ...Change) namedImpacts {
	named := namedImpacts{}
	for _, c := range changes {
		for _, i := range c.Impacts {
			named[namedImpact{kind: i.Kind, guest: i.Guest}] = true
			for _, volume := range i.Backups {
				named[namedImpact{i.Kind, i.Guest, volume}] = true
			}
		}
	}
	return named
}

// lacks returns whether no impact of the same kind on the same guest was named, or not each backup that is lost.
func (n namedImpacts) lacks(i Impact) bool {
	isUnnamed := func(volume string) bool { return !n[namedImpact{i.Kind, i.Guest, volume}] }
	return isUnnamed("") || slices.ContainsFunc(i.Backups, isUnnamed)
}
