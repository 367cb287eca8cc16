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

	// The change of what guests need.
	Storage *StorageChange
	Cards   []CardChange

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
}

// A PoolChange is a pool as it is now, and the one setting that grows or changes.
type PoolChange struct {
	Now           pve.Pool
	Size, MinSize int
	Placement     crush.Placement
}

// A StorageChange is a storage before and after a change.
type StorageChange struct{ Now, To pve.Storage }

// A CardChange is a network card of a VM that is added or changed.
type CardChange struct {
	VMID   int
	Name   string // net0
	Bridge string // "" if it stays
	IsNew  bool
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
)

// An Impact is what a change does to one guest, or to its backups.
type Impact struct {
	Kind    ImpactKind `json:"kind"`
	Guest   string     `json:"guest"`             // vm:100
	Text    string     `json:"text"`              // a sentence that names the guest
	Backups []string   `json:"backups,omitempty"` // for LosesBackups: the volumes
}

// isAmong returns whether a list has an impact of the same kind on the same guest, and names each backup that is lost.
func (i Impact) isAmong(all []Impact) bool {
	found := false
	var named []string
	for _, other := range all {
		if other.Kind == i.Kind && other.Guest == i.Guest {
			found = true
			named = append(named, other.Backups...)
		}
	}
	return found && !slices.ContainsFunc(i.Backups, func(volume string) bool { return !slices.Contains(named, volume) })
}
