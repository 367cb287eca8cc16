package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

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

	Progress PGProgress `json:"-"` // it needs several readings

	// Only the exporter sets the next fields.
	Fill     OSDFill `json:"-"`
	Flapping []int   `json:"-"` // the IDs of the OSDs that go down again and again

	Layout   *crush.Layout `json:"-"`                  // nil if it was not read; the exporter sets only Rebuilds
	Rebuilds []Rebuild     `json:"rebuilds,omitempty"` // see forecast.WorstRebuilds
}

// A PGProgress is what the last readings show about placement groups that peer.
type PGProgress int

// The values of a PGProgress.
const (
	PGProgressUnknown PGProgress = iota
	PGsAdvance                   // within the last minute, all were active, or a split or merge explained the others
	PGsStall                     // some were inactive in each reading of the last minutes
)

// An OSDFill says how full the OSDs are. All values are from 0 to 1.
type OSDFill struct {
	Used           map[int]float64 // by the ID of an OSD
	Full, NearFull float64         // the limits of Ceph; 0 if they are unknown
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
	case has("peering", "activating", "creating", "premerge"):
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

// BlockedPGs returns the number of placement groups that guests cannot use. For a moment, placement groups peer after each change, are
// stale after the stop of an OSD, and are unknown after a manager failover. So these states count only while Ceph raises PG_AVAILABILITY.
// Ceph also does that for a moment in a split or a merge, so a known Progress decides about those that peer or are unknown.
// While an OSD is down, peering is no such routine.
func (c *Ceph) BlockedPGs() int {
	if !c.Runs() {
		return 0
	}

	isRaised := c.HasCheck(cephhealth.PGAvailability)
	switch {
	case c.Progress == PGsAdvance && isRaised && !c.HasCheck(cephhealth.OSDDown):
		return max(c.Inactive-c.Peering, 0)
	case c.Progress == PGsStall, isRaised:
		return min(c.Inactive+c.UnknownPGs, c.PGs)
	}
	return max(c.Inactive-c.Peering-c.Stale, 0)
}

// UnavailablePGs is BlockedPGs with the stale ones from their first moment on. It is for the alert, which has its own wait.
func (c *Ceph) UnavailablePGs() int { return max(c.BlockedPGs(), c.Inactive-c.Peering) }

// MayOnlyPeer reports whether placement groups count as blocked, and would not if they were known to make progress. c may be nil.
func (c *Ceph) MayOnlyPeer() bool {
	if c.BlockedPGs() == 0 {
		return false
	}

	advancing := *c
	advancing.Progress = PGsAdvance
	return advancing.BlockedPGs() == 0
}

// OnlyPeers reports whether the health check k comes only from placement groups that peer for a moment, so that it shows no fault.
func (c *Ceph) OnlyPeers(k Check) bool {
	return k.Code == cephhealth.PGAvailability && c.Progress == PGsAdvance && c.BlockedPGs() == 0
}

// HasUnreachedOSD reports whether Ceph counts an OSD of an offline node as up, as in the first seconds after the loss. A node that
// is a member of corosync still runs, and so can its OSDs.
func (s State) HasUnreachedOSD() bool {
	isUnreached := func(o pve.OSD) bool { return o.Up && s.IsOffline(o.Node) && !s.IsOnlyInCorosync(o.Node) }
	return s.Ceph.Runs() && slices.ContainsFunc(s.Ceph.OSDs, isUnreached)
}

// A Rebuild says whether the OSDs of a device class have room for the copies of lost OSDs.
type Rebuild struct {
	Class string `json:"deviceClass"`
	Loss  string `json:"loss,omitempty"` // "osd" or "host": the kind of loss; set only by forecast.WorstRebuilds
	// Fill is the used fraction, after the rebuild, of the fullest OSD that receives copies. It is 0 if Ceph can move no copy.
	Fill  float64 `json:"fill"`
	Limit float64 `json:"limit"` // the backfillfull ratio; Ceph stops the rebuild if Fill exceeds it
	// Degraded has the pools that stay degraded because their rule has no place left for some copies, as with three copies on three nodes.
	Degraded []string `json:"degradedPools,omitempty"`
}

// Fits reports whether the remaining OSDs have room for all copies that CRUSH moves to them.
func (r Rebuild) Fits() bool { return r.Fill <= r.Limit }

// Subject returns the Problem.Subject of the risk CephRebuildImpossible for this rebuild: its device class, or "none".
func (r Rebuild) Subject() string { return cmp.Or(r.Class, "none") }
