package cluster

import (
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// A State is a cluster at one moment, as one node sees it. A part that could not be read is nil.
type State struct {
	At         time.Time
	Name       string // of the cluster; "" if it is unknown, or if the node is not in a cluster
	SourceNode string // the node from which the state was read; "" if no node with quorum answers
	Remote     bool   // the state is from an exporter that is not on a node: it has no SourceNode

	Quorate  *bool // whether SourceNode has quorum
	Votes    *pve.Votes
	Nodes    []Node
	HA       *pve.HA
	Guests   []pve.Guest // ordered by VMID; empty, not nil, in a cluster without guests
	Ceph     *Ceph
	Failover *pve.Failover // for the forecast: what each guest needs to start, and what each node provides

	Normal normal.Settings // see SetNormal; the checks of operations have none, and so excuse nothing

	// SetAlertState sets the next two fields. Read AlertState only to attach or show its alerts: its facts are merged into the state.
	AlertState *AlertState // also nil if the cluster has no pager
	Observed   Observed

	Storages []Storage
	Agents   []pve.HALRM // the last status of each HA agent (LRM), also without quorum; only in the exporter
	Down     []string    // systemd units of SourceNode that do not answer: corosync, pve-cluster
	Answers  []Answer    // what each node reports about itself; nil in the exporter, which reads only its own node
	Links    []Link      // corosync links of SourceNode that are down
	// In the exporter, Halted, Crashed and Disks cover only the node SourceNode.
	Halted     []HaltedVM
	Crashed    []pve.Guest // see AddCrashed
	LocalPools []LocalPool
	RootUse    map[string]float64 // the used share of the root file system as in df, by node
	Headroom   Headroom
	Disks      []Disk
	Networks   []Network
	BadPorts   []BadPort

	IsExporterOpen bool // other machines can read this exporter without a login, and its user has not chosen that

	LastSeen []LastSeen                  // the last known name and status of guests, for when their node reports nothing
	Locking  map[string]pve.LockingTasks // the running tasks that can lock a guest, by node; no entry if they are unknown
	Shutdown time.Time                   // when `quorate shutdown` began; zero once the guests have been started again
	Unread   map[Part]error              // why parts could not be read

	// The next fields come from the exporter's memory of faults (faults.Tracker). SetAlertState adds to Ended.
	Absences    []Absence
	RingChanged time.Time  // when a node last joined or left the corosync ring
	Ended       []GuestEnd // guests without "Start at boot" that have stopped without a task
	Missing     []GuestEnd // guests with "Start at boot" that are off, although no task has stopped them
	NotJoined   bool       // SourceNode has had no quorum or no pmxcfs since its boot, so no guest has started there

	// Continuity has what happened to each node since it was last online. It comes from the tracker and the pager.
	Continuity map[string]Continuity

	Boots         []Boot         // in the exporter, only that of the node SourceNode until SetAlertState adds the others
	GuestFailures []GuestFailure // in the exporter, only those of the node SourceNode; see AllGuestFailures
	// LostWith has the lost node of each HA guest that has not run since that loss, by SID. Only an exporter sets it.
	LostWith map[string]string

	Probes map[Link]LinkProbes // of the corosync links of SourceNode; only the exporter has them

	Migrations []migration.Progress // filled by a remote exporter, and for `quorate status`, the status page and messages

	// Only an exporter fills the next fields, for the nodes that it watches.
	FailedReplications []FailedReplication
	OverdueBackups     []OverdueBackup
	Inside             map[int]pve.VMInside // of each running VM, by VMID
	Stuck              []pve.StuckGuest
	ClockErrors        map[string]time.Duration // how far the clock of a node is from the others, in either direction
	Backups            Backups                  // those on a Proxmox Backup Server cover all nodes

	// Services has the recent states of some units, by unit and node. A unit has no entry if nothing asks for it.
	Services map[string]map[string]pve.ServiceState
	// FailedServices covers the nodes that the exporter watches. It also has the last known failures of a node that cannot be asked.
	FailedServices  []FailedService
	HangingRequests []HangingRequest // only of a remote exporter

	// Only a remote exporter fills the next fields.
	DisksOn      map[pve.GuestID][]string // the storages with disks of each guest whose configuration was read
	BadURLs      []string                 // why URLs of online nodes do not work, and what to do
	UnreadFacts  []UnreadFacts
	UnknownDisks []string  // the online nodes whose pools or disks have no recent values, as before their first read
	TokenExpiry  time.Time // zero if the API token does not expire
	FailedTasks  []FailedTask
	Undecided    []int // the VMIDs of guests that are off, and of which the tracker of faults cannot say that they may be

	QuorumAt   time.Time   // when a node last answered with quorum; zero if that is unknown
	LastAnswer *LastAnswer // set only while no node is read, and if one was before
	// AccessFault is one of pve.FaultsOfClient, if that is why no node is read. The cluster may work then.
	AccessFault pve.AccessFault

	// Only `quorate status` fills the next fields.
	Undelivered []Undelivered
	Growth      Growth
	Unchecked   []string // the disks, local pools, growth and receivers that could not be read, so that their risks are unknown
	FailedRoots []string // nodes whose root file system is read-only or has errors
	Blind       []BlindExporter

	// IgnoresRunningMachines is set if no VM moves, or if the other nodes get updates first. Their QEMU may be newer by then.
	IgnoresRunningMachines bool

	// TrustsOfflineOSDs makes the forecast assume that an OSD works if Ceph shows it as up, even if its node is offline.
	TrustsOfflineOSDs bool

	lastStarts map[int]time.Time // when each guest in Crashed was last started, by VMID
}

// A FailedTask is a backup that has not been made up for, or a migration of the last minutes that has failed.
type FailedTask struct {
	Code  Code // BackupFailed or HAMigrationFailed
	Node  string
	Guest string // of a migration, such as vm:100
}

// A FailedReplication is a replication job that fails, or is behind its schedule.
type FailedReplication struct {
	Job      string // VMID-NUMBER
	VMID     int
	Target   string
	Failures int       // in a row
	LastSync time.Time // zero if there was none
}

// An OverdueBackup is a running guest that the scheduled jobs have not saved to a storage.
type OverdueBackup struct {
	Guest   pve.GuestID
	Storage string
}

// A BlindExporter is an exporter that fails to report a part of its node, such as its disks. What names the part, and Why the error.
type BlindExporter struct{ Node, What, Why string }

// An Undelivered is a receiver to which the pager of a node cannot send alerts.
type Undelivered struct{ Node, To string }

// A Part is a part of the state that can be unreadable on its own.
type Part string

// The parts, as messages name them.
const (
	PartQuorum   Part = "quorum"
	PartVotes    Part = "votes"
	PartNodes    Part = "nodes and guests"
	PartHA       Part = "the HA manager"
	PartCeph     Part = "Ceph"
	PartStopped  Part = "why guests are off"
	PartFailover Part = "the configuration of the HA guests"
	PartPager    Part = "the alerts of the pager"
	PartAlerts   Part = "the alerts" // of the user's own Prometheus
)

// HasQuorum reports whether the state was read from a node with quorum.
func (s State) HasQuorum() bool { return s.Quorate != nil && *s.Quorate }

// Watches reports whether the exporter that has read the state judges the guests and storages of a node. An exporter on a node does so
// only for its own. A remote one does so for all.
func (s State) Watches(node string) bool { return s.Remote || node == s.SourceNode }

// UnreadProblems returns the problem that a part of the state could not be read, as a list with one element.
func (s State) UnreadProblems(p Part) []Problem {
	text := string(p)
	if err := s.Unread[p]; err != nil {
		text += ": " + err.Error()
	}
	return []Problem{{Code: NotRead, Severity: Unknown, Subject: string(p), Text: text}}
}
