package faults

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
)

// A Tracker remembers the faults that the exporter of one node has seen. It is safe for concurrent use.
type Tracker struct {
	mu      sync.Mutex
	memory  memory
	changes uint64 // counts the changes of memory
	unsaved bool

	ring        corosync.Snapshot // the last snapshot that was read
	ringAt      time.Time
	ownReadAt   time.Time // time of the last reading that had the guests of this node
	newRingAt   time.Time
	tokenLostAt time.Time                     // when a sign of a lost token was last seen
	stalledAt   time.Time                     // when the last token before that loss arrived
	onlineSince map[string]time.Time          // since when each node has been online; empty while this node has no quorum
	offlineAt   map[string]time.Time          // when each offline node was first read as offline
	backupAt    map[pve.GuestID]time.Time     // when each guest last had the lock of a backup; only recent ones
	continuity  map[string]cluster.Continuity // of each node since it was last online; no entry if that is unknown
	parts       partWatch
	// leftByTasks has what the tasks show about absent nodes whose departure corosync has not shown. It is not saved, because a node can
	// come back and fail while the exporter is down.
	leftByTasks map[string]Departure
	spareSigns  map[string]pve.ShutdownSigns // of each absent spare node, once they are read
	settings    normal.Settings              // of the last reading
	excuses     map[pve.GuestID]Reason       // of the last reading; see Decisions

	remoteReadAt map[string]time.Time // ownReadAt of each node, in a remote exporter
	onlineAt     map[string]time.Time // when a remote exporter last read each node as online
}

// memoryVersion is the version of the format of Memory.
const memoryVersion = 1

// memory is what survives a restart of the exporter, and a reset of its node.
type memory struct {
	Version     int                   `json:"version"`
	Began       time.Time             `json:"began"`
	Ring        uint64                `json:"ring"` // sequence number of the last corosync ring
	RingChanged time.Time             `json:"ringChanged,omitzero"`
	QuorumLost  time.Time             `json:"quorumLost,omitzero"`
	Absent      map[string]departure  `json:"absent"`
	Silent      map[string]time.Time  `json:"silent,omitempty"`    // since when a node has not answered on the networks of Ceph
	Boot        time.Time             `json:"boot,omitzero"`       // zero until the guests of this node were read
	JoinedBoot  time.Time             `json:"joinedBoot,omitzero"` // the last boot in which this node had quorum
	Guests      map[pve.GuestID]guest `json:"guests"`
	Failures    []FailureSeries       `json:"failures,omitempty"`
	Boots       map[string]time.Time  `json:"boots,omitempty"` // Boot of each node whose guests a remote exporter has read
}

// New returns a Tracker that continues from a saved Memory, which can be empty. If the Memory is damaged, it returns an error together with
// a usable Tracker that remembers nothing.
func New(saved []byte, now time.Time) (*Tracker, error) {
	t := &Tracker{changes: 1, backupAt: map[pve.GuestID]time.Time{}}
	t.continuity = map[string]cluster.Continuity{}
	t.parts = newPartWatch()
	t.leftByTasks = map[string]Departure{}
	t.spareSigns = map[string]pve.ShutdownSigns{}
	t.excuses = map[pve.GuestID]Reason{}
	t.remoteReadAt = map[string]time.Time{}
	t.onlineAt = map[string]time.Time{}
	t.memory = memory{Version: memoryVersion, Began: now, Absent: map[string]departure{}, Guests: map[pve.GuestID]guest{}}
	if len(saved) == 0 {
		return t, nil
	}
	var m memory
	if err := json.Unmarshal(saved, &m); err != nil {
		return t, fmt.Errorf("read the saved faults: %w", err)
	}
	if m.Version != memoryVersion || m.Absent == nil || m.Guests == nil {
		return t, fmt.Errorf("the saved faults are incomplete, or their format %d is not %d", m.Version, memoryVersion)
	}
	t.memory = m
	t.dropFutureTimes(now)
	return t, nil
}

// Changes returns a number that grows with each change of the Memory.
func (t *Tracker) Changes() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changes
}

// Memory returns the state to save, as JSON. New continues from it.
func (t *Tracker) Memory() ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return json.Marshal(t.memory)
}

// SetUnsaved notes whether the last attempt to save the Memory has failed.
func (t *Tracker) SetUnsaved(unsaved bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unsaved = unsaved
}

// A Reading is what one scrape has read. A part that was not read is nil.
type Reading struct {
	State    cluster.State
	HA       *pve.HA              // nil without quorum
	Agents   []pve.HALRM          // the last status of each HA agent; without quorum, that from before its loss
	Probes   map[string]bool      // whether a node answers on a network of Ceph
	Answered map[string]time.Time // when a node last answered; Probes changes only after several lost probes
	Own      *OwnGuests
	Nodes    map[string]RemoteNode // only in a remote exporter, which has no Own

	// OnBootOfOffline has the option "Start at boot" of the guests of offline nodes. A remote exporter cannot read it, and remembers it.
	OnBootOfOffline map[pve.GuestID]bool

	// ShutdownSigns has those of each node that has tasks. An exporter on a node reads them only if NeedsShutdownSigns is true.
	ShutdownSigns map[string]pve.ShutdownSigns

	BootWithoutStarts time.Time // when this node has booted; zero if a guest has started since, or if that is unknown
}

// A TrackerResult has the results of a Tracker after a reading. The exporter publishes them as metrics.
type TrackerResult struct {
	Began       time.Time // when the tracker began to remember; earlier faults are unknown
	Unsaved     bool
	QuorumLost  time.Time // when this node lost quorum; zero if it has quorum, or did not see the loss
	NotJoined   bool      // this node has had no quorum or no pmxcfs since its boot, so no guest has started
	RingChanged time.Time // see cluster.State
	Absences    []cluster.Absence
	LastSigns   map[string]time.Time          // by absent node: its last task, or the last status of its HA agent; can be zero
	Continuity  map[string]cluster.Continuity // see cluster.State
	Guests      []cluster.LastSeen            // ordered by VMID
	Lost        []LostGuest
	RanOn       map[string]int // by failed node: how many guests ran there, even if HA has moved them since
	Off         []OffGuest
	ShouldRun   map[pve.GuestID]bool // whether each guest of this node should run; ignores the requests of HA
	Undecided   []int                // see cluster.State
	Failures    []FailureSeries
}

// Observe updates the memory with a reading, and returns the resulting facts.
func (t *Tracker) Observe(r Reading) TrackerResult {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.followSetClock(r)
	t.dropFutureTimes(r.State.At)
	t.noteOnline(r.State)
	t.noteOffline(r.State)
	if r.State.Remote {
		t.readDepartures(r)
	} else {
		t.explainAbsences(r)
		t.noteSpareSigns(r)
	}
	t.noteSilence(r)
	t.observeGuests(r)
	if !r.State.Remote {
		t.correctDepartures(r.Agents, r.State.At)
	}
	t.noteJoin(r)
	t.endFailures(r)

	f := TrackerResult{Began: t.memory.Began, Unsaved: t.unsaved, QuorumLost: t.memory.QuorumLost, Absences: t.absences(r)}
	f.RingChanged = t.memory.RingChanged
	f.LastSigns = r.lastSigns(t.memory.Absent)
	t.noteContinuity(r.State, f.Absences)
	f.Continuity = maps.Clone(t.continuity)
	f.NotJoined = t.hasNotJoined(r) || t.lacksPmxcfsSinceBoot(r)
	f.Failures = slices.Clone(t.memory.Failures)
	t.addGuests(&f, r)
	return f
}

// AddTo adds the facts that the verdict needs to a state.
func (f TrackerResult) AddTo(s *cluster.State) {
	s.Absences = f.Absences
	s.Continuity = f.Continuity
	s.RingChanged = f.RingChanged
	s.NotJoined = f.NotJoined
	s.LastSeen = f.Guests
	s.Undecided = f.Undecided
	for _, g := range f.Off {
		g.AddTo(s)
	}
}
