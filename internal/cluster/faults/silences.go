package faults

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// usualRound is the time between two reports of pvestatd.
	usualRound = 10 * time.Second
	// silentAfter is the time without a new uptime after which the values of a node are old, if its rounds take the usual time.
	silentAfter = 45 * time.Second
	// maxRoundDelay is the most by which slow rounds extend silentAfter. Each backup server that is off costs a round 7 s, and each NFS
	// server 10 s.
	maxRoundDelay = 3 * time.Minute
)

// Silences finds the online nodes whose pvestatd reports nothing. Proxmox VE repeats the last report of such a node for five minutes, so
// the first sign is an uptime that stands still. It is safe for concurrent use.
type Silences struct {
	now func() time.Time

	mu      sync.Mutex
	reports map[string]*nodeReport // of the online nodes, by name
}

// A nodeReport is what the rows of an online node in /cluster/resources have shown so far.
type nodeReport struct {
	uptime     pve.Int   // the last one that was known
	changedAt  time.Time // when that uptime was first read, or when the node was first read as online
	readAt     time.Time
	delays     [2]time.Duration // by how much the last two rounds were at least longer than usualRound
	isSilent   bool
	hasResumed bool // the node is silent, although its uptime has changed once
	wasCommon  bool // its silence has lasted beside that of another node

	daemon pve.ServiceState // the last known state of pvestatd in this silence
}

// NewSilences returns Silences that have seen no node yet.
func NewSilences(now func() time.Time) *Silences {
	return &Silences{now: now, reports: map[string]*nodeReport{}}
}

// SilentNodes has the names of the silent nodes. A value is true while Proxmox VE still repeats the last report of that node.
type SilentNodes map[string]bool

// OmitOldValues returns the resources without the reports of the silent nodes. It does not change its argument.
func (silent SilentNodes) OmitOldValues(resources []pve.Resource) []pve.Resource {
	if len(silent) == 0 {
		return resources
	}

	current := slices.Clone(resources)
	for i, r := range current {
		if silent[r.Node] {
			current[i] = r.WithoutReport()
		}
	}
	return current
}

// Observe takes a reading of the API, and returns the silent nodes. Without quorum there are none, because the API then does not show
// which nodes are online. A known silence continues afterwards, unless the node has a new uptime.
func (s *Silences) Observe(members pve.Members, resources []pve.Resource) SilentNodes {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !members.Serves() {
		maps.DeleteFunc(s.reports, func(_ string, r *nodeReport) bool { return !r.isSilent })
		return nil
	}

	now := s.now()
	uptimes := map[string]pve.Int{}
	hasStorage := map[string]bool{}
	for i := range resources {
		switch r := &resources[i]; {
		case r.Type == "node":
			uptimes[r.Node] = r.Uptime
		case r.Type == "storage" && r.Status == "available":
			hasStorage[r.Node] = true
		}
	}

	maps.DeleteFunc(s.reports, func(name string, _ *nodeReport) bool {
		listed, online := members.Has(name)
		return len(members.Nodes) > 0 && !(listed && online)
	})

	silent := SilentNodes{}
	for _, n := range members.Nodes {
		uptime, hasRow := uptimes[n.Name]
		if !n.Online.V || !hasRow {
			continue
		}
		if s.reports[n.Name] == nil {
			s.reports[n.Name] = &nodeReport{changedAt: now}
		}

		report := s.reports[n.Name]
		report.observe(uptime, hasStorage[n.Name], now)
		if report.isSilent {
			silent[n.Name] = uptime.Known
		}
	}
	return silent
}

func (r *nodeReport) observe(uptime pve.Int, hasStorage bool, now time.Time) {
	sinceReading := now.Sub(r.readAt)
	r.readAt = now
	if !uptime.Known || uptime == r.uptime {
		r.isSilent = r.isSilent || r.isOldAt(now)
		return
	}

	// pvestatd reports its node before it reads the storages. So after a restart it sends one uptime, even if it then hangs again.
	if r.isSilent && !hasStorage && !r.hasResumed {
		r.uptime = uptime
		r.hasResumed = true
		return
	}

	var delay time.Duration
	if r.uptime.Known {
		delay = max(time.Duration(uptime.V-r.uptime.V)*time.Second-sinceReading-usualRound, 0)
	}
	*r = nodeReport{uptime: uptime, changedAt: now, readAt: now, delays: [2]time.Duration{delay, r.delays[0]}}
}

// isOldAt reports whether the next report is overdue at a time. One long round does not make a node slow: it can have been a hang.
func (r *nodeReport) isOldAt(at time.Time) bool {
	return at.Sub(r.changedAt) >= silentAfter+min(r.delays[0], r.delays[1], maxRoundDelay)
}

// WasSilentAt reports whether the current silence of a node is known to have begun before a time.
func (s *Silences) WasSilentAt(node string, at time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	report := s.reports[node]
	return report != nil && report.isSilent && report.isOldAt(at)
}
