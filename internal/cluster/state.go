// Package cluster gives one answer to each question about a whole cluster: which node has quorum (Find), what is wrong
// (State.Verdict), whether an operation may start (State.Obstacles), and whether the cluster survives the loss of a node
// (State.Losses). No other package has a threshold for one moment; the alert rules judge time.
//
// A State is plain data. Commands fill it from the API of Proxmox VE, the exporter fills it from its metrics, and both add what the
// pager reports. So `quorate status`, the status page, the metrics and the checks of all commands agree. The package does no I/O.
package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A State is a cluster at one moment, as one node sees it. A part that could not be read is nil.
type State struct {
	At     time.Time
	Name   string // of the cluster, "" if it is unknown or if the node is not in a cluster
	Reader string // node that the state comes from, "" if no node with quorum answers

	Quorate  *bool // of Reader
	Votes    *pve.Votes
	Nodes    []Node
	HA       *pve.HA
	Guests   []pve.Guest // ordered by VMID; empty, not nil, in a cluster without guests
	Ceph     *Ceph
	Pager    *Pager        // also nil if the cluster has none
	Failover *pve.Failover // what guests need, and what nodes have

	Storages   []Storage
	Agents     []pve.HALRM // the last status of the HA agents, also without quorum; only the exporter has it
	Down       []string    // systemd units of Reader that do not answer: corosync, pve-cluster
	Answers    []Answer    // of the nodes themselves; the exporter reads only from its own node
	Links      []Link      // corosync links of Reader that are down
	Halted     []HaltedVM  // the exporter only knows those on Reader, as of Crashed and Disks
	Crashed    []pve.Guest // see AddCrashed
	LocalPools []LocalPool
	Disks      []Disk
	Networks   []Network
	BadPorts   []BadPort
	LastSeen   []LastSeen                  // of guests whose node reports nothing
	Locking    map[string]pve.LockingTasks // by node, as far as they are known
	Shutdown   time.Time                   // of a `quorate shutdown` after which the guests have not been started; else zero
	Unread     map[Part]error              // why parts could not be read

	// The tracker of the exporter knows these.
	Absences    []Absence
	RingChanged time.Time  // when a node last joined or left
	Ended       []GuestEnd // of guests that do not start at boot
	Missing     []GuestEnd // of guests that have to run

	Boots         []Boot // the exporter only knows that of Reader, as of GuestFailures
	GuestFailures []GuestFailure

	Probes map[Link]LinkProbes // of the corosync links of Reader; only the exporter has them

	Migrations []migration.Progress // only the views read them

	// Only `quorate status` reads these.
	Undelivered []Undelivered
	Growth      Growth
	Unchecked   []string // failed reads of disks, local pools and growth, whose risks are then unknown
	Blind       []BlindExporter

	trustsOfflineOSDs bool
	lastStarts        map[int]time.Time // of Crashed, by VMID
}

// A BlindExporter is an exporter that should report something about its node, and does not.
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

type Node struct {
	Name       string `json:"name"`
	Online     bool   `json:"online"`       // for corosync and for the cluster file system
	HA         string `json:"ha,omitempty"` // state in the HA manager, "" if HA was never used
	Uptime     int64  `json:"uptimeSeconds"`
	Memory     int64  `json:"memoryBytes"` // 0 if the node is offline
	MemoryUsed int64  `json:"memoryUsedBytes"`
	RootSize   int64  `json:"rootBytes,omitempty"` // of the root file system
	RootUsed   int64  `json:"rootUsedBytes,omitempty"`
	CPUs       int    `json:"cpus,omitempty"` // threads
	Guests     int    `json:"guests"`
	Running    int    `json:"runningGuests"`
	// Silent is true if the node is online, but Proxmox VE has had no values of it for five minutes: pvestatd hangs there.
	Silent bool `json:"silent,omitempty"`
}

// An Answer is what a node reports about itself.
type Answer struct {
	Node    string   `json:"node"`
	API     bool     `json:"api"`             // its API answers
	SSH     bool     `json:"ssh,omitempty"`   // tried only if the API does not answer
	Error   string   `json:"error,omitempty"` // of the API
	Quorate *bool    `json:"quorate,omitempty"`
	Reaches []string `json:"hears,omitempty"`         // nodes that it reaches
	Guests  *int     `json:"runningGuests,omitempty"` // on it, read only without quorum
	Cluster string   `json:"-"`                       // name of its cluster, "" if it is in none
}

type Link struct{ Peer, Number string }

// LinkProbes are the probes of a Link in the last minute.
type LinkProbes struct {
	Sent, Lost int
	RTT        time.Duration // median of those that were answered
}

type Ceph struct {
	Absent bool `json:"-"` // Ceph is not installed, or has no monitors yet
	Silent bool `json:"-"` // no monitor with quorum answers, so nothing else is known
	// LastAnswer is the state shortly before Ceph fell Silent. Only the exporter has it.
	LastAnswer *Ceph `json:"-"`

	Health       string   `json:"health"` // HEALTH_OK, HEALTH_WARN or HEALTH_ERR
	Checks       []Check  `json:"checks,omitempty"`
	Quorum       []string `json:"monitorsInQuorum"`
	Monitors     int      `json:"monitors"`
	Num          int      `json:"osds"`
	Up           int      `json:"osdsUp"`
	In           int      `json:"osdsIn"`
	PGs          int      `json:"pgs"`
	Unclean      int      `json:"pgsNotClean"`           // not active and clean
	Inactive     int      `json:"pgsInactive,omitempty"` // not active, or stale; without UnknownPGs
	Peering      int      `json:"-"`                     // of Inactive: about to become active
	UnknownPGs   int      `json:"pgsUnknown,omitempty"`
	Degraded     int      `json:"pgsDegraded,omitempty"` // with too few copies
	NoPGs        bool     `json:"-"`                     // the manager does not answer, so the numbers of placement groups are missing
	States       []string `json:"pgStatesNotClean,omitempty"`
	ToRecover    int      `json:"objectCopiesToRecover,omitempty"` // missing, or not on the OSDs that CRUSH selects
	RecoveryRate float64  `json:"objectsRecoveredPerSecond,omitempty"`
	Flags        []string `json:"flags,omitempty"` // of the OSD map: noout, norebalance, …

	GroupFlags       []cephhealth.GroupFlag `json:"-"`
	GroupFlagsUnread bool                   `json:"-"` // Ceph reports that there are some, but GroupFlags may lack them

	Node     string     `json:"-"` // that was asked; not every node needs to have Ceph's programs
	MonNodes []string   `json:"-"` // nodes with a monitor in quorum
	MonsDown []Monitor  `json:"-"` // not in quorum
	OSDs     []pve.OSD  `json:"-"`
	Pools    []pve.Pool `json:"-"` // nil if they were not read
	// Needed is true for a node if placement groups would go offline without its OSDs. Unsure says why it is unknown for a
	// node that is missing.
	Needed map[string]bool `json:"-"`
	Unsure string          `json:"-"`

	Layout   *crush.Layout `json:"-"`                  // nil if it was not read; the exporter knows only Rebuilds
	Rebuilds []Rebuild     `json:"rebuilds,omitempty"` // see WorstRebuilds
}

// A Check is a health check of Ceph that is raised.
type Check struct {
	Code    string `json:"code"`
	Message string `json:"summary"`
	Muted   bool   `json:"muted,omitempty"`
	Error   bool   `json:"error,omitempty"` // its severity is HEALTH_ERR
}

// A Monitor is a monitor of Ceph.
type Monitor struct{ Name, Node string }

// CountPGs counts placement groups that are in a state such as active+undersized+degraded.
func (c *Ceph) CountPGs(state string, n int) {
	has := func(flags ...string) bool {
		return slices.ContainsFunc(strings.Split(state, "+"), func(flag string) bool { return slices.Contains(flags, flag) })
	}
	switch {
	case has("unknown"):
		c.UnknownPGs += n
	case has("stale"):
		c.Inactive += n
	case has("active"):
	case has("peering", "activating", "creating"):
		c.Inactive += n
		c.Peering += n
	default:
		c.Inactive += n
	}
	if has("degraded", "undersized") {
		c.Degraded += n
	}
}

// SetOSDs adds the OSDs, and counts them.
func (c *Ceph) SetOSDs(all []pve.OSD) {
	c.OSDs, c.Num = all, len(all)
	for _, o := range all {
		if o.Up {
			c.Up++
		}
		if o.In {
			c.In++
		}
	}
}

// Runs reports whether there is a Ceph that answers.
func (c *Ceph) Runs() bool { return c != nil && !c.Absent && !c.Silent }

// UpOSDs are the OSDs of a node that are up.
func (c *Ceph) UpOSDs(node string) (ids []int) {
	if c.Runs() {
		for _, o := range c.OSDs {
			if o.Node == node && o.Up {
				ids = append(ids, o.ID)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// Accept returns the state in which some health checks of Ceph are muted.
func (s State) Accept(codes []string) State {
	if s.Ceph == nil {
		return s
	}
	ceph := *s.Ceph
	ceph.Checks = slices.Clone(ceph.Checks)
	for i, k := range ceph.Checks {
		ceph.Checks[i].Muted = k.Muted || slices.Contains(codes, k.Code)
	}
	s.Ceph = &ceph
	return s
}

// SetGuests adds the guests, and counts those of each node.
func (s *State) SetGuests(all []pve.Guest) {
	s.Guests = append([]pve.Guest{}, all...)
	slices.SortFunc(s.Guests, func(a, b pve.Guest) int { return a.VMID - b.VMID })
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.Running = 0
		for _, g := range all {
			if g.Node != n.Name {
				continue
			}
			n.Guests++
			if g.IsOn() {
				n.Running++
			}
		}
	}
}

// HasQuorum reports whether the state was read from a node with quorum.
func (s State) HasQuorum() bool { return s.Quorate != nil && *s.Quorate }

func (s State) Node(name string) (Node, bool) {
	return find(s.Nodes, func(n Node) bool { return n.Name == name })
}

func (s State) silentNode() (Node, bool) {
	return find(s.Nodes, func(n Node) bool { return n.Silent })
}

func (s State) NodeNames() (names []string) {
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	return names
}

func (s State) Guest(vmid int) (pve.Guest, bool) {
	if i, found := s.guestIndex(vmid); found {
		return s.Guests[i], true
	}
	return find(s.Guests, func(g pve.Guest) bool { return g.VMID == vmid }) // a caller may have changed the order
}

func find[T any](all []T, is func(T) bool) (found T, ok bool) {
	i := slices.IndexFunc(all, is)
	if i < 0 {
		return found, false
	}
	return all[i], true
}

// UnderHA reports whether the HA manager decides where a guest runs.
func (s State) UnderHA(g pve.Guest) bool {
	v, ok := s.HA.Service(g.SID())
	return ok && v.Requested != pve.HARequestIgnored
}

// AddCrashed adds a guest to Crashed if it starts at boot, but does not run although no task has stopped it since its last start.
// The alert GuestDown has these conditions too, but does not need to know the last start.
func (s *State) AddCrashed(g pve.Guest, onBoot bool, started, stopped time.Time) {
	const settled = 3 * time.Minute // until then, Proxmox VE may still show the old status
	if s.IsOff(g) && onBoot && started.After(stopped) && s.At.Sub(started) > settled {
		s.Crashed = append(s.Crashed, g)
		if s.lastStarts == nil {
			s.lastStarts = map[int]time.Time{}
		}
		s.lastStarts[g.VMID] = started
	}
}

// Unreachable reports whether a node answers neither its API nor SSH. More requests to it would only take time.
func (s State) Unreachable(node string) bool {
	return slices.ContainsFunc(s.Answers, func(a Answer) bool { return a.Node == node && !a.API && !a.SSH })
}

// Answering are the online nodes that are not Unreachable.
func (s State) Answering() (names []string) {
	for _, n := range s.Nodes {
		if n.Online && !s.Unreachable(n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}

// guestStartupPeriod is the time after a boot in which all guests of a node have started.
const guestStartupPeriod = 15 * time.Minute

func (n Node) uptime() time.Duration { return time.Duration(n.Uptime) * time.Second }

// IsOff reports whether a guest does not run, and HA, a lock, a recent boot of its node or the tag no-alert do not explain it.
func (s State) IsOff(g pve.Guest) bool {
	if !g.IsOff() || g.Template || s.hasReasonForLock(g) {
		return false
	}

	n, _ := s.Node(g.Node)
	nodeIsReady := n.Online && !s.Unreachable(g.Node) && n.uptime() > guestStartupPeriod
	if !nodeIsReady {
		return false
	}

	isWithoutHA := s.HA != nil && !s.UnderHA(g)
	return isWithoutHA && !hasNoAlertTag(g)
}

// Running are the guests that are on, see pve.Guest.IsOn.
func (s State) Running(node string) (out []pve.Guest) {
	for _, g := range s.Guests {
		if g.Node == node && g.IsOn() {
			out = append(out, g)
		}
	}
	return out
}

// HAGuests are the guests on a node that the HA manager keeps running.
func (s State) HAGuests(node string) []pve.Guest {
	if s.HA == nil {
		return nil
	}
	started := map[string]bool{}
	for _, v := range s.HA.Services {
		started[v.SID] = v.Requested == pve.HARequestStarted
	}
	return slices.DeleteFunc(s.Running(node), func(g pve.Guest) bool { return !started[g.SID()] })
}

// Usable reports whether guests can be moved to the node.
func (n Node) Usable() bool {
	haAllowsGuests := n.HA == "" || n.HA == pve.HANodeOnline
	return n.Online && haAllowsGuests
}

// Room is the memory in bytes that a node has for more guests.
func (s State) Room(n Node) int64 { return s.freeMemoryByNode()[n.Name] }

// freeMemoryByNode is the Room of each node.
func (s State) freeMemoryByNode() map[string]int64 {
	promised, osds := map[string]int64{}, map[string]int{}
	for _, g := range s.Guests {
		if g.IsOn() {
			promised[g.Node] += g.MemoryNeeded()
			if g.MemoryNeeded() == 0 { // unknown, so it may use all
				n, _ := s.Node(g.Node)
				promised[g.Node] += n.Memory
			}
		}
	}

	if s.Ceph.Runs() {
		for _, o := range s.Ceph.OSDs {
			osds[o.Node]++
		}
	}

	rooms := map[string]int64{}
	for _, n := range s.Nodes {
		rooms[n.Name] = pve.FreeMemory(n.Memory, n.MemoryUsed, promised[n.Name], osds[n.Name])
	}
	return rooms
}

// Homeless are the guests for which no node has enough memory, if all of them move to nodes other than except.
func (s State) Homeless(guests []pve.Guest, except string) []pve.Guest {
	free := s.freeMemoryByNode()
	for _, n := range s.Nodes {
		if n.Name == except || !n.Usable() {
			delete(free, n.Name)
		}
	}
	_, left := pve.Place(guests, free)
	return left
}

// Found are the answers of nodes to Find.
type Found struct {
	Quorate pve.Members   // of the first node with quorum; its Node is "" if there is none
	Without []pve.Members // of nodes without quorum
	Others  []pve.Members // of nodes in another cluster, or in none
	Failed  []error       // of nodes that did not answer
}

// Find reads the members that nodes see, until one node is in the cluster and has quorum. Only such a node has current
// values, and accepts changes. Without a cluster name, any cluster counts.
func Find(ctx context.Context, cluster string, nodes []string, read func(context.Context, string) (pve.Members, error)) (f Found) {
	for _, n := range nodes {
		m, err := read(ctx, n)
		m.Node = n
		isOtherCluster := cluster != "" && m.Name != cluster
		switch {
		case err != nil:
			f.Failed = append(f.Failed, err)
		case m.Name == "" || isOtherCluster:
			f.Others = append(f.Others, m)
		case !m.Quorate:
			f.Without = append(f.Without, m)
		default:
			f.Quorate = m
			return f
		}
		if ctx.Err() != nil {
			return f
		}
	}
	return f
}
