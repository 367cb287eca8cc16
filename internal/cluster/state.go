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
	Name   string // of the cluster; "" if it is unknown, or if the node is not in a cluster
	Reader string // the node from which the state was read; "" if no node with quorum answers

	Quorate  *bool // whether Reader has quorum
	Votes    *pve.Votes
	Nodes    []Node
	HA       *pve.HA
	Guests   []pve.Guest // ordered by VMID; empty, not nil, in a cluster without guests
	Ceph     *Ceph
	Pager    *Pager        // also nil if the cluster has no pager
	Failover *pve.Failover // for the forecast: what each guest needs to start, and what each node provides

	Storages []Storage
	Agents   []pve.HALRM // the last status of each HA agent (LRM), also without quorum; only in the exporter
	Down     []string    // systemd units of Reader that do not answer: corosync, pve-cluster
	Answers  []Answer    // what each node reports about itself; nil in the exporter, which reads only its own node
	Links    []Link      // corosync links of Reader that are down
	// In the exporter, Halted, Crashed and Disks cover only the node Reader.
	Halted     []HaltedVM
	Crashed    []pve.Guest // see AddCrashed
	LocalPools []LocalPool
	RootUse    map[string]float64 // the used share of the root file system as in df, by node
	Disks      []Disk
	Networks   []Network
	BadPorts   []BadPort
	LastSeen   []LastSeen                  // the last known name and status of guests, for when their node reports nothing
	Locking    map[string]pve.LockingTasks // the running tasks that can lock a guest, by node; no entry if they are unknown
	Shutdown   time.Time                   // when `quorate shutdown` began; zero once the guests have been started again
	Unread     map[Part]error              // why parts could not be read

	// The next fields come from the exporter's memory of faults (faults.Tracker).
	Absences    []Absence
	RingChanged time.Time  // when a node last joined or left the corosync ring
	Ended       []GuestEnd // guests without "Start at boot" that have stopped without a task
	Missing     []GuestEnd // guests with "Start at boot" that are off, although no task has stopped them

	// Continuity has what happened to each node since it was last online. Only an exporter sets it.
	Continuity map[string]Continuity

	Boots         []Boot // in the exporter, Boots and GuestFailures cover only the node Reader
	GuestFailures []GuestFailure
	// LostWith has the lost node of each HA guest that has not run since that loss, by SID. Only an exporter sets it.
	LostWith map[string]string

	Probes map[Link]LinkProbes // of the corosync links of Reader; only the exporter has them

	Migrations []migration.Progress // filled only for `quorate status`, the status page and messages

	// Only `quorate status` fills the next fields.
	Undelivered []Undelivered
	Growth      Growth
	Unchecked   []string // the disks, local pools, growth and receivers that could not be read, so that their risks are unknown
	FailedRoots []string // nodes whose root file system is read-only or has errors
	Blind       []BlindExporter

	// IgnoresRunningMachines is set if no VM moves, or if the other nodes get updates first. Their QEMU may be newer by then.
	IgnoresRunningMachines bool

	trustsOfflineOSDs bool
	lastStarts        map[int]time.Time // when each guest in Crashed was last started, by VMID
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

// A Node is a node of the cluster.
type Node struct {
	Name       string `json:"name"`
	Online     bool   `json:"online"`       // in corosync and in the cluster file system
	HA         string `json:"ha,omitempty"` // state in the HA manager, "" if HA was never used
	Uptime     int64  `json:"uptimeSeconds"`
	Memory     int64  `json:"memoryBytes"` // 0 if the node is offline
	MemoryUsed int64  `json:"memoryUsedBytes"`
	RootSize   int64  `json:"rootBytes,omitempty"` // of the root file system
	RootUsed   int64  `json:"rootUsedBytes,omitempty"`
	CPUs       int    `json:"cpus,omitempty"` // threads
	Guests     int    `json:"guests"`
	Running    int    `json:"runningGuests"` // guests with a process, also paused ones; see State.GuestsOnNode
	// Silent is true if the node is online, but Proxmox VE has had no values of it for five minutes: pvestatd hangs there.
	Silent bool `json:"silent,omitempty"`
	// OnlyInCorosync is true if the node is not online, but a member of corosync: it runs and votes, and its pve-cluster does not work.
	OnlyInCorosync bool `json:"onlyInCorosync,omitempty"`
}

// An Answer is what a node reports about itself.
type Answer struct {
	Node    string   `json:"node"`
	API     bool     `json:"api"`             // its API answers
	SSH     bool     `json:"ssh,omitempty"`   // SSH works; tried only if the API does not answer
	Error   string   `json:"error,omitempty"` // of the API
	Quorate *bool    `json:"quorate,omitempty"`
	Reaches []string `json:"hears,omitempty"`         // the nodes that it sees as online
	Guests  *int     `json:"runningGuests,omitempty"` // running guests on the node; read only if no node has quorum
	Cluster string   `json:"-"`                       // name of its cluster, "" if it is in none
}

// A Link is a corosync link from Reader to the node Peer. Number is its link number in corosync.conf.
type Link struct{ Peer, Number string }

// LinkProbes summarizes the probes that the exporter has sent over a Link in the last minute.
type LinkProbes struct {
	Sent, Lost int
	RTT        time.Duration // median of the answered probes
}

// Ceph is the state of the Ceph cluster.
type Ceph struct {
	Absent bool `json:"-"` // Ceph is not installed, or has no monitors yet
	Silent bool `json:"-"` // no monitor with quorum answers, so nothing else is known
	// LastAnswer is set if Ceph is Silent and has answered a short time ago. It is the state from that answer. Only the exporter sets it.
	LastAnswer *Ceph     `json:"-"`
	AnsweredAt time.Time `json:"-"` // the time of LastAnswer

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
	Peering      int      `json:"-"`                     // the part of Inactive that is about to become active
	Stale        int      `json:"-"`                     // the part of Inactive that is stale, and was active in its last report
	UnknownPGs   int      `json:"pgsUnknown,omitempty"`
	Degraded     int      `json:"pgsDegraded,omitempty"` // with too few copies
	NoPGs        bool     `json:"-"`                     // the manager does not answer, so the numbers of placement groups are missing
	States       []string `json:"pgStatesNotClean,omitempty"`
	ToRecover    int      `json:"objectCopiesToRecover,omitempty"` // copies of objects that are missing or misplaced
	RecoveryRate float64  `json:"objectsRecoveredPerSecond,omitempty"`
	Flags        []string `json:"flags,omitempty"` // of the OSD map: noout, norebalance, …

	GroupFlags       []cephhealth.GroupFlag `json:"-"`
	GroupFlagsUnread bool                   `json:"-"` // Ceph reports flags on single OSDs or CRUSH buckets, but they could not be read

	Node     string     `json:"-"` // the node through which Ceph was read; not every node has Ceph installed
	MonNodes []string   `json:"-"` // nodes with a monitor in quorum
	MonsDown []Monitor  `json:"-"` // monitors that are not in quorum
	OSDs     []pve.OSD  `json:"-"`
	Pools    []pve.Pool `json:"-"` // nil if they were not read
	// Needed is true for a node if placement groups would go offline without its OSDs. A node has no entry if that is unknown, and Unsure
	// then says why.
	Needed map[string]bool `json:"-"`
	Unsure string          `json:"-"`

	Layout   *crush.Layout `json:"-"`                  // nil if it was not read; the exporter sets only Rebuilds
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

// CountPGs adds n placement groups to the counters for their state, such as active+undersized+degraded.
func (c *Ceph) CountPGs(state string, n int) {
	has := func(flags ...string) bool {
		return slices.ContainsFunc(strings.Split(state, "+"), func(flag string) bool { return slices.Contains(flags, flag) })
	}
	switch {
	case has("unknown"):
		c.UnknownPGs += n
	case has("stale") && has("active"): // its primary OSD has stopped, and the next one has not reported yet
		c.Inactive += n
		c.Stale += n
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

// Runs reports whether Ceph was read, is installed and answers. c may be nil.
func (c *Ceph) Runs() bool { return c != nil && !c.Absent && !c.Silent }

// UpOSDs returns the sorted IDs of the OSDs of a node that are up.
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

// Accept returns a copy of the state in which the Ceph health checks with these codes count as muted.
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

// Node returns the node with a name, and whether the cluster has it.
func (s State) Node(name string) (Node, bool) {
	return find(s.Nodes, func(n Node) bool { return n.Name == name })
}

// silentNode returns the first node that is online, but whose pvestatd reports nothing.
func (s State) silentNode() (Node, bool) {
	return find(s.Nodes, func(n Node) bool { return n.Silent })
}

// NodeNames returns the names of all nodes, also of those that are offline.
func (s State) NodeNames() (names []string) {
	for _, n := range s.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// Guest returns the guest with a VMID, and whether it exists.
func (s State) Guest(vmid int) (pve.Guest, bool) {
	if i, found := s.guestIndex(vmid); found {
		return s.Guests[i], true
	}
	// The binary search can miss the guest if a caller has changed the order of Guests.
	return find(s.Guests, func(g pve.Guest) bool { return g.VMID == vmid })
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

// AddCrashed adds a guest to Crashed if it has the option "Start at boot" and is off, although no task has stopped it since its last start.
// started and stopped are the times of its last start task and stop task. The alert GuestDown has the same conditions, but can also fire if
// the time of the last start is unknown.
func (s *State) AddCrashed(g pve.Guest, onBoot bool, started, stopped time.Time) {
	const settled = 3 * time.Minute // for this long after a start, Proxmox VE can still show the guest as stopped
	if s.IsOff(g) && onBoot && started.After(stopped) && s.At.Sub(started) > settled {
		s.Crashed = append(s.Crashed, g)
		if s.lastStarts == nil {
			s.lastStarts = map[int]time.Time{}
		}
		s.lastStarts[g.VMID] = started
	}
}

// Unreachable reports whether neither the API of a node nor SSH answers. Further requests to that node would only time out.
func (s State) Unreachable(node string) bool {
	return slices.ContainsFunc(s.Answers, func(a Answer) bool { return a.Node == node && !a.API && !a.SSH })
}

// Answering returns the names of the online nodes that are not Unreachable.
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

// IsOff reports whether a guest without HA is off without an explanation. These are explanations: the guest is a template, is hibernated,
// is locked by a running task or has the tag no-alert; or its node is offline, does not answer or has just booted.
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

// Running returns the guests of a node that have a process, also paused ones (see pve.Guest.IsOn).
func (s State) Running(node string) (out []pve.Guest) {
	for _, g := range s.Guests {
		if g.Node == node && g.IsOn() {
			out = append(out, g)
		}
	}
	return out
}

// HAGuests returns the running guests of a node whose requested HA state is "started".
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

// Room returns the memory in bytes that a node has for more guests.
func (s State) Room(n Node) int64 { return s.freeMemoryByNode()[n.Name] }

// freeMemoryByNode returns the memory in bytes that each node has for more guests.
func (s State) freeMemoryByNode() map[string]int64 {
	promised, osds := map[string]int64{}, map[string]int{}
	for _, g := range s.Guests {
		if g.IsOn() {
			promised[g.Node] += g.MemoryNeeded()
			if g.MemoryNeeded() == 0 { // the need is unknown, so assume that the guest takes the whole node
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

// Homeless distributes guests over the usable nodes other than except, and returns those for which no node has enough memory.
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

// Found is the result of Find: the answers of the nodes that it has asked.
type Found struct {
	Quorate pve.Members   // of the first node with quorum; its Node is "" if there is none
	Without []pve.Members // of nodes without quorum
	Others  []pve.Members // of nodes in another cluster, or in none
	Failed  []error       // of nodes that did not answer
}

// Find asks the nodes in turn which members they see, and stops at the first one that is in the cluster and has quorum. Only a node with
// quorum has current values and accepts changes. If cluster is "", a node of any cluster is accepted.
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
